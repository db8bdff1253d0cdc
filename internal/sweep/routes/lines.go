package routes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/origins"
	"github.com/outboxtest/outboxtest/internal/trial/testservers"
)

// This file finds the lines of the code that runs inside the tests. Tracing slows them down and may fail them, so it gets a second run
// of the command, from which no route is learned.

// longestTracedRun ends a command that hangs while it is traced. What it has done by then still has its lines.
const longestTracedRun = 3 * time.Minute

// withLinesOfTests spares a quick run the second run of the tests, unless that may have a warning to show. An error only costs the lines.
func withLinesOfTests(ctx context.Context, s *session.Session, r *sweep.Run, found sweep.Routes) sweep.Routes {
	if learnRest := found.LearnRest; learnRest != nil {
		found.LearnRest = func(ctx context.Context, r *sweep.Run) (sweep.Routes, error) {
			all, err := learnRest(ctx, r)
			if err != nil {
				return all, err
			}
			return withLinesOfTests(ctx, s, r, all), nil
		}
		return found
	}
	hasTransaction := slices.ContainsFunc(found.Judged, (*trial.Route).IsTransaction)
	mayWarn := len(found.WarningsOfTests) > 0 || found.HasDoubtfulSplit
	if isWhole := !r.Options.Quick && len(r.Options.Incidents) == 0; !mayWarn && (!isWhole || !hasTransaction) {
		return found
	}
	r.ReportProgress("lines of the tests", 0, 1)
	err := r.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) error {
		return job.ObserveRequestsWith(ctx, trial.Options{System: r.SystemUse().OnBoot()}, func(ctx context.Context, o *trial.Observed) error {
			traced, err := source{r.Target, s, r.Options.Secrets}.traceCommand(ctx, o)
			if err == nil {
				traced.addLinesTo(&found)
			}
			return err
		})
	})
	r.Options.Log.Debug("tests traced for their lines", "error", err)
	return found
}

// tracedTests is a run of the command with its stacks.
type tracedTests struct {
	Tests
	trace   *testservers.Trace
	project *callsite.Project
	folder  string
}

func (s source) traceCommand(ctx context.Context, live *trial.Observed) (t tracedTests, err error) {
	app := s.serviceOf(&Player{live: live})
	app.servers, app.hasOwnServers = live.NewTestServers(s.Requests.Servers), true
	defer func() { err = errors.Join(err, app.servers.Close(context.WithoutCancel(ctx))) }()
	if app.trace, err = app.servers.StartTrace(live.OriginsDir()); err == nil {
		limited, cancel := context.WithTimeout(ctx, longestTracedRun)
		defer cancel()
		err = s.awaitCommand(limited, app)
		if limited.Err() != nil {
			err = ctx.Err()
		}
	}
	if err := errors.Join(err, app.trace.End()); err != nil {
		return t, err
	}
	folder := s.CommandDir(manifest.Command{Dir: s.Requests.Dir})
	t = tracedTests{trace: app.trace, project: callsite.NewProject(append(origins.SourceFolders(s.Target), folder)...), folder: report.DisplayPath(s.Dir)}
	if t.Tests, err = ReadTests(ctx, live, app.servers); err != nil {
		return t, err
	}
	return t, live.AwaitRest(ctx, route.Background{RestTime: route.MinRestTime})
}

func (t tracedTests) stackOf(lines []callsite.Line) places.StackInTests {
	return places.NewStackInTests(places.SourceLines(lines), t.folder+"/")
}

// addLinesTo also takes back each warning about steps that a test has arranged.
func (t tracedTests) addLinesTo(found *sweep.Routes) {
	found.LineByRoute = t.linesOfEvents()
	for _, r := range found.Judged {
		if splits := lists.Keep(t.Splits, func(s transaction.Split) bool { return s.Route == r.Name }); len(splits) > 0 {
			found.WarningsOfTests = slices.DeleteFunc(found.WarningsOfTests, func(v report.Violation) bool { return v.Route == r.Name })
			found.WarningsOfTests = append(found.WarningsOfTests, t.warningOfFirstOwn(splits)...)
		}
	}
	for _, m := range t.EarlyMessages {
		publish := step{report.Place{Action: "published", Statement: "publish " + m.Type}, t.stackOf(t.trace.StackOfMessage(t.project, m.SentAt))}
		addPlaces(found, warningOfEarlyMessage(m), publish, t.stepOfCommit(m.CommittedAt, m.Table, "insert "+m.Table))
	}
}

// warningOfFirstOwn returns at most one warning, for a split that no test has arranged. Only its lines can confirm a doubtful one.
func (t tracedTests) warningOfFirstOwn(splits []transaction.Split) []report.Violation {
	for _, split := range splits {
		first := t.stepOfCommit(split.ChangeAt, split.ChangedTable, split.Change())
		second := step{report.Place{Action: "stored", Statement: "insert " + split.Outbox}, t.stackOf(t.trace.StackOfWrite(t.project, split.EventAt, split.Outbox))}
		if split.IsEventFirst {
			first, second = second, first
		}
		if !places.AreArrangedByTest(first.stack, second.stack) && (!split.IsDoubtful || places.AreOfOneCall(first.stack, second.stack)) {
			warning := warningOfSplit(split)
			warning.Places = placesOf(first, second)
			return []report.Violation{warning}
		}
	}
	return nil
}

// step is a place whose lines are yet to be chosen.
type step struct {
	report.Place
	stack places.StackInTests
}

func (t tracedTests) stepOfCommit(at time.Time, table, change string) step {
	return step{report.Place{Action: "committed", Statement: "commit of " + change}, t.stackOf(t.trace.StackOfCommit(t.project, at, table))}
}

func addPlaces(found *sweep.Routes, warning report.Violation, first, second step) {
	i := slices.IndexFunc(found.WarningsOfTests, func(v report.Violation) bool { return v.Route == warning.Route && v.Summary == warning.Summary })
	switch {
	case i < 0:
	case places.AreArrangedByTest(first.stack, second.stack):
		found.WarningsOfTests = slices.Delete(found.WarningsOfTests, i, i+1)
	default:
		found.WarningsOfTests[i].Places = placesOf(first, second)
	}
}

func placesOf(first, second step) []report.Place {
	first.Lines, second.Lines = first.stack.LinesBeside(second.stack), second.stack.LinesBeside(first.stack)
	return []report.Place{first.Place, second.Place}
}

// linesOfEvents has that of each event's first script, which is the one whose route has no number.
func (t tracedTests) linesOfEvents() map[string]*report.SourceLine {
	var names []string
	var stacks []places.StackInTests
	for _, script := range t.Scripts {
		if !slices.Contains(names, script.Name()) {
			names = append(names, script.Name())
			stacks = append(stacks, t.stackOf(t.trace.StackOfWrite(t.project, script.CommittedAt(), script.EventTable())))
		}
	}
	lineByName := map[string]*report.SourceLine{}
	for i, name := range names {
		lineByName[name] = stacks[i].LineOfEvent(strings.TrimPrefix(name, transaction.NamePrefix), slices.Concat(stacks[:i], stacks[i+1:]))
	}
	return lineByName
}
