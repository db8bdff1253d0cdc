package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// folderReplay is the JSON object of replay --json for a folder.
type folderReplay struct {
	Verdict properties.Verdict `json:"verdict"`
	Files   []fileReplay       `json:"files"`
}

type fileReplay struct {
	Scenario string `json:"scenario"`
	savedReplay
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// scenarioSources returns the scenario files of a folder, or else the argument itself.
func scenarioSources(argument string) (sources []string, err error) {
	if !isFolder(argument) {
		return []string{argument}, nil
	}
	// With the separator, the walk follows a link to the folder.
	root := argument + string(filepath.Separator)
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		isHidden := strings.HasPrefix(entry.Name(), ".")
		if isHidden && entry.IsDir() {
			return fs.SkipDir
		}
		if !isHidden && !entry.IsDir() && slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(path))) {
			sources = append(sources, path)
		}
		return nil
	})
	if err != nil {
		return nil, exit.BadInput("look for scenarios: %v", err)
	}
	if len(sources) == 0 {
		return nil, exit.BadInput("the folder %s has no scenario, so nothing would be tested: copy a failure's .yaml file into it", argument)
	}
	return sources, nil
}

// groupByServers returns the files of each target and database, in the order of their first files.
func groupByServers(files []replayInput) (groups [][]replayInput) {
	for _, in := range files {
		i := slices.IndexFunc(groups, func(group []replayInput) bool { return group[0].sharesServersWith(in) })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], in)
	}
	return groups
}

func (in replayInput) sharesServersWith(other replayInput) bool {
	return filepath.Clean(in.target.Ref) == filepath.Clean(other.target.Ref) && in.scenario.Database == other.scenario.Database
}

// replayGroup replays files one after another. They share their servers, their build, and one pass through the manifest's requests.
func (c *replayCommand) replayGroup(ctx context.Context, folder string, group []replayInput, o harness.Options, out output.Output, doneBySource map[string]finishedReplay) error {
	current := group[0]
	err := c.app.withHarnessSession(ctx, o.For(current.targetOfServers()), func(s *harness.Session) error {
		pass := &routes.OnePass{Session: session.Of(session.Handle(*s))}
		for _, current = range group {
			pass.Session.Next.Routes = pass.Routes
			own := o
			if below, err := filepath.Rel(folder, filepath.Dir(current.source)); err == nil { // files in two subfolders may have one name
				own.Out = filepath.Join(o.Out, below)
			}
			done, err := c.replay(ctx, s, current, own, out)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(out.Text)
			done.writeErr = errors.Join(done.writeErr, err)
			doneBySource[current.source] = done
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("%s: %w", current.source, err)
	}
	return nil
}

// replayFolder replays all files, and then lists their verdicts.
func (c *replayCommand) replayFolder(ctx context.Context, folder string, files []replayInput, o harness.Options, out output.Output) (properties.Verdict, error) {
	doneBySource := map[string]finishedReplay{}
	for _, group := range groupByServers(files) {
		if err := c.replayGroup(ctx, folder, group, o, out, doneBySource); err != nil {
			return "", err
		}
	}
	all := folderReplay{Verdict: properties.Pass}
	var results []report.Result
	var writeErrs []error
	var summary strings.Builder
	for _, in := range files {
		done := doneBySource[in.source]
		results, writeErrs = append(results, done.result), append(writeErrs, done.writeErr)
		all.Verdict, all.Files = all.Verdict.Worse(done.result.Verdict), append(all.Files, fileReplay{in.source, done.saved})
		line := fmt.Sprintf("%-8s %s", done.result.Verdict, report.PrintableLine(in.source))
		if len(done.saved.BackgroundHits) > 0 {
			line += " (WARNING: its fault hit traffic that belongs to no order)"
		}
		if len(done.saved.MissedDrops) > 0 {
			line += " (WARNING: a message that its fault drops had not come)"
		}
		fmt.Fprintln(&summary, "  "+line)
	}
	_, err := fmt.Fprintf(out.Text, "%s\n%s", report.VerdictLine(all.Verdict, folder, out.Text.UseColor), &summary)
	return all.Verdict, output.JoinWriteErrors(append(writeErrs, err, out.WriteJSON(all), out.WriteReports(joinReplayResults(results)))...)
}

// joinReplayResults returns one result for the JUnit, HTML and GitHub reports.
func joinReplayResults(results []report.Result) report.Result {
	joined := results[0]
	for _, r := range results[1:] {
		joined.Verdict, joined.Why = joined.Verdict.Worse(r.Verdict), append(joined.Why, r.Why...)
		joined.Seconds, joined.Trials = joined.Seconds+r.Seconds, joined.Trials+r.Trials
		joined.Points.Total, joined.Points.Exercised = joined.Points.Total+r.Points.Total, joined.Points.Exercised+r.Points.Exercised
		joined.NoFaultInjected = joined.NoFaultInjected && r.NoFaultInjected
		joined.BuiltinConsumer = joined.BuiltinConsumer && r.BuiltinConsumer
		joined.Notes = append(joined.Notes, r.Notes...)
		joined.Outcomes = slices.Compact(slices.Sorted(slices.Values(append(joined.Outcomes, r.Outcomes...))))
		for _, p := range r.Properties {
			i := slices.IndexFunc(joined.Properties, func(known report.Property) bool { return known.Name == p.Name && known.Claimed == p.Claimed })
			if i < 0 {
				joined.Properties = append(joined.Properties, p)
				continue
			}
			known := &joined.Properties[i]
			known.Verdict, known.Warning = known.Verdict.Worse(p.Verdict), known.Warning || p.Warning
			known.Untested = known.Untested && p.Untested
			known.Why, known.Violations = append(known.Why, p.Why...), append(known.Violations, p.Violations...)
		}
	}
	return joined
}

func errIfManifest(path string) error {
	if _, err := targets.Load(path); err != nil {
		return nil
	}
	return exit.BadInput("%s is a manifest, and not a scenario: test it with outboxtest run, and keep the scenarios in a folder of their own", path)
}
