package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func wantQuickRunPasses(t *testing.T, s *harness.Session, target targets.Target) {
	t.Helper()
	result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Quick: true})
	wantVerdictOfResult(t, result, err, properties.Pass)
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
