//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// An exchange that the recorded run has and the next run lacks depends on timing, so its cell is not applicable.
// If every run has the exchange and the fault does not fire, the cell is unreached.
func TestATimingDependentExchangeIsNotApplicable(t *testing.T) {
	s := borrowSession(t)
	r := prepareRun(t, s, reference(t))
	r.Options.Orders = 1
	if err := r.Recorder.RecordAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	var cells []plan.Cell
	for _, point := range []string{`relay.0/broker "publish" #9 before`, `relay.0/broker "publish" #1 before`} {
		c := plan.Cell{RunName: plan.RunStepwise, Fault: parseScenario(t, withFaults(oneOrder, faultAt(point, "cut"))).Faults[0]}
		c.Scenario = r.Recorder.Recordings[0].Run.Scenario
		c.Scenario.Faults = []faults.Fault{c.Fault}
		cells = append(cells, c)
	}
	for i, want := range []bool{true, false} {
		if got, err := r.Recorder.CellDependsOnTiming(t.Context(), r.Worker(0), cells[i]); err != nil || got != want {
			t.Errorf("%s: %v, %v", cells[i], got, err)
		}
	}
	if err := r.RunCells(t.Context(), "sweep", cells[:1]); err != nil {
		t.Fatal(err)
	}
	row := r.Result().Matrix[0]
	if got := row.Cells[0]; got.Status != report.NotApplicable || got.Reason != plan.ReasonDependsOnTiming {
		t.Errorf("the cell is %s: %s", got.Status, got.Reason)
	}
	if report.ReasonSchedule != plan.ReasonDependsOnTiming {
		t.Error("report.ReasonSchedule differs from plan.ReasonSchedule")
	}
	if reported := r.Findings.Result("").Why; len(reported) > 0 {
		t.Errorf("the verdict is unknown: %v", reported)
	}
}
