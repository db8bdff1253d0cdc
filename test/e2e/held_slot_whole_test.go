//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The server keeps its WAL from the first write of an open transaction, whatever the relay confirms. A transaction
// that wrote nothing holds no WAL, and a transaction in another database is not the target's fault.
func TestAnOpenTransactionHoldsASlot(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ target, violated, reported string }{
		{"consumer-leads-by-a-locked-row", properties.WALIsBounded, "it holds locks on relay_slots"},
		{"consumer-leads-by-an-advisory-lock", "", ""},
		{"another-database-has-a-transaction", "", ""},
	} {
		t.Run(c.target, func(t *testing.T) {
			wantOnlyViolation(t, runTrials(t, borrowSession(t), variation(t, c.target), parseScenario(t, oneOrder), 1)[0], c.violated, c.reported)
		})
	}
}
