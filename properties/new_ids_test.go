package properties

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestASecondEventFromOneOutboxRowEarnsNoPass(t *testing.T) {
	row := func(kind, table string) Changed { return Changed{Table: table, Kind: kind, Orders: []string{"o1"}} }
	for name, c := range map[string]struct {
		second Message
		later  []Changed
		rules  int
		want   Verdict
	}{
		"the text differs":      {later: []Changed{row("update", "outbox")}, rules: 2, want: UnknownResult},
		"only the id differs":   {second: Message{ContentWithoutID: "placed"}, rules: 2, want: Fail},
		"the type differs":      {second: Message{Type: "delayed"}, rules: 2, want: Pass},
		"it has its own row":    {later: []Changed{row("insert", "outbox")}, rules: 2, want: Pass},
		"the row has new state": {later: []Changed{row("update", "orders"), row("update", "outbox")}, rules: 2, want: Pass},
		"the history is older":  {rules: 1, want: Pass},
	} {
		b := beginWithFault(killMark, "o1").place("o1").relay("o1").apply("o1").killRelay()
		b.trial.OrderTable, b.trial.Waits = "orders", &history.Waits{Rules: c.rules, Deadline: b.trial.Promise}
		b.trial.Baseline = &Baseline{Events: map[string]int{"o1": 1}, Outbox: []string{"outbox"}}
		b.next(broker, "publish", Wire{What: WireRequest, Order: "o1", EventID: "e-another"}, Wire{What: WireReply, Position: 2})
		b.log[0].Content, b.log[0].ContentWithoutID = "first", "placed"
		c.second.Position, c.second.Order, c.second.EventID, c.second.Content = 2, "o1", "e-another", "second"
		b.log = append(b.log, c.second)
		h := b.effect("kitchen", "another", 1).effect("billing", "another", 1).drain(BasisComplete).end()
		commits := []Commit{{Position: 7, Rows: []Changed{row("insert", "orders"), row("insert", "outbox")}}, {Position: 8, Rows: c.later}}
		reading := Event{At: h[len(h)-1].At, Kind: KindLedger, Ledger: &Ledger{Name: LedgerCommits, Final: true, Commits: commits}}
		if j := Judge(renumbered(slices.Insert(h, len(h)-1, reading))); j.Verdict != c.want {
			t.Errorf("%s: %s, want %s: %q", name, j.Verdict, c.want, reasons(j))
		}
	}
}
