package properties

import (
	"slices"
	"strings"
	"testing"
)

// beginWithHandlers starts a trial of a target without a broker, in which both handlers have worked for o1.
func beginWithHandlers() *builder {
	b := begin("o1", "o2")
	b.trial.Consumers, b.trial.Roles, b.trial.Handlers, b.backlog = nil, []string{"app", "relay"}, []string{"email", "invoice"}, nil
	return b.place("o1").handle("o1", "email", "invoice")
}

func (b *builder) handle(order string, handlers ...string) *builder {
	for _, handler := range handlers {
		b.log = append(b.log, Message{Position: uint64(len(b.log) + 1), Order: order, EventID: handler + " " + order, Handler: handler})
	}
	return b.sql(relay, "insert effects", "commit").reading(Ledger{Name: LedgerLog, Log: slices.Clone(b.log)})
}

func TestEachHandlerIsJudgedByItself(t *testing.T) {
	both := func(b *builder) *builder { return b.place("o2").handle("o2", "email", "invoice") }
	rolledBack := func(b *builder) *builder {
		b.trial.Orders, b.trial.Aborts = []string{"o1"}, []string{"o2"}
		return b.call("o2").sql(app, "begin", work, "rollback").answer("o2", OK)
	}
	for _, c := range []struct {
		name    string
		play    func(*builder)
		verdict Verdict
		text    string
	}{
		{"both handlers work", func(b *builder) { both(b) }, Pass, ""},
		{"an order is rolled back", func(b *builder) { rolledBack(b) }, Pass, ""},
		{"a cleanup deletes old effects", func(b *builder) { both(b).log = b.log[2:] }, Pass, ""},
		{"one handler is left out", func(b *builder) { b.place("o2").handle("o2", "email") }, Fail, "o2 was committed and the handler invoice left no effect"},
		{"a second effect does not make up for it", func(b *builder) { b.place("o2").handle("o2", "email", "email") }, Fail, "the handler invoice left no effect"},
		{"one handler runs twice", func(b *builder) { both(b).handle("o2", "invoice") }, Fail, "the handler invoice left more than one effect for o2"},
		{"it runs twice after a probe has moved the time", func(b *builder) {
			both(b).moveTime("seen.at").handle("o2", "invoice")
		}, UnknownResult, "the harness had moved the time"},
		{"an effect of a rolled back order", func(b *builder) { rolledBack(b).handle("o2", "email") }, Fail, "the handler email left an effect for o2, which the business rolled back"},
		{"that effect has only the row's id", func(b *builder) { rolledBack(b).handle("17", "email") }, Fail, "the handler email left an effect for o2"},
		{"an effect of no known order", func(b *builder) { b.place("o2").handle("17", "email", "invoice") }, UnknownResult, "name neither an order of the trial"},
		{"the query never shows a handler", func(b *builder) { both(b).trial.Handlers = []string{"email", "invoice", "ship"} }, UnknownResult, "the handler ship left no effect: it did not run"},
	} {
		b := beginWithHandlers()
		c.play(b)
		j := Judge(b.drain(BasisPendingZero).end())
		if text := render(j); j.Verdict != c.verdict || !strings.Contains(text, c.text) || strings.Contains(text, "the broker") && j.Verdict != Fail {
			t.Errorf("%s: want %s with %q, got:\n%s", c.name, c.verdict, c.text, text)
		}
	}
}

func TestAFailoverTakesEffectsAwayWithTheirOrder(t *testing.T) {
	for isEffectLeft, want := range map[bool]Verdict{false: Pass, true: Fail} {
		b := beginWithHandlers()
		b.trial.Faults = []string{"failover postgres at clock 0s, lagging"}
		b.place("o2").handle("o2", "email", "invoice").fault("fired", "failover", "postgres")
		b.reading(Ledger{Name: "undone", Committed: b.committed[1:]}).fault("healed", "failover", "postgres")
		if b.committed, b.log = b.committed[:1], b.log[:2]; isEffectLeft {
			b.handle("o2", "email")
		}
		if j := Judge(b.drain(BasisComplete).end()); j.Verdict != want {
			t.Errorf("want %s, got:\n%s", want, render(j))
		}
	}
}
