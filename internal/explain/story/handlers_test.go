package story

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func newScriptWithHandlers() *script {
	s := newScript()
	s.events[0].Trial = &history.Trial{OrderTable: "orders", Roles: []string{"app", "relay"}, Handlers: []string{"email"}, EffectQuery: "SELECT * FROM effects JOIN orders"}
	return s
}

// handle commits an effect for o1, together with the other changes.
func (s *script) handle(link string, changes ...string) *script {
	s.commit(link, "o1", append([]string{"insert effects"}, changes...)...)
	s.log = append(slices.Clone(s.log), history.Message{Order: "o1", EventID: "email o1", Handler: "email"})
	return s.read(history.Ledger{Name: history.LedgerLog, Log: s.log})
}

func (s *script) mark() *script { return s.commit(relayDB, "o1", "update outbox").pending(0) }

func TestCausesOfAMissingEffect(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Lost) }
	placed := func() *script { return newScriptWithHandlers().place("o1") }
	failed := func() *script { return placed().fault(faults.Refuse, relayDB).ask(relayDB, "insert effects", deadlock) }

	expect(t, "marked first", tell(placed().mark().fault(faults.Kill, "relay.0")), "marked-before-handler", "The handler email left no effect for o1", "!broker")
	expect(t, "marked after an error", tell(failed().mark()), "marked-after-handler-failed", deadlock)
	expect(t, "not marked after an error", tell(failed().repeat(func(s *script) { s.ask(relayDB, "select outbox idle", "") })), "")
	expect(t, "marked by the next process", tell(failed().start("relay.0").mark()), "")
	expect(t, "marked after a kill, without a try", tell(placed().fault(faults.Kill, "relay.0").start("relay.0").mark()), "")
}

func TestCausesOfAWrongEffect(t *testing.T) {
	twice := func(s *script) *Story { return s.tell(properties.AppliedOnce, "", "") }
	placed := func() *script { return newScriptWithHandlers().place("o1") }
	const mark = "update outbox"
	expect(t, "the effect commits alone", twice(placed().handle(relayDB).fault(faults.Kill, "relay.0").handle(relayDB).mark()), "effect-outside-mark")
	expect(t, "the effect commits with the mark", twice(placed().handle(relayDB, mark).fault(faults.Kill, "relay.0").handle(relayDB, mark)), "")
	expect(t, "two workers", twice(placed().handle(relayDB, mark).handle("relay.1/postgres", mark)), "handled-by-two-workers")
	expect(t, "one worker without a fault", twice(placed().handle(relayDB).handle(relayDB)), "")

	ghost := func(s *script) *Story { return s.tell(properties.NoGhostEvent, "", "") }
	called := func() *script { return newScriptWithHandlers().call("o1") }
	expect(t, "the app runs the handler", ghost(called().handle(appDB).fault(faults.Kill, "app.0")), "handled-uncommitted")
	expect(t, "the app commits only the row", ghost(called().commit(appDB, "o1", "insert outbox").handle(appDB)), "row-without-order")
}
