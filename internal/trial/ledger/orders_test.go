package ledger

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/properties"
)

func TestOrderOfAnEvent(t *testing.T) {
	o := newOrderIndex(manifest.NewOrderFinder([]string{"o1", "o2", "7"}))
	ids := orderByRowID{}
	for _, row := range [][2]string{{"17", "o1"}, {"18", "o2"}, {"9", "o1"}, {"9", "o2"}, {"", "o1"}, {"o2", "somebody else's"}, {"7", "o1"}, {"21", "foreign"}} {
		ids.add(row[0], row[1])
	}
	for named, want := range map[string]string{
		"o1": "o1", manifest.UUID("o1"): "o1", strings.ToUpper(manifest.UUID("o2")): "o2", "web-o1": "o1",
		"17": "o1", "18": "o2",
		"9":         "9",       // two rows have it
		"":          "",        // a row without an id names nothing
		"o2":        "o2",      // the first column of committed showed something else
		"7":         "",        // an order's token, and another's own id
		"o3":        "o3",      // unknown
		"21":        "foreign", // a row that belongs to no order of the trial
		"o1 and o2": "", "web-o1/17": "o1",
	} {
		got, err := o.resolveOrderToken(named, ids)
		ambiguous := want == "" && named != ""
		if got != want || (err != nil) != ambiguous {
			t.Errorf("%q is of %q, %v; want %q", named, got, err, want)
		}
	}
}

// Events get their orders' tokens anywhere in a history. An event that names several orders is marked as unread.
func TestEventsGetTheirTokens(t *testing.T) {
	l := &Reader{Config: Config{Recorder: recorder.New(nil, nil, time.Now)}, orders: newOrderIndex(manifest.NewOrderFinder([]string{"o1", "o2"})), orderByRowID: orderByRowID{"17": "o1"}}
	w := properties.Event{Wire: &properties.Wire{Order: "17", EventID: "e1", More: []properties.Carried{{Order: manifest.UUID("o2"), EventID: "e2"}}}}
	log := properties.Event{Ledger: &properties.Ledger{Log: []properties.Message{
		l.toLogEntry(broker.Message{Sequence: 3}, 0, manifest.EventReading{EventFields: manifest.EventFields{Event: true, Order: "17", ID: "e1", Key: "k", Sequence: "4"}}),
		l.toLogEntry(broker.Message{Sequence: 3}, 1, manifest.EventReading{EventFields: manifest.EventFields{Event: true, Order: "o1 o2", ID: "e2"}}),
	}}}
	l.ResolveOrderTokens(w)
	l.ResolveOrderTokens(log)
	if w.Wire.Order != "o1" || w.Wire.More[0].Order != "o2" {
		t.Errorf("on the wire: %+v", w.Wire)
	}
	want := []properties.Message{
		{Position: 3, Order: "o1", EventID: "e1", Key: "k", Sequence: "4"},
		{Position: 3, Part: 1, Unread: `the order rule finds "o1 o2", which names the orders o1 and o2`},
	}
	if !reflect.DeepEqual(log.Ledger.Log, want) {
		t.Errorf("in the log: %+v", log.Ledger.Log)
	}
	// Only the last reading shows that a row's id is another order's token.
	l.orderByRowID.add("o2", "o1")
	late := properties.Event{Ledger: &properties.Ledger{Log: []properties.Message{{Position: 5, Order: "o2", EventID: "e3"}}}}
	l.ResolveOrderTokens(late)
	if m := late.Ledger.Log[0]; m.Order != "" || m.EventID != "" || !strings.Contains(m.Unread, "which names the orders o2 and o1") {
		t.Errorf("ambiguous in the end: %+v", m)
	}
}

func TestTheHistorySoFarNamesTheOrdersOfItsMessages(t *testing.T) {
	l := &Reader{Config: Config{Recorder: recorder.New(nil, nil, time.Now)}, orders: newOrderIndex(manifest.NewOrderFinder([]string{"o1"})), orderByRowID: orderByRowID{"17": "o1"}}
	l.Recorder.Add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{Order: "17", EventID: "e1"}})
	if named, recorded := l.HistoryWithOrderTokens()[0].Wire.Order, l.Recorder.History()[0].Wire.Order; named != "o1" || recorded != "17" {
		t.Errorf("the copy has the order %q, and the recorded history %q", named, recorded)
	}
}
