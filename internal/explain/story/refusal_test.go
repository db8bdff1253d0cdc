package story

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	readOnly           = "25006: cannot execute UPDATE in a read-only transaction"
	abortedTransaction = "25P02: current transaction is aborted"
)

// markInjected marks the last reply as the work of a refusal.
func (s *script) markInjected() *script {
	w := s.events[len(s.events)-1].Wire
	code, _, _ := strings.Cut(w.Error, ":")
	w.RefusedWith = code
	return s
}

// fireRefusal adds the fault that refuses the next request.
func (s *script) fireRefusal(link, label, failure string) *script {
	code, _, _ := strings.Cut(failure, ":")
	s.fault(faults.Refuse, link).events[len(s.events)-1].Fault.Text = fmt.Sprintf("refuse at %s %q #1 before, with %s", link, label, code)
	return s
}

func (s *script) refuse(link, label, failure string) *script {
	return s.fireRefusal(link, label, failure).ask(link, label, failure).markInjected()
}

func TestARefusalExplainsAMissingEvent(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Stuck) }
	placed := func() *script { return newScript().place("o1") }
	polls := func(s *script) { s.ask(relayDB, "select outbox idle", "") }
	nack := func(s *script) *script {
		return s.fireRefusal(relayBroker, "publish", "nack").publish("o1", "nack").markInjected()
	}

	expect(t, "set aside after a nack", tell(nack(placed()).commit(relayDB, "o1", "update outbox").pending(0)),
		"gave-up-after-error", `relay.0 had "publish" refused by the broker with nack`, "Here the broker answered with the injected error nack")
	markedFailed := func() *script { return nack(placed()).commit(relayDB, "o1", "update outbox").repeat(polls) }
	expect(t, "marked as failed and passed over", markedFailed().tell(properties.NoLostEvent, "", history.Lost), "gave-up-after-error")
	expect(t, "marked as failed while nothing goes out", tell(markedFailed()), "")
	expect(t, "marked before the nack", tell(nack(placed().commit(relayDB, "o1", "update outbox").pending(0))), "marked-before-publish")
	expect(t, "set aside after a deadlock", tell(placed().refuse(relayDB, "update outbox", deadlock).commit(relayDB, "o1", "update outbox").pending(0)),
		"gave-up-after-error", deadlock)

	earlyError := func() *script { return newScript().refuse(relayDB, "select outbox", cancelled).place("o1") }
	expect(t, "the loop ends before the order", tell(earlyError().wait(20*time.Second)), "stopped-after-error", "injected error 57014", "!backlog")
	expect(t, "the loop goes on", tell(earlyError().repeat(polls)), "")
	expect(t, "the refusal lasts", tell(earlyError().repeat(func(s *script) { s.ask(relayDB, "select outbox", cancelled).markInjected() })), "", "!Change the request")

	aborted := func(s *script) { s.ask(relayDB, "select outbox", abortedTransaction) }
	expect(t, "no rollback", tell(earlyError().repeat(aborted)), "no-rollback-after-error", "25P02", "57014")
	expect(t, "a late rollback", tell(earlyError().repeat(aborted).send(relayDB, history.WireRequest, history.Wire{Label: "rollback"}).
		then(history.WireReply, history.Wire{Label: "rollback", Ended: "rollback"}).ask(relayDB, "select outbox idle", "")), "")
}

func TestAConnectionThatIsKeptAfterItBecameReadOnly(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Stuck) }
	fails := func(s *script) { s.ask(relayDB, "update outbox", readOnly) }
	expect(t, "a refusal", tell(newScript().place("o1").refuse(relayDB, "update outbox", readOnly).repeat(func(s *script) { fails(s); s.markInjected() })),
		"read-only-connection-kept", "25006")
	failedOver := func() *script { return newScript().place("o1").fault(faults.Failover, string(faults.Postgres)) }
	expect(t, "a failover", tell(failedOver().repeat(fails)), "read-only-connection-kept")
	late := func(s *script) *Story {
		return s.moveTime(faults.Relay).publish("o1", "").tell(properties.NoStall, "", history.Late)
	}
	expect(t, "the pool replaces it while the time is moved", late(failedOver().repeat(fails)), "read-only-connection-kept")
	expect(t, "a lease ends while the time is moved", late(failedOver().ask(relayDB, "update outbox", readOnly).wait(time.Minute)), "due-too-late")
	republishes := func(failure string) *Story {
		return failedOver().repeat(func(s *script) { s.publish("o1", "").ask(relayDB, "update outbox", failure) }).tell(properties.ComesToRest, "", "")
	}
	expect(t, "every mark fails", republishes(readOnly), "read-only-connection-kept", "25006")
	expect(t, "every mark succeeds", republishes(""), "")
	expect(t, "no fault", tell(newScript().place("o1").repeat(fails)), "request-keeps-failing")
	expect(t, "new connections fail too", tell(failedOver().repeat(func(s *script) {
		s.links[len(s.links)-1] = "closed"
		fails(s)
	})), "request-keeps-failing")
}

func TestARefusalExplainsAMissingEffect(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.AppliedOnce, "billing", history.Lost) }
	delivered := func() *script { return newScript().place("o1").publish("o1", "").deliver("o1") }
	for _, label := range []string{"ack", "term"} {
		expect(t, label, tell(delivered().refuse(consumerDB, "update stock", deadlock).settle(label)), "gave-up-after-error", "injected error "+deadlock)
	}
	expect(t, "acknowledged first", tell(delivered().settle("ack").refuse(consumerDB, "update stock", deadlock)), "ack-before-effect")

	// The error hit another event, so this one is never delivered.
	stalled := func(meanwhile func(*script)) *Story {
		s := newScript().refuse(consumerDB, "update stock", deadlock).place("o1").publish("o1", "").repeat(meanwhile)
		return s.restart(faults.Consumer).applied("o1", 1).tell(properties.NoStall, "billing", history.Stalled)
	}
	expect(t, "the loop ends", stalled(func(s *script) { s.ask(consumerDB, "update beats", "") }), "idle-after-error", deadlock)
	expect(t, "the loop goes on", stalled(func(s *script) { s.ask(consumerDB, "update stock", "") }), "")
}
