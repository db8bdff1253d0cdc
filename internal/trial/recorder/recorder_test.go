package recorder

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Of a replicated row, the history keeps only the orders that the row names.
func TestWhatAStreamSays(t *testing.T) {
	for _, c := range []struct {
		name, text string
		orders     []string
	}{
		{"a token in a column", "7\no1\nc1", []string{"o1"}},
		{"a token in JSON", `{"order":"o2","customer":"c1"}`, []string{"o2"}},
		{"a UUID", "x\n" + manifest.UUID("o1"), []string{"o1"}},
		{"two orders", "o2\n" + manifest.UUID("o1"), []string{"o1", "o2"}},
		{"a part of a word", "o11\nxo1", nil},
		{"none", "7\nc1", nil},
		{"nothing", "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := New(nil, manifest.NewOrderFinder([]string{"o1", "o2"}), time.Now)
			r.Observe(wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Postgres}, Kind: wire.Push, Label: "xlogdata",
				Event: frame.Event{Kind: frame.Push, Label: "xlogdata", Replication: &frame.Replication{WALPosition: 70, RowText: c.text}}})
			events := r.History()
			if w := events[0].Wire; w.Position != 70 || !slices.Equal(w.Orders, c.orders) {
				t.Errorf("got %+v, want the orders %v", w, c.orders)
			}
		})
	}
	r := New(nil, nil, time.Now)
	r.Observe(wire.Observation{Kind: wire.Reply, Label: "start_replication",
		Event: frame.Event{Kind: frame.Reply, Replication: &frame.Replication{Slot: "s", UndecodableReason: "no"}}})
	events := r.History()
	if w := events[0].Wire; w.Slot != "s" || w.Unread != "no" || w.Orders != nil {
		t.Errorf("got %+v", w)
	}
}
