package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// An order that commits between a relay's look at the outbox and its LISTEN is one that
// nobody tells it of.
func TestAnOrderBetweenTheLookAndTheListen(t *testing.T) {
	look := func(h *tape) { h.exchange("relay.0/postgres", 3, 2, "select outbox", 2, "", false) }
	listen := func(h *tape) { h.exchange("relay.0/postgres", 3, 3, "listen", 2, "", false) }
	commit := func(h *tape) { h.exchange("app.0/postgres", 4, 9, "commit", 2, "commit", true) }
	again := func(h *tape) {
		h.add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{Link: "relay.0/broker", What: properties.WireRequest, Label: "publish", N: 2, Order: "o1"}})
	}
	for _, c := range []struct {
		name string
		do   faults.Kind
		then []func(*tape)
		want bool
	}{
		{"it looks first", faults.Kill, []func(*tape){commit, look, listen}, true},
		{"it listens first", faults.Kill, []func(*tape){commit, listen, look}, false},
		{"it does not listen", faults.Kill, []func(*tape){commit, look}, false},
		{"no order comes", faults.Kill, []func(*tape){look, listen}, false},
		{"it has something left to do", faults.Kill, []func(*tape){commit, look, again, listen}, false},
		{"it lives", faults.Cut, []func(*tape){commit, look, listen}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newTape("app", "relay")
			h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o1", Instance: "app.0"}})
			h.exchange("relay.0/postgres", 1, 1, "select outbox idle", 1, "", false)
			h.exchange("relay.0/postgres", 1, 2, "listen", 1, "", false)
			f := faults.Fault{At: point(t, `relay.0/postgres "update outbox" #1 unanswered`), Do: c.do}
			h.fired(f, "relay.0")
			for _, next := range c.then {
				next(h)
			}
			cells := ListenRaceCells(after(h, f))
			if !c.want {
				if len(cells) > 0 {
					t.Errorf("got %s", cells[0])
				}
				return
			}
			const want = `hold at app.0/postgres "commit" #2 before until relay.0/postgres "select outbox idle" #2 after; then ` +
				`kill at relay.0/postgres "update outbox" #1 unanswered; then hold at relay.0/postgres "listen" #2 before until app.0/postgres "commit" #2 after`
			if len(cells) != 1 || faults.FormatFaults(cells[0].Scenario.Faults) != want {
				t.Fatalf("got %v", cells)
			}
			if err := cells[0].Scenario.Validate(); err != nil {
				t.Error(err)
			}
		})
	}
}
