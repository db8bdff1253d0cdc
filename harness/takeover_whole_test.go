//go:build whole

package harness

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The row is marked and its event applied while another relay still has it at hand: the trial waits for that repeat.
func TestAStandbyThatHasTakenARowIsWaitedFor(t *testing.T) {
	t.Parallel()
	for forgets, want := range map[string][]string{"true": {properties.AppliedOnce}, "false": nil} {
		t.Run("the consumer forgets: "+forgets, func(t *testing.T) {
			target := variation(t, "relay-takes-over")
			schema(`ALTER TABLE outbox ADD takers int DEFAULT 0`)(&target)
			schema(`CREATE RULE forget AS ON INSERT TO effects DO ALSO DELETE FROM deduplication WHERE ` + forgets)(&target)
			target.Drain.Seconds = 5
			v, err := prepared(t, borrow(t), target).tryAgain(t.Context(), 0, parse(t, "replicas: 2\nworkload: [{place: {order: o1}}]\n"))
			wantViolated(t, v, err, want...)
		})
	}
}
