package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// formatVerdictCounts says how many trials of a replay had each verdict, such as "failed 20 of 20 (lost)".
func formatVerdictCounts(r harness.Replayed) string {
	if r.NotApplicable != "" {
		return "not applicable"
	}
	var parts []string
	details := report.JudgementDetails(r.Judgement)
	for _, n := range []struct {
		verdict  string
		count    int
		outcomes string
	}{{"failed", r.Failed, details.Outcomes}, {"unknown", r.Unknown, ""}, {"passed", r.Passed, ""}} {
		if n.count > 0 {
			parts = append(parts, fmt.Sprintf("%s %d of %d%s", n.verdict, n.count, r.Runs, n.outcomes))
		}
	}
	hasWarning := slices.ContainsFunc(r.Judgement.Results, func(p properties.Result) bool { return p.Warning })
	if r.Unclaimed > 0 && !hasWarning {
		parts = append(parts, fmt.Sprintf("%d of them with a violation of a property that the target does not claim", r.Unclaimed))
	}
	if r.WithoutFaults {
		parts = append(parts, "and it fails without its faults"+details.Outcomes)
	}
	return strings.Join(parts, ", ") + details.Remarks
}

// printScreen writes the short report of a replay, given its result and the path of its HTML report.
func (r savedReplay) printScreen(w io.Writer, result report.Result, page string, color bool) {
	output.PrintLines(w, append(report.BugLines(result, color), ""))
	if doubts := report.DoubtLines(result); len(doubts) > 0 && r.Unknown <= 1 { // printTrials has the reasons of several trials
		output.PrintLines(w, append(doubts, ""))
	}
	if path := report.PathLines(result); path != nil {
		output.PrintLines(w, append(path, ""))
	}
	r.printTrials(w)
	if result.Verdict == properties.UnknownResult && r.Logs != "" {
		fmt.Fprintln(w, "if a change has removed the message at which the fault fires, only a new run can test that change")
		fmt.Fprintf(w, "logs of the processes: %s\n", r.Logs)
	}
	output.PrintLines(w, append(report.RemarkLines(result), output.PageLine(page)))
}

// printEvidence writes the long report: the details of the trial with the worst verdict, its files and its notes.
func (r savedReplay) printEvidence(w io.Writer, evidence output.Evidence) {
	evidence.PrintJudgement(w, r.Judgement, r.History)
	for _, p := range r.Judgement.Results {
		if places := r.Places[p.Property]; len(places) > 0 {
			output.PrintLines(w, append([]string{"where " + p.Property + " is violated:"}, report.PlaceLines("  ", places)...))
		}
	}
	r.printTrials(w)
	if r.HistoryFile != "" {
		fmt.Fprintf(w, "judge this history again: outboxtest check %s\n", r.HistoryFile)
	}
	if !r.hasPassedCleanly() && r.Logs != "" {
		fmt.Fprintf(w, "logs of the processes: %s\n", r.Logs)
	}
	output.PrintLines(w, report.NoteLines(r.Judgement.Notes))
}

func (r savedReplay) hasPassedCleanly() bool {
	return r.Judgement.Verdict == properties.Pass && !triage.HasWarning(r.Judgement)
}

// printTrials says what the trials survived, how far their verdict can be trusted, and why some of them had none.
func (r savedReplay) printTrials(w io.Writer) {
	passed := r.hasPassedCleanly()
	if passed {
		for _, event := range history.NewView(r.History).FiredFaults {
			fmt.Fprintf(w, "survived: %s\n", event.Fault.Text)
		}
	}
	if r.CatchUp != nil {
		fmt.Fprintln(w, r.CatchUp)
	}
	if r.Judgement.Verdict == properties.Fail && triage.Violates(r.Judgement, properties.SurvivesSilentConnections) {
		fmt.Fprintln(w, "a replay asks for its silence by name, so the stall counts; with --allow-warnings it is a warning,\n  unless the manifest claims "+properties.SurvivesSilentConnections)
	}
	if r.Clock != nil && r.Clock.SkippedSeconds >= 1 {
		fmt.Fprintln(w, r.Clock.Describe())
	}
	if passed && r.Runs == 1 {
		fmt.Fprintln(w, "a race may pass once by luck: --times 10 tries it more often")
	}
	if r.Unknown > 1 || r.UnknownHistoryFile != "" {
		output.PrintLines(w, report.UnknownReplayLines(r.Unknown, r.Runs, r.Why))
	}
	if r.UnknownHistoryFile != "" {
		fmt.Fprintf(w, "judge the first unknown trial again: outboxtest check %s\n", r.UnknownHistoryFile)
	}
}

// toResult converts the outcome of a replay to a [report.Result], because the JUnit, HTML and GitHub reports need
// that type. Each trial counts as one cell of the crash matrix. The result has the first violations of the trial with
// the worst verdict. The argument command is the shell command that replays these violations.
func (r savedReplay) toResult(target, command string, sc scenario.Scenario, elapsed time.Duration) report.Result {
	out := report.FromJudgement(r.Judgement, r.History)
	out.Target, out.Seconds, out.Trials, out.Points = target, elapsed.Seconds(), r.Runs, report.Points{Total: r.Runs, Exercised: r.Failed + r.Passed}
	out.Hops = r.Hops
	text, _ := scenario.Format(sc) // the scenario has just run, so it is valid
	faultLine := faults.FormatFaults(sc.AllFaults())
	if r.WithoutFaults {
		faultLine = ""
	}
	reproduced := report.Reproduced{Failed: r.Failed, Runs: r.Runs}
	if r.Failed == 0 { // the violations belong to properties that the target does not claim
		reproduced.Failed = r.Unclaimed
	}
	for i, p := range r.Judgement.Results {
		listed := p.Violations[:min(len(p.Violations), report.MaxViolationsOfTrial)]
		out.Properties[i].Violations = out.Properties[i].Violations[:len(listed)]
		for n, judged := range listed {
			v := &out.Properties[i].Violations[n]
			if v.Fault, v.Command = faultLine, command; n == 0 {
				v.Places, v.Hop = r.Places[p.Property], r.FailedHops[p.Property]
			}
			v.Story, v.ScenarioText = story.ExplainViolation(r.History, p.Property, judged), string(text)
			v.History, v.Logs, v.Reproduced, v.Cells = r.HistoryFile, r.Logs, reproduced, 1
		}
	}
	return out
}

// commandLine returns the command that repeats this replay.
func (c *replayCommand) commandLine(source string, moreFlags ...string) string {
	words := []string{"replay", source}
	if c.targetOverride != "" {
		words = append(words, "--target", c.targetOverride)
	}
	if isFaultTextRatherThanPath(source) {
		words = append(words, "--run", c.runFlagValue, "--orders", strconv.Itoa(c.orderCount))
	}
	if kind := c.serverFlags.unvalidatedOptions.Database; slices.Contains(databases.Kinds(), kind) {
		words = append(words, "--database", kind)
	}
	if c.countsOnlyEvents {
		words = append(words, "--count-only-events")
	}
	o := c.serverFlags.unvalidatedOptions
	o.RealClock = manifest.ClockKind(c.serverFlags.clock) == manifest.ClockReal
	return report.ShellCommand(slices.Concat(words, o.ReplayFlags(), moreFlags)...)
}
