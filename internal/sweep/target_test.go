package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// A scenario cannot leave out a relay that has events of its own.
func TestAScenarioHasAllRelaysThatHaveAPart(t *testing.T) {
	var target targets.Target
	target.Relay.Replicas = 2
	target.Limits.Partitioned = true
	for replicas, want := range []bool{true, false, true} {
		sc := parse(t, oneOrder)
		sc.Replicas = replicas
		if err := CheckScenario(sc, target); (err == nil) != want {
			t.Errorf("with replicas: %d: %v", replicas, err)
		}
	}
}
