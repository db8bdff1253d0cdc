package sweep

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// Path returns the path of an event in the stepwise run, without faults. It returns nil if that run is not recorded.
func (r *Run) Path() (path []report.PathStep) {
	return r.describePath(func(plan.PathStep) map[faults.Kind]int { return nil })
}

// pathWithFaults returns the path with the cells that were exercised at each step. It returns nil if no cell was.
func (r *Run) pathWithFaults() []report.PathStep {
	if !r.coverage.hasTestedCell() {
		return nil
	}
	return r.describePath(func(step plan.PathStep) map[faults.Kind]int {
		counts := map[faults.Kind]int{}
		for _, c := range r.coverage.singleFaultCells {
			status := r.coverage.cellByName[c.String()].Status
			if c.RunName == plan.RunStepwise && (status == report.Exercised || status == report.Violated) && step.IsHitBy(c.Fault) {
				counts[c.Fault.Do]++
			}
		}
		return counts
	})
}

func (r *Run) describePath(countFaults func(plan.PathStep) map[faults.Kind]int) (path []report.PathStep) {
	rec, found := r.Recorder.recordingOfRun(plan.RunStepwise)
	if !found {
		return nil
	}
	for _, s := range plan.Path(rec) {
		what := cmp.Or(s.Changes, string(s.Last().Label))
		if name := s.Last().Link.Server.DestinationName(); name != "" {
			what += " to " + name
		}
		path = append(path, report.PathStep{Step: s.Kind, Role: s.Last().Program(), What: what, Faults: countFaults(s)})
	}
	return path
}
