package search

import "testing"

// A replica that hands a part of its batch back loses an event only where another one takes the rest over.
func TestOnlyTheStepwiseRunHasOneRelayOfSeveral(t *testing.T) {
	for _, run := range Runs(Shape{Orders: 3, Relays: 2, Overlaps: true, Together: true}) {
		if alone := run.Scenario.Replicas == 1; alone != (run.Name == RunStepwise) {
			t.Errorf("the %s run asks for %d relays, where 0 is all", run.Name, run.Scenario.Replicas)
		}
	}
}
