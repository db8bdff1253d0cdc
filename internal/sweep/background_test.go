package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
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

func TestAChainedCellDoesNotCountIfALateRetryTookItsFault(t *testing.T) {
	place := func(order string) scenario.Step { return scenario.Step{Place: &scenario.Order{Order: order}} }
	for name, c := range map[string]struct {
		step      scenario.Step
		published string
		want      []int
	}{
		"its own order":                  {place("o2"), "o2", []int{0}},
		"an earlier order":               {place("o2"), "o1", nil},
		"the earlier order that it pays": {scenario.Step{Do: &scenario.Action{Operation: "pay", Order: "o1"}}, "o1", []int{0}},
	} {
		chain := chainResult{cellIndexBySegment: []int{0}, cellsWithAllFaults: []int{0}}
		chain.Scenario = scenario.Scenario{Workload: []scenario.Step{place("o1")}, Segments: []scenario.Segment{
			{Workload: []scenario.Step{c.step}, Faults: []faults.Fault{{Do: faults.Cut}, {Do: faults.Kill}}},
		}}
		chain.History = []history.Event{
			{Seq: 1, Call: &history.Call{Op: history.OpPlace, Order: "o1"}},
			{Seq: 2, Call: &history.Call{Op: history.OpPlace, Order: "o2"}},
			{Seq: 3, Wire: &history.Wire{Link: "relay.0/broker", Conn: 1, Exchange: 1, Label: "publish", What: history.WireDropped, Order: c.published, EventID: "e"}},
			{Seq: 4, Fault: &history.Fault{What: history.FaultFired, Conn: 1, Exchange: 1}},
		}
		chain.dropCellsWithAnotherFault([]plan.Cell{{}})
		wantEqual(t, name, chain.cellsWithAllFaults, c.want...)
	}
}
