//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A pass in the standing system clears its cell. So the holds of the overlap run must force their race in a running system too.
func TestAHoldInAStandingSystemForcesItsRace(t *testing.T) {
	s := borrowSession(t)
	for name, want := range map[string]properties.Verdict{"relay-marks-a-range": properties.Fail, "polling": properties.Pass} {
		r := prepareRun(t, s, pairTarget(t, name))
		if err := r.Recorder.RecordRuns(t.Context(), plan.RunOverlap); err != nil || !r.Recorder.AllPassed {
			t.Fatalf("%s: the overlap run does not pass: %v", name, err)
		}
		cells, _ := plan.ExchangeCells(r.Recorder.Recordings[0], plan.Options{Faults: []faults.Kind{faults.Hold}, OmitsAlikeCells: true})
		if len(cells) == 0 {
			t.Fatalf("%s has no hold", name)
		}
		v, err := r.Worker(0).ExecuteCell(t.Context(), cells[0])
		if err != nil || v.Judgement.Verdict != want {
			t.Errorf("%s: %v, %s", name, err, judgementText(v))
		}
	}
}
