//go:build whole

package harness

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A relay that was slower to start than the first order reads it from the table, and less comes by
// its slot than in the recorded run. A fault that finds nothing to strike for that is tried with a
// relay that was there first.
func TestAFaultFindsWhatASlowRelayLeavesOut(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-comes-after-the-order")
	sc, err := OneLine(target, `cut at relay.0/postgres "xlogdata" #4 before`, plan.RunStepwise, Options{Orders: 1})
	if err != nil {
		t.Fatal(err)
	}
	replayed, err := s.Replay(t.Context(), target, sc, 1, Options{Out: t.TempDir(), Orders: 1})
	if err != nil {
		t.Fatal(err)
	}
	if replayed.Judgement.Verdict != properties.Pass {
		t.Errorf("%s: %v", replayed.Judgement.Verdict, replayed.Judgement.Why)
	}
}
