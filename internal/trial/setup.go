package trial

import (
	"context"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/harness/scenario"
)

// hasPlainSetup reports whether the scenario runs the target as its manifest describes it. Only then does a failure
// without a fault point to a mistake in the manifest.
func hasPlainSetup(s scenario.Scenario) bool { return s.Sequences == 0 && len(s.Pooler) == 0 }

// moveSequences makes the database's sequences continue where the scenario says, if it does.
func (t *trial) moveSequences(ctx context.Context) error {
	n := t.scenario.Sequences
	if n == 0 {
		return nil
	}
	total := 0
	for _, db := range t.db.All() {
		changed, err := db.ContinueSequencesAt(ctx, n)
		if total += changed; err != nil {
			return err
		}
	}
	if total == 0 {
		return errors.New(noSequenceReason(n))
	}
	return nil
}

func noSequenceReason(n int64) string {
	return fmt.Sprintf("the target's schema has no sequence or identity that can continue at %d", n)
}
