//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A row is marked and its event applied while a second relay still holds the row. The trial must wait for that
// relay's duplicate.
func TestAStandbyThatHasTakenARowIsWaitedFor(t *testing.T) {
	t.Parallel()
	for forgets, want := range map[string][]string{"true": {properties.AppliedOnce}, "false": nil} {
		t.Run("the consumer forgets: "+forgets, func(t *testing.T) {
			target := variation(t, "relay-takes-over")
			addSchema(`ALTER TABLE outbox ADD takers int DEFAULT 0`)(&target)
			addSchema(`CREATE RULE forget AS ON INSERT TO effects DO ALSO DELETE FROM deduplication WHERE ` + forgets)(&target)
			target.Drain.Seconds = 5
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, "replicas: 2\nworkload: [{place: {order: o1}}]\n"))
			wantViolated(t, v, err, want...)
		})
	}
}
