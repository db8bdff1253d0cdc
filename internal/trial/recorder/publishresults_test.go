package recorder

import (
	"fmt"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// watchedStream notes the results that are reported to it.
type watchedStream struct {
	broker.Stream
	heard []string
}

func (e *watchedStream) ObservePublish(m broker.Message, _ bool) func(bool) {
	return func(taken bool) { e.heard = append(e.heard, fmt.Sprintf("%s: %v", m.Data, taken)) }
}

// onBrokerLink returns an observation on a connection to the broker.
func onBrokerLink(conn int, what, label string, exchange uint64, e frame.Event) wire.Observation {
	e.Label = label
	return wire.Observation{ConnID: conn, Kind: what, Label: label, ExchangeID: exchange, Event: e}
}

func TestPublishResults(t *testing.T) {
	publish := func(conn int, what string, n uint64, in, data string) wire.Observation {
		return onBrokerLink(conn, what, "publish", n, frame.Event{BrokerTransactionID: in, Message: &frame.Message{Data: []byte(data)}})
	}
	end := func(conn int, what, label string, n uint64, in, failure string) wire.Observation {
		return onBrokerLink(conn, what, label, n, frame.Event{BrokerTransactionID: in, Error: failure})
	}
	refused := func(n uint64, data, with string) wire.Observation {
		o := publish(1, wire.Request, n, "", data)
		o.Event.RefusedWith = with
		return o
	}
	over := func(conn int) wire.Observation { return onBrokerLink(conn, wire.Close, "", 0, frame.Event{}) }
	for _, c := range []struct {
		name string
		seen []wire.Observation
		want []string
	}{
		{"confirmed, refused, and returned", []wire.Observation{
			publish(1, wire.Request, 1, "", "a"), publish(1, wire.Request, 2, "", "b"), publish(1, wire.Request, 3, "", "c"),
			end(1, wire.Reply, "publish", 2, "", "nack"), end(1, wire.Answered, "publish", 1, "", ""), end(1, wire.Reply, "publish", 1, "", ""),
			end(1, wire.Reply, "publish", 3, "", "unroutable (312: NO_ROUTE)"), over(1),
		}, []string{"b: false", "a: true", "c: true"}},
		{"refused by the harness", []wire.Observation{refused(1, "a", "channel-closed"), refused(2, "b", "blocked"), over(1)}, []string{"b: true"}},
		{"without confirms", []wire.Observation{publish(1, wire.OneWay, 1, "", "a")}, []string{"a: true"}},
		{"never answered", []wire.Observation{publish(1, wire.Request, 1, "", "a"), over(2), publish(2, wire.Held, 1, "", "b"), over(1)}, []string{"a: true"}},
		{"committed", []wire.Observation{
			publish(1, wire.OneWay, 1, "1", "a"), publish(2, wire.OneWay, 1, "1", "b"), end(1, wire.Request, "tx.commit", 2, "1", ""), end(1, wire.Reply, "tx.commit", 2, "1", ""), over(2),
		}, []string{"a: true"}},
		{"rolled back", []wire.Observation{publish(1, wire.OneWay, 1, "1", "a"), end(1, wire.Request, "tx.rollback", 2, "1", ""), end(1, wire.Reply, "tx.rollback", 2, "1", ""), over(1)}, nil},
		{"a commit that fails", []wire.Observation{publish(1, wire.OneWay, 1, "1", "a"), end(1, wire.Request, "tx.commit", 2, "1", ""), end(1, wire.Reply, "tx.commit", 2, "1", "504: CHANNEL_ERROR"), over(1)}, nil},
		{"a commit that never came", []wire.Observation{publish(1, wire.OneWay, 1, "1", "a"), end(1, wire.Held, "tx.commit", 2, "1", ""), end(1, wire.Dropped, "tx.commit", 2, "1", ""), over(1)}, nil},
		{"a commit without an answer", []wire.Observation{publish(1, wire.OneWay, 1, "1", "a"), end(1, wire.Request, "tx.commit", 2, "1", ""), over(1)}, []string{"a: true"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := &watchedStream{}
			f := newPublishResults(e)
			for _, o := range c.seen {
				f.observe(o)
			}
			if !slices.Equal(e.heard, c.want) {
				t.Errorf("the stream was told %q, want %q", e.heard, c.want)
			}
		})
	}
	unwatched := newPublishResults(struct{ broker.Stream }{}) // its broker has a log
	unwatched.observe(publish(1, wire.Request, 1, "", "a"))
}
