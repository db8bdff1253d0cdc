//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A chain that passes clears its cells. So the holds of the overlap run must force their race in a running system too.
func TestAHoldInAChainForcesItsRace(t *testing.T) {
	s := borrowSession(t)
	for name, want := range map[string]properties.Verdict{"relay-marks-a-range": properties.Fail, "polling": properties.Pass} {
		r := prepareRun(t, s, pairTarget(t, name))
		if err := r.Recorder.RecordRuns(t.Context(), plan.RunOverlap); err != nil || !r.Recorder.AllPassed {
			t.Fatalf("%s: the overlap run does not pass: %v", name, err)
		}
		cells, _ := plan.ExchangeCells(r.Recorder.Recordings[0], plan.Options{Faults: []faults.Kind{faults.Hold}, UsesChains: true})
		if len(cells) == 0 || cells[0].Segment == nil {
			t.Fatalf("%s: the first hold cannot run in a chain: %v", name, cells)
		}
		chain := plan.NewChain(cells[:1])
		r.Baselines.DeriveForChain(chain, cells[0])
		v, err := r.try(t.Context(), 0, chain.Scenario)
		if err != nil || v.Judgement.Verdict != want {
			t.Errorf("%s: %v, %s", name, err, judgementText(v))
		}
	}
}
