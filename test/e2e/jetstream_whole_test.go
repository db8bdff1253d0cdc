//go:build whole

package e2e

import (
	"testing"
)

// A trial waits for the delay of a negative acknowledgement, even beyond the 16 seconds after which a replay
// considers a consumer stuck.
func TestATrialWaitsForADelayedRedelivery(t *testing.T) {
	v, err := prepareRun(t, borrowSession(t), variation(t, "consumer-puts-off")).recheck(t.Context(), 0, parseScenario(t, oneOrder))
	wantViolated(t, v, err)
}
