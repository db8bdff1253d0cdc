package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A replica that hands a part of its batch back loses an event only where another one takes the rest over.
func TestOnlyTheStepwiseRunHasOneRelayOfSeveral(t *testing.T) {
	for _, run := range Runs(TargetShape{Orders: 3, Relays: 2, CanRunTwoApps: true, TakesConcurrentOrders: true}) {
		if alone := run.Scenario.Replicas == 1; alone != (run.Name == RunStepwise) {
			t.Errorf("the %s run asks for %d relays, where 0 is all", run.Name, run.Scenario.Replicas)
		}
	}
}

func TestARunStumblesWhereARequestIsGivenUpAndRepeated(t *testing.T) {
	for _, c := range []struct {
		name, label string
		then        string // the link on which the same is asked again, and answered
		want        bool
	}{
		{"asked again", "publish", "relay.0/broker", true},
		{"the trial ended", "publish", "", false},
		{"asked by another", "publish", "relay.1/broker", false},
		{"a long poll", "pull", "relay.0/broker", false},
	} {
		h := newTape("relay")
		h.wire("relay.0/broker", 1, properties.WireRequest, 1, c.label, 1, "", false)
		if c.then != "" {
			h.exchange(c.then, 2, 1, c.label, 2, "", true)
		}
		if got := HasRetriedRequest(h.events); got != c.want {
			t.Errorf("%s: %t, want %t", c.name, got, c.want)
		}
	}
	if HasRetriedRequest(relay(properties.WireRequest).events) {
		t.Error("a run in which everything is answered has stumbled")
	}
}
