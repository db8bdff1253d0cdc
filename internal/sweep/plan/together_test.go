package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// asked is a run that asks one app for two orders at once. Each line is a connection and what
// is done on it; "?" and an order stand for the call.
func asked(lines ...string) Recording {
	t := newTape("app")
	conns := map[string]int{"a": 1, "b": 2}
	counts := map[string]int{}
	for id, line := range lines {
		where, what, _ := strings.Cut(line, " ")
		if where == "?" {
			t.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Order: what, Instance: "app.0"}})
			continue
		}
		counts[what]++
		ended := ""
		if what == "commit" || what == "rollback" {
			ended = what
		}
		t.exchange("app.0/postgres", conns[where], id+1, what, counts[what], ended, strings.HasPrefix(what, "insert"))
	}
	rec := recordingOf(t, RunConcurrentOrders)
	rec.Run.Scenario.Workload = []scenario.Step{placeOrderStep(1), {Together: []scenario.Step{placeOrderStep(2), placeOrderStep(3)}}}
	return rec
}

func TestKillsWhereRequestsMeetInATransaction(t *testing.T) {
	alone := []string{"? o1", "a begin", "a insert orders", "a insert outbox", "a commit"}
	for _, c := range []struct {
		name string
		then []string
		want bool
	}{
		{"each has a connection", []string{"? o2", "a begin", "? o3", "b begin", "b insert orders", "b insert outbox", "b commit", "a insert orders", "a insert outbox", "a commit"}, false},
		{"they take turns", []string{"? o2", "a begin", "a insert orders", "? o3", "a insert outbox", "a commit", "a begin", "a insert orders", "a insert outbox", "a commit"}, false},
		{"they share one", []string{"? o2", "a begin", "a insert orders", "? o3", "a begin", "a insert outbox", "a insert orders", "a commit", "a insert outbox", "a commit"}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			cells, omitted := ExchangeCells(asked(append(slices.Clone(alone), c.then...)...), Options{Faults: []faults.Kind{faults.Kill, faults.Cut}})
			lost := `kill at app.0/postgres "commit" #2 unanswered`
			if got := slices.Contains(texts(cells), lost); got != c.want || len(cells) > 0 != c.want {
				t.Errorf("cells: %q; want %s among them: %v", texts(cells), lost, c.want)
			}
			if len(omitted) > 0 != c.want {
				t.Errorf("the omitted cells are %v", omitted)
			}
			for _, cell := range cells {
				if err := cell.Scenario.Validate(); err != nil {
					t.Errorf("%s: %v", cell, err)
				}
			}
		})
	}
}
