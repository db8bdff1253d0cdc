package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func (s *script) backlog(b history.Backlog) *script {
	b.Consumer = "billing"
	return s.read(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{b}})
}

func cutOffConsumer() *script {
	return newScript().ask(consumerBroker, "basic.consume", "").place("o1").publish("o1", "").deliver("o1").fault(faults.Cut, consumerDB)
}

func (s *script) tellLostEffect(b history.Backlog) *Story {
	return s.backlog(b).wait(20*time.Second).tell(properties.AppliedOnce, "billing", history.Lost)
}

func TestWhatAConsumerDidWithItsMessageIsTheCause(t *testing.T) {
	empty, held := history.Backlog{}, history.Backlog{Unacked: 1}
	again := func() *script { return cutOffConsumer().settle("nack").wait(2 * time.Second).deliver("o1") }
	parked := func(id string) *Story {
		return again().settle("reject").read(history.Ledger{Name: history.LedgerDeadLetters, DeadLetters: []history.DeadLetter{{Queue: "aside", EventID: id}}}).tellLostEffect(empty)
	}
	expect(t, "parked", parked("eo1"), deadLettered, "queue aside", "2 delivery attempts in 2s", `{dead-letters: "aside"}`)
	expect(t, "another event is parked", parked("eo2"), messageRejected, "2 delivery attempts", "!aside")
	expect(t, "requeued", again().settle("reject").tellLostEffect(held), "")
	expect(t, "acknowledged at once", cutOffConsumer().settle("ack").tellLostEffect(empty), ackBeforeEffect, "had already failed")
	expect(t, "acknowledged in the end", again().settle("ack").tellLostEffect(empty), ackAfterError)
	expect(t, "dropped by the broker", again().tellLostEffect(empty), deliveriesRunOut)
	expect(t, "kept", cutOffConsumer().tellLostEffect(held), "message-left-unsettled")
	expect(t, "applies without acknowledging", cutOffConsumer().applied("o2", 1).tellLostEffect(empty), "auto-ack")
	expect(t, "has applied nothing", cutOffConsumer().tellLostEffect(empty), "")
	expect(t, "passed over", cutOffConsumer().tellLostEffect(history.Backlog{PassedOver: 1}), "starts-at-newest-offset")
}

func TestAStreamKeepsTheEntryOfADeadConsumer(t *testing.T) {
	restarted := func() *script {
		s := newScript().place("o1").publish("o1", "").deliver("o1").fault(faults.Kill, "consumer.0")
		s.add(history.Event{Process: &history.Process{Instance: "consumer.0", What: history.ProcessKilled}})
		return s.start("consumer.0").send(consumerBroker, history.WireOneWay, history.Wire{Label: "pull"})
	}
	expect(t, "pending", restarted().tellLostEffect(history.Backlog{Unacked: 1, Untimed: true}), leftUnsettled, "XAUTOCLAIM")
	expect(t, "the broker has a timer", restarted().tellLostEffect(history.Backlog{Unacked: 1}), "")
}

func TestALaterOffsetSkipsARecord(t *testing.T) {
	for commit, cause := range map[string]string{"ack": "offset-skipped", "ack idle": ""} {
		s := cutOffConsumer()
		s.log[0].Stored = "orders-0@0"
		expect(t, commit, s.ask(consumerBroker, commit, "").tellLostEffect(history.Backlog{}), cause)
	}
}

func TestAFixBeginsWithTheSettingOfItsLibrary(t *testing.T) {
	for library, want := range map[history.JobLibrary]string{history.Celery: "autoretry_for", history.BullMQ: "attempts: 1000", "": "!In "} {
		s := cutOffConsumer()
		s.events[0].Trial.JobLibrary = library
		expect(t, string(library), s.settle("ack").tellLostEffect(history.Backlog{}), ackBeforeEffect, want, "!acks_late")
	}
}
