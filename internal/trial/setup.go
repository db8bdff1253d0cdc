package trial

import (
	"context"
	"fmt"
)

// hasPlainSetup reports whether the trial runs the target as its manifest describes it. Only then does a failure
// without a fault point to a mistake in the manifest.
func (t *trial) hasPlainSetup() bool { return t.scenario.Sequences == 0 && len(t.scenario.Pooler) == 0 }

// moveSequences makes the database's sequences continue at the scenario's value.
func (t *trial) moveSequences(ctx context.Context) error {
	if t.scenario.Sequences == 0 {
		return nil
	}
	changed, err := t.db.ContinueSequencesAt(ctx, t.scenario.Sequences)
	if err == nil && changed == 0 {
		t.recorder.AddProblem(noSequenceReason(t.scenario.Sequences))
	}
	return err
}

func noSequenceReason(n int64) string {
	return fmt.Sprintf("the target's schema has no sequence or identity that can continue at %d", n)
}
