//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The app publishes by itself, and the relays start after the workload. No event is pending then, but the trial
// must still wait until it has seen the relays.
func TestTrialLastsUntilTheRelaysWereSeen(t *testing.T) {
	s := borrowSession(t)
	for _, v := range runTrials(t, s, findBuiltin(t, "save-then-send").Target, parseScenario(t, batchPace+oneOrder), replayCount(t, 3)) {
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("the verdict is %s, want pass: %s", v.Judgement.Verdict, judgementText(v))
		}
	}
}
