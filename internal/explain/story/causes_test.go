package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	deadlock    = "40P01: deadlock detected"
	cancelled   = "57014: canceling statement due to statement timeout"
	severalRows = "21000: more than one row returned by a subquery used as an expression"
)

// repeat runs a round of a loop once a second for twenty seconds.
func (s *script) repeat(round func(*script)) *script {
	for range 20 {
		round(s.wait(time.Second))
	}
	return s
}

func TestAServersErrorExplainsAMissingEvent(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Stuck) }
	placed := func() *script { return newScript().place("o1") }
	polls := func(s *script) { s.ask(relayDB, "select outbox idle", "") }

	expect(t, "every poll is cancelled", tell(placed().repeat(func(s *script) { s.ask(relayDB, "select outbox", cancelled).ask(relayDB, "rollback", "") })),
		"request-keeps-failing", `20 times in all, Postgres refused "select outbox" of relay.0 with the error `+cancelled, `Here Postgres answered with the error 57014`, "statement_timeout")
	expect(t, "the claim fails beside a poll", tell(placed().repeat(func(s *script) { s.ask(relayDB, "select outbox", "").ask(relayDB, "update outbox", severalRows) })),
		"request-keeps-failing", severalRows, "several rows")
	expect(t, "a poll succeeds again", tell(placed().ask(relayDB, "select outbox", cancelled).repeat(polls)), "", "!refused")
	for _, chore := range []string{"delete outbox", "select metrics"} {
		expect(t, chore, tell(placed().repeat(func(s *script) { polls(s.ask(relayDB, chore, cancelled)) }).ask(relayDB, chore, cancelled)), "", "!refused")
	}
	expect(t, "the loop ends", tell(placed().ask(relayDB, "update outbox", deadlock).wait(20*time.Second)), "stopped-after-error", deadlock, "whole transaction again")
	expect(t, "the loop goes on", tell(placed().ask(relayDB, "update outbox", deadlock).repeat(polls)), "", deadlock)

	nacked := func() *script { return placed().publish("o1", "nack") }
	expect(t, "marked after a nack", tell(nacked().commit(relayDB, "o1", "update outbox").pending(0).repeat(polls)),
		"gave-up-after-error", `the broker refused "publish" of relay.0 with the error nack`, `Here the broker answered with the error nack`)
	expect(t, "kept after a nack", tell(nacked().commit(relayDB, "o1", "update outbox").repeat(polls)), "", "error nack")
	expect(t, "always a nack", tell(placed().repeat(func(s *script) { s.publish("o1", "nack") })), "request-keeps-failing", "nack")
	expect(t, "an older cause gets the error", tell(placed().fault(faults.Cut, relayBroker).publish("o1", "nack").commit(relayDB, "o1", "update outbox").pending(0)),
		"marked-without-ack", `Here the broker answered with the error nack`)
}

func TestAServersErrorExplainsAMissingEffect(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.AppliedOnce, "billing", history.Lost) }
	published := func() *script { return newScript().place("o1").publish("o1", "") }
	failed := func() *script {
		return published().deliver("o1").ask(consumerDB, "update stock", deadlock).ask(consumerDB, "insert effects", "25P02: current transaction is aborted")
	}
	for _, label := range []string{"ack", "term", "reject"} {
		expect(t, label, tell(failed().settle(label)), "gave-up-after-error", `Postgres refused "update stock" of consumer.0`, `Here Postgres answered with the error `+deadlock, "!25P02")
	}
	held := history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Consumer: "billing", Pending: 1}}}
	expect(t, "handed back", tell(failed().settle("nak").read(held)), "", deadlock)
	expect(t, "the error of a later message", tell(published().deliver("o1").settle("ack").ask(consumerDB, "update stock", deadlock)), "", "!refused")
	expect(t, "a duplicate key", tell(published().deliver("o1").ask(consumerDB, "insert seen", "23505: duplicate key").settle("ack")), "")
	expect(t, "every delivery fails", tell(published().read(held).repeat(func(s *script) { s.deliver("o1").ask(consumerDB, "update stock", severalRows).settle("nak") })),
		"request-keeps-failing", severalRows)
}

func TestTheQuotedErrorIsAStepOfACrowdedDiagram(t *testing.T) {
	s := newScript().place("o1")
	for range maxSteps {
		s.commit(relayDB, "", "update leader").commit(relayDB, "", "insert beats")
	}
	expect(t, "crowded", s.wait(time.Second).ask(relayDB, "update outbox", deadlock).wait(20*time.Second).tell(properties.NoLostEvent, "", history.Stuck),
		"stopped-after-error", "relay.0 failed to update outbox: 40P01")
}

func TestARecordThatIsDeletedWhileTheDuplicateWaits(t *testing.T) {
	for cause, between := range map[string]func(*script){
		"record-deleted": func(s *script) {
			s.commit(consumerDB, "", "delete seen").commit(consumerDB, "", "insert seen", "insert effects")
		},
		"repeat-applied": func(s *script) {
			s.commit(consumerDB, "", "insert seen", "insert effects").commit(consumerDB, "", "delete seen")
		},
	} {
		s := newScript().place("o1").publish("o1", "").deliver("o1").commit(consumerDB, "", "insert seen", "insert effects").deliver("o1")
		between(s)
		expect(t, cause, s.applied("o1", 2).tell(properties.AppliedOnce, "billing", ""), cause)
	}
}

func TestTheTransactionThatInsertedTheOrderCounts(t *testing.T) {
	killed := func() *script {
		return newScript().call("o1").commit(appDB, "o1", "insert orders").ask(appDB, "update orders", "").fault(faults.Kill, appDB).answer("o1", history.Unknown).seeCommitted("o1")
	}
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Lost) }
	expect(t, "killed in the second transaction", tell(killed()), "no-outbox-row")
	expect(t, "killed after an update", tell(newScript().call("o1").commit(appDB, "o1", "insert orders").commit(appDB, "o1", "update orders").fault(faults.Kill, appDB).seeCommitted("o1")), "no-outbox-row")
	expect(t, "the relay reads the orders", tell(killed().ask(relayDB, "select orders idle", "")), "")
	expect(t, "the app searches the orders", tell(killed().ask(appDB, "select orders idle", "")), "")
}

func TestAnOKWithoutACommit(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.OKMeansCommitted, "", "") }
	written := func() *script { return newScript().call("o1").ask(appDB, "insert orders", "") }
	cut := func(s *script) *script {
		return s.send(appDB, history.WireHeld, history.Wire{Label: "commit"}).fault(faults.Cut, appDB).then(history.WireClose, history.Wire{})
	}
	expect(t, "a cut", tell(cut(written()).answer("o1", history.OK)), "ok-after-error", `after its connection had broken during "commit"`, "app.0 answered ok for o1")
	expect(t, "an error", tell(written().ask(appDB, "commit", "40001: could not serialize access").answer("o1", history.OK)), "ok-after-error", `Here Postgres answered with the error 40001`)
	expect(t, "the answer comes first", tell(cut(written().answer("o1", history.OK))), "ok-before-commit", "before Postgres had confirmed a commit")
	expect(t, "the connection was already broken", tell(newScript().fault(faults.Cut, appDB).call("o1").answer("o1", history.OK)), "")
	expect(t, "something else commits", tell(written().commit(appDB, "", "insert jobs").answer("o1", history.OK)), "")
	expect(t, "two calls at once", tell(cut(written().call("o2")).answer("o1", history.OK)), "")
}

func TestOnlyAPollShowsThatALateCommitWasSkipped(t *testing.T) {
	for _, c := range []struct{ found, later, cause string }{
		{"select outbox", "select outbox idle", "late-commit-skipped"},
		{"select outbox", "select leader", ""},
		{"select next_events()", "select next_events() idle", "late-commit-skipped"},
		{"select next_events()", "select leader idle", ""},
	} {
		s := newScript().call("o1").place("o2").ask(relayDB, c.found, "").publish("o2", "")
		s.commit(appDB, "o1", "insert orders", "insert outbox").seeCommitted("o1").ask(relayDB, c.later, "")
		expect(t, c.later, s.tell(properties.NoLostEvent, "", history.Lost), c.cause)
	}
}
