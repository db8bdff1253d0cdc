package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func (s *script) failOver(options string) *script {
	s.fault(faults.Failover, "postgres")
	s.events[len(s.events)-1].Fault.Text = "failover postgres at clock 0s" + options
	return s
}

func TestWhatAStandbyLackedIsACause(t *testing.T) {
	published := func() *script { return newScript().place("o1").publish("o1", "").failOver(", lagging") }
	undone := history.Ledger{Name: history.LedgerUndone, Committed: []history.Row{{Order: "o1"}}}
	expect(t, "the order", published().read(undone).tell(properties.NoGhostEvent, "", ""), "asynchronous-standby", "never reached the standby", "failed over to a lagging standby")
	expect(t, "not this order", newScript().call("o1").publish("o1", "").failOver(", lagging").tell(properties.NoGhostEvent, "", ""), "")

	streamsUntil := func(options string) *Story {
		s := newScript().send(relayDB, history.WireRequest, history.Wire{Label: "start_replication"}).then(history.WireReply, history.Wire{Label: "start_replication", Slot: "relay"})
		return s.failOver(options).place("o1").wait(20*time.Second).tell(properties.NoLostEvent, "", history.Stuck)
	}
	expect(t, "the slot", streamsUntil(", losing slots"), "slot-lost-in-failover", "without the replication slots")
	expect(t, "not the slot", streamsUntil(""), "")
}
