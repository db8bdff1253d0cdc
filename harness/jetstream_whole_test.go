//go:build whole

package harness

import (
	"testing"
)

// The delay of a refusal is waited for, also where a consumer would count as stuck by then: after 16 seconds in a replay.
func TestARefusalWithADelayComesAgain(t *testing.T) {
	v, err := prepared(t, borrow(t), variation(t, "consumer-puts-off")).tryAgain(t.Context(), 0, parse(t, oneOrder))
	wantViolated(t, v, err)
}
