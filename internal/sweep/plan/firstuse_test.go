package plan

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

func TestTheQuickPlanCutsAReadThatFillsACache(t *testing.T) {
	for name, c := range map[string]struct {
		read   string
		orders int
		want   []string
	}{
		"a cache":              {"select subscriptions", 1, []string{`cut at relay.0/postgres "select subscriptions" #1 unanswered`}},
		"a read of each order": {"select subscriptions", 3, nil},
		"a driver's cache":     {"select pg_type", 1, nil},
	} {
		tape := newTape("app", "relay")
		for n := 1; n <= 3; n++ {
			tape.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: numberedOrder(n).Order, Instance: "app.0"}})
			tape.exchange("app.0/postgres", 3, n, "insert outbox", n, "commit", true)
			if n <= c.orders {
				tape.exchange("relay.0/postgres", 1, n, c.read, n, "", false)
			}
			tape.exchange("relay.0/broker", 2, n, "publish", n, "", true)
		}
		rec := Recording{Run: Run{Name: RunStepwise, Scenario: scenario.Scenario{Workload: basicWorkload(3, false)}}, History: tape.events}
		cells := lists.Keep(ForRun(rec, Options{Quick: true}).Cells, func(c Cell) bool { return c.NeedsNewProcess })
		if got := texts(cells); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q need a new process", name, got)
		}
	}
}
