package story

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestOnlyAFailureAtItsOwnDestinationExplainsAMissingCall(t *testing.T) {
	for cut, want := range map[string]bool{"hook": true, "mail": false} {
		s := newScript().place("o1").publish("o1", "").deliver("o1").fault(faults.Cut, "consumer.0/destinations."+cut).settle("ack")
		s.events[0].Trial.Called = []history.Destination{{Server: faults.DestinationNamed("hook")}, {Server: faults.DestinationNamed("mail")}}
		s.read(history.Ledger{Name: history.LedgerApplied, Applied: []history.Effect{{EventID: "eo1", Consumer: "billing", MissingCall: "call hook"}}})
		if cause := s.tellLostEffect(history.Backlog{}).Cause; (cause != nil && cause.Name == "call-given-up") != want {
			t.Errorf("after a cut of %s, the cause is %+v", cut, cause)
		}
	}
}

func TestAConsumerThatKeepsItsMessageAndThenFindsItsMarkHasNotGivenUp(t *testing.T) {
	for second, want := range map[string]string{"insert inbox idle": "marked-before-call", "select orders": "call-given-up"} {
		s := newScript().place("o1").publish("o1", "").deliver("o1").commit(consumerDB, "o1", "insert inbox")
		s.fault(faults.Cut, "consumer.0/destinations.hook").settle("nack").deliver("o1").ask(consumerDB, second, "").settle("ack")
		s.events[0].Trial.Called = []history.Destination{{Server: faults.DestinationNamed("hook")}}
		s.read(history.Ledger{Name: history.LedgerApplied, Applied: []history.Effect{{EventID: "eo1", Consumer: "billing", MissingCall: "call hook"}}})
		expect(t, second, s.tellLostEffect(history.Backlog{}), want)
	}
}
