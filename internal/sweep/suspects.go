package sweep

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// The recording often shows where a route will lose its event. A quick run tries that fault before it learns the other routes.

const phaseSuspects = "suspects"

// DoubtOfUnlearnedRoutes keeps a run from passing.
const DoubtOfUnlearnedRoutes = "the time budget ended before the routes were known"

// TriesSuspectsFirst reports whether the run can begin with [Routes.LearnRest] set.
func (o Options) TriesSuspectsFirst() bool {
	isPartOfRun := o.Shard.Of > 0 || o.Route != "" || len(o.Incidents) > 0
	return o.Quick && !o.SkipSweep && !isPartOfRun
}

// trySuspectsAndLearnRest leaves the run with all routes, also if it has stopped at a violation, because its report lists them.
func (r *Run) trySuspectsAndLearnRest(ctx context.Context) error {
	early := r.routes.Routes
	if early.LearnRest == nil {
		return nil
	}
	cells, err := r.trySuspects(ctx)
	if err != nil {
		return err
	}
	all, err := early.LearnRest(ctx, r)
	if errors.Is(err, trial.ErrGivenUp) {
		all, err = Routes{Judged: early.Judged, Doubts: []string{DoubtOfUnlearnedRoutes}}, nil
	}
	if err != nil {
		return err
	}
	if r.UseRoutes(all); r.HasStoppedAtViolation() {
		return nil
	}
	// The other lessons may have shown that a route owes more, or that it has to test its relay in new processes.
	r.Recorder = newRecorder(r)
	r.routes.whyLeftOutByRun.Clear()
	r.keepResultsOf(cells, early.Judged)
	return nil
}

func (r *Run) trySuspects(ctx context.Context) (cells []plan.Cell, _ error) {
	if err := r.Recorder.RecordRuns(ctx, r.runsOfSuspects()...); err != nil || r.HasStoppedAtViolation() {
		return nil, err
	}
	for _, rec := range r.Recorder.passedRecordings() {
		cells = append(cells, lists.Keep(plan.ForRun(rec, r.planOptions()).Cells, plan.Cell.IsSuspect)...)
	}
	r.coverage.addPlannedCells(cells...)
	s := newScheduler(r, phaseSuspects, cells, &SecondFaults{})
	s.queue.holdsBackOthers, s.queue.areRoutesApart = r.holdsBackOthers, !r.Options.StopAtFirst
	return cells, s.runAll(ctx)
}

// keepResultsOf spares the sweep the cells that were tested. A pass holds only if its route still owes the same.
func (r *Run) keepResultsOf(cells []plan.Cell, earlyRoutes []*trial.Route) {
	r.earlyResultByCell = map[string]report.Cell{}
	for _, c := range cells {
		result, now := *r.coverage.cellByName[c.String()], r.routeOf(scenario.Scenario{Route: c.Scenario.Route})
		owesTheSame := now != nil && slices.ContainsFunc(earlyRoutes, func(early *trial.Route) bool {
			return early.Name == now.Name && reflect.DeepEqual(early.Entry(), now.Entry())
		})
		if result.Status == report.Violated || result.Status == report.Exercised && owesTheSame {
			r.earlyResultByCell[c.String()] = result
		}
	}
}

// withoutEarlyCells enters the results of [Run.keepResultsOf] into the crash matrix, and returns the other cells.
func (r *Run) withoutEarlyCells(cells []plan.Cell) (others []plan.Cell) {
	for _, c := range cells {
		if result, isTested := r.earlyResultByCell[c.String()]; isTested {
			*r.coverage.cellByName[c.String()] = result
		} else {
			others = append(others, c)
		}
	}
	return others
}
