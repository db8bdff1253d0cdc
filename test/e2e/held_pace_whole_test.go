//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// A chain goes on after a second fault that did not fire, and that cell gets a trial of its own.
func TestAChainCountsACellOnlyIfBothFaultsFire(t *testing.T) {
	r := prepareRun(t, borrowSession(t), reference(t))
	if err := r.Recorder.RecordRuns(t.Context(), plan.RunStepwise); err != nil {
		t.Fatal(err)
	}
	rec := r.Recorder.Recordings[0]
	var cells []plan.Cell
	for _, second := range []string{"before", "unanswered", "after"} {
		list, err := faults.ParseFaults(`cut at relay.0/broker "publish" #1 before; then kill at relay.0/postgres "commit" #1 ` + second)
		if err != nil {
			t.Fatal(err)
		}
		c := plan.Cell{RunName: plan.RunStepwise, Fault: list[1], Scenario: rec.Run.Scenario}
		c.Scenario.Faults = list
		cells = append(cells, c)
	}
	cells = plan.WithSegments(cells, rec)
	cells[1].Segment.Faults[1].At.N = 70
	if got := visitCells(t, r, cells); got.chains != 1 || got.alone != 1 || got.by[report.Exercised] != len(cells) {
		t.Errorf("%+v, want one chain, and one cell alone", got)
	}
}
