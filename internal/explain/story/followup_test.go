package story

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAJobThatAddsASecondJobIsNotBlamedForItsAcknowledgement(t *testing.T) {
	second := func(label string) history.Wire { return history.Wire{Label: label, Position: 2, Consumer: "billing"} }
	handedOver := func(jobs int) *script {
		s := newScript().place("o1").publish("o1", "").deliver("o1")
		for range jobs {
			s.ask(consumerBroker, "publish", "")
		}
		return s.settle("ack").send(consumerBroker, history.WirePush, second("deliver")).fault(faults.Cut, consumerDB)
	}
	settled := func(s *script, label string) *Story {
		return s.send(consumerBroker, history.WireOneWay, second(label)).tellLostEffect(history.Backlog{})
	}
	expect(t, "acknowledged", settled(handedOver(1), "ack"), ackBeforeEffect, "had already failed", "a second job")
	expect(t, "rejected", settled(handedOver(1), "reject"), messageRejected)
	expect(t, "one of two jobs", settled(handedOver(2), "ack"), "")
	expect(t, "no second job", settled(handedOver(0), "reject"), ackBeforeEffect, "!a second job")
}
