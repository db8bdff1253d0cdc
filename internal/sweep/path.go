package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/hopmap"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// Path returns the hops and the steps of an event in the stepwise run, with the cells that were exercised at each. Both are nil if
// that run is not recorded.
func (r *Run) Path() ([]report.Hop, []report.PathStep) {
	exercised := slices.DeleteFunc(slices.Clone(r.coverage.singleFaultCells), func(c plan.Cell) bool {
		status := r.coverage.cellByName[c.String()].Status
		return status != report.Exercised && status != report.Violated
	})
	rec, _ := r.Recorder.recordingOfRun(plan.RunStepwise)
	hops, steps := r.hopsOf(rec).Describe(exercised)
	if lead := r.routes.lead; lead != nil && lead.IsTransaction() && len(hops) > 0 { // the harness has taken the first hop itself
		return hops[1:], slices.DeleteFunc(steps, func(s report.PathStep) bool { return s.Hop == hops[0].Name })
	}
	return hops, steps
}

// asStepwiseRun returns a zero recording if a fault-free trial is large, or if its orders overlap, so that their paths cannot be
// told apart.
func asStepwiseRun(t triage.Trial) plan.Recording {
	const maxEvents = 50_000
	placed, aborted := t.Scenario.Orders()
	isGroup := func(s scenario.Step) bool { return s.Place == nil && s.Abort == nil && s.Do == nil }
	overlaps := false
	for _, segment := range t.Scenario.All() {
		isHurried := !segment.Pace.WaitsBetweenSteps() && len(placed)+len(aborted) > 1
		overlaps = overlaps || isHurried || slices.ContainsFunc(segment.Workload, isGroup)
	}
	if overlaps || len(t.History) > maxEvents {
		return plan.Recording{}
	}
	return plan.Recording{Run: plan.Run{Name: plan.RunStepwise, Scenario: t.Scenario}, History: t.History}
}

// hopsOf names the hops of a recording. Those of a route go by what that route owes.
func (r *Run) hopsOf(rec plan.Recording) hopmap.Map {
	target := r.Target
	if route := r.routeOf(rec.Run.Scenario); route != nil {
		target = route.Target(target)
	}
	return hopmap.New(rec, target.Manifest)
}
