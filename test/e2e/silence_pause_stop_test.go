package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func wantPassWithoutFault(t *testing.T, target targets.Target, do faults.Kind) {
	t.Helper()
	others := slices.DeleteFunc(plan.DefaultFaults(), func(k faults.Kind) bool { return k == do })
	result, err := harness.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 1, Faults: others})
	if t.Logf("%v: %+v", others, result.Points); err != nil || result.Verdict != properties.Pass {
		t.Errorf("%s, %v: %v %+v", result.Verdict, err, result.Why, result.Properties)
	}
}

// onlyCell returns the single cell that a sweep of one order plans for a fault at a point.
func onlyCell(t *testing.T, r *run, do faults.Kind, point string) plan.Cell {
	t.Helper()
	r.Options.Orders, r.Options.Faults, r.Options.PointFilter = 1, []faults.Kind{do}, point
	if err := r.Recorder.RecordFirstRuns(t.Context(), 2); err != nil || !r.Recorder.AllPassed {
		t.Fatalf("the fault-free runs do not pass: %v", err)
	}
	cells, err := r.Plan(t.Context())
	if err != nil || len(cells) != 1 {
		t.Fatalf("the cells are %v: %v", cells, err)
	}
	return cells[0]
}
