//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A sweep restarts a relay while its predecessor's session still holds a session-level lock.
func TestARelayMeetsTheSessionOfItsPredecessor(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"relay-asks-once-to-lead": {properties.NoStall}, "relay-asks-again-to-lead": nil} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			target.Relay.Replicas = 1
			r := prepareRun(t, borrowSession(t), target)
			r.Options.Orders = 1
			if err := r.Recorder.RecordFirstRuns(t.Context(), 1); err != nil {
				t.Fatal(err)
			}
			cells := plan.New(r.Recorder.Recordings[:1], plan.Options{Faults: []faults.Kind{faults.Kill}, PointFilter: "relay.0/"}).CellsOfRows("lingering-session")
			if len(cells) != 1 {
				t.Fatalf("the cells are %v", cells)
			}
			v, err := r.recheck(t.Context(), 0, cells[0].Scenario)
			wantViolated(t, v, err, want...)
		})
	}
}
