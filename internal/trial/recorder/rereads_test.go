package recorder

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// A relay that reads the same row again is idle when it does nothing with it, and
// at work when it publishes it each time.
func TestWhatIsReadAgainIsAPollUntilTheRelayActs(t *testing.T) {
	reply := func(conn int, exchange, same uint64, e frame.Event) wire.Observation {
		e.SameResultAsExchange, e.Idle = same, e.Idle || same != 0
		return wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Postgres},
			ConnID: conn, ExchangeID: exchange, Kind: properties.WireReply, Label: "select outbox", Event: e}
	}
	read := func(conn int, exchange, same uint64) wire.Observation {
		return reply(conn, exchange, same, frame.Event{Rows: 1})
	}
	empty := func(exchange uint64) wire.Observation { return reply(1, exchange, 0, frame.Event{Idle: true}) }
	took := func(exchange, same uint64) wire.Observation {
		return reply(1, exchange, same, frame.Event{Rows: 1, ChangedRows: true})
	}
	publish := wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Broker},
		ConnID: 9, ExchangeID: 1, Kind: properties.WireOneWay, Label: "publish"}
	mark := reply(2, 1, 0, frame.Event{Rows: 1, ChangedRows: true})
	for _, c := range []struct {
		name  string
		what  []wire.Observation
		again []int // the indexes of the replies that are work
	}{
		{"polls that return nothing", []wire.Observation{empty(1), empty(2)}, nil},
		{"polls that return the same", []wire.Observation{read(1, 1, 0), read(1, 2, 1), read(1, 3, 2)}, nil},
		{"published again and again", []wire.Observation{read(1, 1, 0), publish, read(1, 2, 1), publish, read(1, 3, 2)}, []int{2, 4}},
		{"two reads a round, published again", []wire.Observation{read(1, 1, 0), read(1, 2, 0), publish, read(1, 3, 1), read(1, 4, 2)}, []int{3, 4}},
		{"published, and left alone after", []wire.Observation{read(1, 1, 0), publish, read(1, 2, 1), read(1, 3, 2)}, []int{2}},
		{"marked on another connection", []wire.Observation{read(1, 1, 0), mark, read(1, 2, 1), read(1, 3, 2), mark}, []int{2}},
		{"empty behind a publish", []wire.Observation{publish, empty(1)}, nil},
		{"a function that takes nothing", []wire.Observation{took(1, 0), took(2, 1), took(3, 2)}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := New(&manifest.EventReader{}, nil, time.Now)
			var again []int
			for i, o := range c.what {
				if r.Observe(o); r.History()[i].Wire.Again {
					again = append(again, i)
				}
			}
			if !slices.Equal(again, c.again) {
				t.Errorf("the replies %v are work, want %v", again, c.again)
			}
		})
	}
}
