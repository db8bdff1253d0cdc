package properties

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestARepeatIsNoGhostIfItsQueryHasMissedTheFirstChange(t *testing.T) {
	for hasChanged, want := range map[bool]Verdict{true: UnknownResult, false: Fail} {
		b := begin("o1", "pay(o1)", "pay#2(o1)").place("o1")
		b.trial.Outbox = []string{"outbox"}
		log := Ledger{Name: LedgerCommits, Final: true}
		for i, token := range b.trial.Orders[1:] {
			b.call(token).sql(app, "begin", "update orders", "insert outbox", "commit").answer(token, OK)
			log.Commits = append(log.Commits, Commit{Position: uint64(i + 1), Call: token, Rows: []Changed{
				{Table: "orders", Kind: "update", Orders: []string{token}, IsSame: i > 0 || !hasChanged},
				{Table: "outbox", Kind: "insert", Orders: []string{token}},
			}})
		}
		for i, call := range history.NewView(b.h).Calls {
			call.Call.Operation = &history.Operation{Name: []string{"place", "pay", "pay"}[i], Order: "o1", Events: []string{history.AnyType}}
		}
		b.relay(b.trial.Orders...).apply(b.trial.Orders...).drain(BasisComplete).end()
		b.h = b.h[:len(b.h)-1]
		for _, r := range Judge(b.reading(log).add(Event{Kind: KindEnd}).h).Results {
			if r.Property == NoGhostEvent && r.Verdict != want {
				t.Errorf("the first call has changed the order: %t, want %s: %+v", hasChanged, want, r)
			}
		}
	}
}
