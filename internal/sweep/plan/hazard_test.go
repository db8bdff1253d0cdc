package plan

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// confirmedEarly is a relay that publishes some old rows and then starts to stream. It receives o1, whose publish gets
// no answer, and its timer confirms o1 after the stream has run for 10 s.
func confirmedEarly(oldRows ...string) Recording {
	t, n := newTape("relay"), 0
	add := func(at time.Duration, w properties.Wire) {
		t.add(properties.Event{At: at, Kind: properties.KindWire, Wire: &w})
	}
	publish := func(at time.Duration, what, order string) {
		add(at, properties.Wire{Link: "relay.0/broker", Conn: 2, What: what, Exchange: uint64(n), Label: "publish", N: n, Order: order, EventID: "e-" + order})
	}
	for _, row := range oldRows {
		n++
		publish(time.Second, properties.WireRequest, row)
		publish(time.Second, properties.WireReply, row)
	}
	const stream = "relay.0/postgres"
	add(5*time.Second, properties.Wire{Link: stream, Conn: 1, What: properties.WireReply, Slot: "outbox"})
	add(6*time.Second, properties.Wire{Link: stream, Conn: 1, What: properties.WirePush, Orders: []string{"o1"}, Position: 100})
	n++
	publish(6*time.Second, properties.WireRequest, "o1")
	add(7*time.Second, properties.Wire{Link: stream, Conn: 1, What: properties.WireOneWay, Position: 90})
	add(15*time.Second, properties.Wire{Link: stream, Conn: 1, What: properties.WireOneWay, Position: 101})
	return recordingOf(t, RunStepwise)
}

func TestAHazardsCellsAimAtItsEvent(t *testing.T) {
	for _, c := range []struct {
		name string
		// These are the old rows that the recorded run and the trial with the hazard publish.
		recorded, oldRows []string
		publish           string
	}{
		{"no snapshot", nil, nil, "#1"},
		{"a snapshot", []string{"a", "b"}, []string{"a", "b"}, "#3"},
		{"a snapshot with a repeat", []string{"a", "b"}, []string{"a", "a", "b"}, "#3"},
	} {
		at := ` at relay.0/broker "publish" ` + c.publish + " before, "
		want := []string{"kill" + at + "later by 12s", "cut" + at + "for 13s; then kill" + at + "later by 12s"}
		var got []string
		for _, cell := range HazardCells(confirmedEarly(c.oldRows...), confirmedEarly(c.recorded...), "e-o1") {
			got = append(got, faults.FormatFaults(cell.Scenario.Faults))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the cells are %q, want %q", c.name, got, want)
		}
	}
}

func TestTheFirstPublishIsNotOneOfASnapshot(t *testing.T) {
	for publishesBeforeOrder, want := range []int{1, 2} {
		h := newTape("relay")
		for n := 1; n <= 2; n++ {
			if n == publishesBeforeOrder+1 {
				h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Order: "o1", Instance: "app.0"}})
			}
			h.exchange("relay.0/broker", 1, n, "publish", n, "", true)
		}
		if cells := New([]Recording{recordingOf(h, RunStepwise)}, Options{}).CellsOfRows("broker-outage"); len(cells) != 1 || cells[0].Fault.At.N != want {
			t.Errorf("after %d publishes before the order, the cells are %v", publishesBeforeOrder, cells)
		}
	}
}
