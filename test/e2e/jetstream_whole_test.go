//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A trial waits for the delay of a negative acknowledgement, even beyond the 16 seconds after which a replay
// considers a consumer stuck.
func TestATrialWaitsForADelayedRedelivery(t *testing.T) {
	v, err := prepareRun(t, borrowSession(t), variation(t, "consumer-puts-off")).recheck(t.Context(), 0, parseScenario(t, oneOrder))
	wantViolated(t, v, err)
}

// An answer in the middle of a batch is not an acknowledgement. A trial waits for a redelivery as long as the
// consumer's backoff requires.
func TestJetStreamBatchesAndBackoff(t *testing.T) {
	t.Parallel()
	marked := withFaults(oneOrder, faultAt(`relay.0/postgres "update outbox" #1 unanswered`, "kill"))
	applied := withFaults(oneOrder, faultAt(`consumer.0/postgres "insert effects" #1 unanswered`, "kill"))
	for _, c := range []struct{ target, scenario, violated, reported string }{
		{"relay-marks-inside-an-atomic-batch", marked, properties.NoLostEvent, "never confirmed the batch"},
		{"relay-marks-after-an-atomic-batch", marked, "", ""},
		{"relay-marks-inside-a-fast-batch", oneOrder, properties.NoLostEvent, "message 2 of a batch, and the broker refused it"},
		{"relay-marks-after-a-fast-batch", withFaults(oneOrder, faultAt(`relay.0/broker "batch ack" #1 before`, "kill")), "", ""},
		{"consumer-backs-off", applied, properties.AppliedOnce, ""},
		{"consumer-backs-off-and-knows-repeats", applied, "", ""},
	} {
		t.Run(c.target, func(t *testing.T) {
			wantOnlyViolation(t, runTrials(t, borrowSession(t), variation(t, c.target), parseScenario(t, c.scenario), 1)[0], c.violated, c.reported)
		})
	}
}
