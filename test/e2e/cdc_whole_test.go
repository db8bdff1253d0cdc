//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A relay that starts after the first order reads that order from the table, so its slot delivers less than in the
// recorded run. If a fault does not fire for that reason, the trial is retried with the relay started first.
func TestAFaultFiresAlthoughTheRelayStartsLate(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "relay-comes-after-the-order")
	sc, err := harness.OneLine(target, `cut at relay.0/postgres "xlogdata" #4 before`, plan.RunStepwise, harness.Options{Orders: 1})
	if err != nil {
		t.Fatal(err)
	}
	replayed, err := s.Replay(t.Context(), target, sc, 1, harness.Options{Out: t.TempDir(), Orders: 1})
	if err != nil {
		t.Fatal(err)
	}
	if replayed.Judgement.Verdict != properties.Pass {
		t.Errorf("%s: %v", replayed.Judgement.Verdict, replayed.Judgement.Why)
	}
}
