package sweep

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/origins"
	"github.com/outboxtest/outboxtest/properties"
)

// The search for the places of a run, or of one route, may take placesTimeout, and the time of startsForPlaces starts of a role.
const (
	placesTimeout   = 90 * time.Second
	startsForPlaces = 10
)

// ExecuteWithPlaces is [Run.Execute] for a result that a person will read. Its failures have their places.
func (r *Run) ExecuteWithPlaces(ctx context.Context) (report.Result, error) {
	result, err := r.Execute(ctx)
	if err == nil && result.Verdict == properties.Fail {
		endReason := r.endReason() // the budget may end during the search
		stepwise, _ := r.Recorder.recordingOfRun(plan.RunStepwise)
		r.Findings.AddPlaces(r.newPlaceFinder(ctx, stepwise))
		result.Properties, result.Seconds = r.Findings.Result(endReason).Properties, time.Since(r.startedAt).Seconds()
		result.Count() // the new list does not say yet which properties are untested
	}
	return result, err
}

// newPlaceFinder returns a function that finds the places and the hop of a bug. Its trials go straight to a job, so they are neither
// judged nor counted, and their errors only cost the places.
func (r *Run) newPlaceFinder(ctx context.Context, stepwise plan.Recording) func(places.Bug) ([]report.Place, string) {
	folders := origins.SourceFolders(r.Target)
	project := sync.OnceValue(func() *callsite.Project { return callsite.NewProject(folders...) })
	timeout := placesTimeout + startsForPlaces*r.Pool.startCost()
	deadline := time.Now().Add(timeout)
	isOver := func(bool) bool { return time.Now().After(deadline) || r.Budget.isUsedUp() }
	finder := &places.Finder{Stepwise: stepwise.History, Trace: func(s scenario.Scenario, isEnough func([]history.Event) bool) places.Traced {
		if len(folders) == 0 || ctx.Err() != nil || isOver(false) {
			return places.Traced{View: history.NewView(nil)}
		}
		// A thread that waits for the tracer looks idle, so the clock must not skip.
		o := trial.Options{Origins: &origins.Recorder{}, RealClock: true, IsRecheck: len(s.AllFaults()) > 0, ShouldGiveUp: isOver, IsEnough: isEnough}
		o.Route = r.routeOf(s)
		o.UseFullAckTimeout = !o.IsRecheck // a slowed consumer would get its event twice
		if len(s.Operations()) > 0 {
			o.Learned = r.operations.learned
		}
		begin := time.Now()
		out, err := r.Pool.Jobs[0].Execute(ctx, s, r.Baselines.ForScenario(s), o)
		r.Options.Log.Debug("trial for the lines of code", "took", time.Since(begin), "error", err)
		if err != nil && !o.IsRecheck { // without its commits, the path would lack steps
			out.History = nil
		}
		return places.Traced{View: history.NewView(out.History), Lines: func(x *history.Exchange) []report.SourceLine {
			return sourceLines(o.Origins.Lines(project(), x))
		}}
	}}
	hops, finderByRoute := r.hopsOf(stepwise), map[string]*places.Finder{}
	return func(b places.Bug) ([]report.Place, string) {
		if b.Consumer != "" && r.Target.HasBuiltinConsumer() { // the bug is not in that consumer
			return nil, ""
		}
		if ofPath := cmp.Or(stepwise.Run.Scenario.Route, r.Baselines.defaultRoute); cmp.Or(b.Scenario.Route, ofPath) != ofPath { // the hops are another route's
			if finderByRoute[b.Scenario.Route] == nil {
				own, _ := r.Recorder.recordingOfRun(plan.RunOfRoute(b.Scenario.Route))
				finderByRoute[b.Scenario.Route], deadline = &places.Finder{Stepwise: own.History, Trace: finder.Trace}, time.Now().Add(timeout)
			}
			return finderByRoute[b.Scenario.Route].Find(b), ""
		}
		return finder.Find(b), hops.NameOf(finder.FindHop(b))
	}
}

func sourceLines(lines []callsite.Line) (list []report.SourceLine) {
	for _, l := range lines {
		list = append(list, report.SourceLine{File: report.DisplayPath(l.Path), Number: l.Number, Text: l.Text})
	}
	return list
}

// addPlacesOfReplay finds the places and the hop of the first violation of each property that fails the replay.
func (r *Run) addPlacesOfReplay(ctx context.Context, s scenario.Scenario, stepwise plan.Recording, out *Replayed) {
	find := r.newPlaceFinder(ctx, stepwise)
	out.Places, out.FailedHops = map[string][]report.Place{}, map[string]string{}
	t := triage.Trial{Scenario: s, Outcome: trial.Outcome{History: out.History}}
	for _, p := range out.Judgement.Results {
		if !p.Claimed || len(p.Violations) == 0 {
			continue
		}
		found, hop := find(t.Bug(p.Property, p.Violations[0]))
		if len(found) > 0 {
			out.Places[p.Property] = found
		}
		if hop != "" {
			out.FailedHops[p.Property] = hop
		}
	}
}
