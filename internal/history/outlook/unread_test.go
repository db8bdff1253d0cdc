package outlook

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestTheWaitEndsIfTheMissingEventMayBeInAnUnreadMessage(t *testing.T) {
	naming := func(order string) history.Ledger {
		return history.Ledger{Name: history.LedgerOverlooked, Overlooked: []history.Message{{Order: order, Unread: "set event.each"}}}
	}
	for name, c := range map[string]struct {
		reading history.Ledger
		pending int64
		want    string
	}{
		"it names the order":     {naming("o1"), 0, "names o1, but set event.each"},
		"it names the row":       {naming("1"), 0, "names o1"},
		"it names another order": {naming("o2"), 0, ""},
		"the event is pending":   {naming("o1"), 1, ""},
		"it cannot be decoded":   {history.Ledger{Name: history.LedgerLog, Log: []history.Message{{Position: 1, Unread: "no Avro"}}}, 0, "no Avro; set event.format"},
	} {
		w := newWorld(t, stated())
		w.place("o1")
		w.pending(c.pending)
		w.reading(c.reading)
		if o := w.fold.Ask(Question{Now: w.now}); o.Step != Wait {
			t.Errorf("%s: the event had no time to come: %+v", name, o)
		}
		w.pass(3 * second)
		if o := w.fold.Ask(Question{Now: w.now}); (o.Step == GiveUp) != (c.want != "") || !strings.Contains(o.Why, c.want) {
			t.Errorf("%s: got %+v, want %q", name, o, c.want)
		}
	}
}
