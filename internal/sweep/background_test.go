package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestACellForAnOrderMustNotHitARowOfNone(t *testing.T) {
	for name, c := range map[string]struct {
		hit  history.Changed
		want bool
	}{
		"the order's job":                  {history.Changed{Table: "jobs", AddedWith: []string{"o1"}}, false},
		"a periodic job":                   {history.Changed{Table: "jobs"}, true},
		"a cursor, which never has a name": {history.Changed{Table: "cursor"}, false},
	} {
		request := history.Wire{Link: "relay.0/postgres", Conn: 1, Exchange: 1, Label: "commit", N: 1, What: history.WireRequest}
		answer := request
		answer.What, answer.Ended = history.WireAnswered, history.EndedCommit
		view := history.NewView([]history.Event{
			{Seq: 1, Call: &history.Call{Op: history.OpPlace, Order: "o1"}},
			{Seq: 2, At: 20, Wire: &request},
			{Seq: 3, At: 40, Wire: &answer},
			{Seq: 4, At: 40, Fault: &history.Fault{What: history.FaultFired, Conn: 1, Exchange: 1}},
			{Seq: 5, At: 50, Ledger: &history.Ledger{Name: history.LedgerCommits, Commits: []history.Commit{
				{At: 10, Rows: []history.Changed{{Table: "jobs", Orders: []string{"o1"}}}},
				{At: 30, Others: []history.Changed{c.hit}},
			}}},
		})
		if got := whyFaultWasAnother(plan.Cell{ServesOrder: true}, view, 0) == plan.ReasonHitBackground; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
		if whyFaultWasAnother(plan.Cell{}, view, 0) != "" {
			t.Errorf("%s: a cell that is meant for no order has missed", name)
		}
	}
}
