package story

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAChannelThatIsOpenedOnlyOnce(t *testing.T) {
	for afterCut, cause := range map[string]string{"connect": "channel-not-reopened", "channel.open": ""} {
		s := newScript().ask(relayBroker, "channel.open", "").place("o1").fault(faults.Cut, relayBroker).ask(relayBroker, afterCut, "")
		s.repeat(func(s *script) { s.commit(relayDB, "o1", "update outbox") }).restart(faults.Relay).publish("o1", "")
		expect(t, afterCut, s.tell(properties.NoStall, "", history.Stalled), cause)
	}
}

func (s *script) tellStalledEffect() *Story {
	return s.restart(faults.Consumer).applied("o1", 1).tell(properties.NoStall, "billing", history.Stalled)
}

func TestAConsumerThatSubscribesOnlyOnce(t *testing.T) {
	for afterCut, cause := range map[string]string{"channel.open": notSubscribedAgain, "basic.consume": ""} {
		s := newScript().ask(consumerBroker, "basic.consume", "").fault(faults.Cut, consumerBroker)
		s.add(history.Event{Wire: &history.Wire{Link: consumerBroker, Conn: 1, What: history.WireClose}})
		s.links[0] = "closed"
		expect(t, afterCut, s.ask(consumerBroker, afterCut, "").place("o1").publish("o1", "").wait(20*time.Second).tellStalledEffect(), cause)
	}
}

func TestAConsumerThatKeepsItsBrokenConnection(t *testing.T) {
	requeues := func(s *script) { s.settle("nack").deliver("o1") }
	expect(t, "no new connection", cutOffConsumer().repeat(requeues).tellStalledEffect(), "database-not-reconnected")
	expect(t, "a new connection", cutOffConsumer().ask(consumerDB, "connect", "").repeat(requeues).tellStalledEffect(), "")
}

func TestAPublisherWithoutConfirmsIsNotToldThatItMarksFirst(t *testing.T) {
	for request, want := range map[string]string{"exchange.declare": "has not confirmed the event", "confirm.select": "marked as sent before"} {
		s := newScript().ask(relayBroker, "channel.open", "").ask(relayBroker, request, "").place("o1").commit(relayDB, "o1", "update outbox").pending(0)
		s.send(relayBroker, history.WireRequest, history.Wire{Label: "publish", Order: "o1", EventID: "eo1"}).fault(faults.Kill, relayBroker)
		cause := s.tell(properties.NoLostEvent, "", history.Lost).Cause
		if cause == nil || cause.Name != markedBeforePublish || !strings.Contains(cause.What, want) {
			t.Errorf("after %s the cause is %+v, want %q in it", request, cause, want)
		}
	}
}
