package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func scriptWith(sequences int64, pooled ...faults.Role) *script {
	s := newScript()
	s.events[0].Trial.Sequences, s.events[0].Trial.Pooled = sequences, pooled
	return s
}

func TestCausesBehindAPooler(t *testing.T) {
	const missing = `26000: prepared statement "poll" does not exist`
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Stuck) }
	polls := func(s *script) { s.ask(relayDB, "select outbox idle", "") }
	listens := func(s *script) *script { return s.ask(relayDB, "listen", "").place("o1") }
	expect(t, "it only listens", tell(listens(scriptWith(0, faults.Relay)).wait(20*time.Second)), "listen-behind-pooler")
	expect(t, "only the app is pooled", tell(listens(scriptWith(0, faults.App)).wait(20*time.Second)), "")
	expect(t, "it polls too", tell(listens(scriptWith(0, faults.Relay)).repeat(polls)), "")

	asksForLock := func(function string) func(*script) {
		return func(s *script) { s.ask(relayDB, "select "+function+"()", "") }
	}
	expect(t, "a session's lock", tell(scriptWith(0, faults.Relay).place("o1").repeat(asksForLock("pg_try_advisory_lock"))), "session-lock-behind-pooler")
	expect(t, "a transaction's lock", tell(scriptWith(0, faults.Relay).place("o1").repeat(asksForLock("pg_try_advisory_xact_lock"))), "")

	fails := func(s *script) { s.ask(relayDB, "select outbox", missing) }
	expect(t, "a named statement", tell(scriptWith(0, faults.Relay).place("o1").repeat(fails)), "prepared-behind-pooler", missing)
	expect(t, "without a pooler", tell(scriptWith(0).place("o1").repeat(fails)), "request-keeps-failing")
	expect(t, "it works afterwards", tell(scriptWith(0, faults.Relay).place("o1").ask(relayDB, "select outbox", missing).repeat(polls)), "")

	dropped := func(s *script) *Story {
		s.place("o1").publish("o1", "").deliver("o1").ask(consumerDB, "insert effects", missing).settle("term")
		return s.ask(consumerDB, "insert effects", "").tell(properties.AppliedOnce, "billing", history.Lost)
	}
	expect(t, "it works for the next event", dropped(scriptWith(0, faults.Consumer)), "prepared-behind-pooler", missing)
	expect(t, "it is dropped without a pooler", dropped(scriptWith(0)), "gave-up-after-error")
}

func TestAnOutboxRowThatIsNeverWritten(t *testing.T) {
	tell := func(pending int64, table string) *Story {
		s := newScript().call("o1").commit(appDB, "o1", "insert orders", "insert "+table).answer("o1", history.OK).seeCommitted("o1").pending(pending)
		return s.repeat(func(s *script) { s.ask(relayDB, "select outbox idle", "") }).tell(properties.NoLostEvent, "", history.Lost)
	}
	expect(t, "the row is in another table", tell(0, "staged"), "no-outbox-row", "a table that the relay polls")
	expect(t, "the row is in the outbox", tell(0, "outbox"), "")
	expect(t, "the outbox may be a view", tell(1, "staged"), "")
}

func TestCausesOfLargeIDs(t *testing.T) {
	const runOut = "2200H: nextval: reached maximum value"
	refused := func(failure string) *Story {
		return scriptWith(1<<31-1).call("o1").ask(appDB, "insert outbox", failure).answer("o1", history.Failed).tell(properties.TakesOrders, "", "")
	}
	expect(t, "a sequence runs out", refused(runOut), "ids-run-out", runOut)
	expect(t, "another error", refused(deadlock), "")

	afterOne := func(s *script) *Story {
		return s.publish("o0", "").applied("o0", 1).place("o1").publish("o1", "").tell(properties.ComesToRest, "", "")
	}
	expect(t, "the first id beyond 2^53", afterOne(scriptWith(1<<53).place("o0")), "id-not-exact")
	expect(t, "the last exact id", afterOne(scriptWith(1<<53-1).place("o0")), "")
	expect(t, "after a fault", afterOne(scriptWith(1<<53).place("o0").fault(faults.Cut, relayDB)), "")
	expect(t, "a smaller id failed too", afterOne(scriptWith(1<<53-1).place("lost").place("o0")), "")
}
