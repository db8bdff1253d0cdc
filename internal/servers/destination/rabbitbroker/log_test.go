package rabbitbroker

import (
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func testLog(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Topics: []string{"orders", "amq.topic"}, Queues: []string{"kitchen", "billing"}})
	if s.Topic() != "orders" || !slices.Equal(s.Topics(), []string{"orders", "amq.topic"}) {
		t.Errorf("publish to %s of %v", s.Topic(), s.Topics())
	}
	if log := logOf(t, s, 0); log.LastSequence != 0 || len(log.Messages) > 0 {
		t.Fatalf("an empty virtual host holds %+v", log)
	}
	ch := client(t, s)
	publish(t, ch, "orders", "order.placed", "a")
	publish(t, ch, "amq.topic", "k", "b")
	publish(t, ch, "", "kitchen", "c")
	publish(t, ch, "amq.fanout", "nowhere", "d")
	publish(t, ch, "orders", "", "e")
	log := logOf(t, s, 1)
	type entry struct {
		seq              uint64
		topic, key, data string
	}
	short := func(messages []broker.Message) (all []entry) {
		for _, m := range messages {
			all = append(all, entry{m.Sequence, m.Topic, m.Key, string(m.Data)})
		}
		return all
	}
	want := []entry{{1, "orders", "order.placed", "a"}, {2, "amq.topic", "k", "b"}, {3, "kitchen", "kitchen", "c"}, {5, "orders", "", "e"}}
	if got := short(log.Messages); !slices.Equal(got, want) || log.LastSequence != 5 || len(log.MissingSequences) > 0 {
		t.Errorf("the log holds %v up to %d, gone %v", got, log.LastSequence, log.MissingSequences)
	}
	if got := short(log.Unroutable); !slices.Equal(got, []entry{{4, "amq.fanout", "nowhere", "d"}}) {
		t.Errorf("unroutable are %v", got)
	}
	if log := logOf(t, s, 4); !slices.Equal(dataOf(log.Messages), []string{"e"}) || !slices.Equal(dataOf(log.Unroutable), []string{"d"}) {
		t.Errorf("from 4 on: %+v", log)
	}
	// Whatever is confirmed is there, however many publish.
	const publishers, each = 4, 50
	var all sync.WaitGroup
	for p := range publishers {
		ch := client(t, s)
		if err := ch.Confirm(false); err != nil {
			t.Fatal(err)
		}
		all.Go(func() {
			for i := range each {
				data := fmt.Sprint(p, "/", i)
				if err := confirmed(t, ch, "orders", "", amqp.Publishing{Body: []byte(data)}); err != nil {
					t.Error(err)
					return
				}
				log, err := s.Log(t.Context(), 6)
				if err != nil || !slices.Contains(dataOf(log.Messages), data) {
					t.Errorf("%s is confirmed and not in the log: %v", data, err)
					return
				}
			}
		})
	}
	all.Wait()
	if log := logOf(t, s, 6); len(log.Messages) != publishers*each {
		t.Errorf("%d messages", len(log.Messages))
	}
}

// recorder keeps what a client writes, for the codec of the wire.
type recorder struct {
	net.Conn
	mu      sync.Mutex
	written []byte
}

func (r *recorder) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.written = append(r.written, p...)
	return r.Conn.Write(p)
}

// publishes are the messages that the codec reads of what was written.
func (r *recorder) publishes(t *testing.T) (all []frame.Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := amqpwire.New()
	for rest := r.written; len(rest) > 0; {
		n, err := c.Split(frame.FromClient, rest)
		if err != nil || n == 0 || n > len(rest) {
			t.Fatalf("a frame of %d bytes, %v", n, err)
		}
		events, err := c.Read(frame.FromClient, rest[:n])
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range events {
			if e.Message != nil {
				all = append(all, *e.Message)
			}
		}
		rest = rest[n:]
	}
	return all
}

// The rules of an event are read on the wire and in the log: both must say the same.
func testHeaders(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	var wire *recorder
	conn, err := amqp.DialConfig(s.Address("").URL, amqp.Config{Dial: func(network, addr string) (net.Conn, error) {
		conn, err := net.Dial(network, addr)
		wire = &recorder{Conn: conn}
		return wire, err
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	ch := channel(t, conn)
	if err := ch.Confirm(false); err != nil {
		t.Fatal(err)
	}
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for _, m := range []amqp.Publishing{
		{},
		{Headers: amqp.Table{}},
		{
			ContentType: "application/json", ContentEncoding: "gzip", DeliveryMode: amqp.Persistent, Priority: 3, CorrelationId: "c-1",
			ReplyTo: "r", Expiration: "60000", MessageId: "m-1", Timestamp: at, Type: "OrderPlaced", UserId: "outboxtest", AppId: "app",
		},
		{MessageId: "of the message", Type: "property", Headers: amqp.Table{"message-id": "of the headers", "type": ""}},
		{Headers: amqp.Table{
			"text": "t", "bytes": []byte("b"), "true": true, "none": nil, "time": at,
			"int8": int8(-8), "byte": byte(200), "int16": int16(-16), "int32": int32(-32), "int64": int64(-1 << 40),
			"float32": float32(0.1), "float64": 1e100,
			"decimal": amqp.Decimal{Scale: 2, Value: -5}, "whole": amqp.Decimal{Value: 7}, "long": amqp.Decimal{Scale: 1, Value: 12345},
			"table": amqp.Table{"a": "x", "b": amqp.Table{"c": int32(1)}}, "list": []any{"y", int32(2), amqp.Table{"d": "z"}},
		}},
	} {
		if err := confirmed(t, ch, "events", "k", m); err != nil {
			t.Fatal(err)
		}
	}
	got, want := logOf(t, s, 0).Messages, wire.publishes(t)
	if len(got) != 5 || len(want) != 5 {
		t.Fatalf("%d messages in the log, %d on the wire", len(got), len(want))
	}
	for i := range got {
		if !reflect.DeepEqual(got[i].Header, want[i].Header) {
			t.Errorf("message %d has in the log\n%v\nand on the wire\n%v", i, got[i].Header, want[i].Header)
		}
	}
	if names := slices.Sorted(maps.Keys(got[2].Header)); len(names) != 12 {
		t.Errorf("the properties are %v", names)
	}
}

// A ledger that has stopped says so, and goes on.
func testUntraced(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	ch := client(t, s)
	publish(t, ch, "events", "", "before")
	if err := r.api.do(t.Context(), "PUT", "vhosts/"+s.Name(), map[string]bool{"tracing": false}, nil); err != nil {
		t.Fatal(err)
	}
	publish(t, ch, "events", "", "unseen")
	if log := logOf(t, s, 0); !slices.Equal(dataOf(log.Messages), []string{"before"}) || !slices.Equal(log.MissingSequences, []uint64{2}) {
		t.Errorf("without tracing: %+v", log)
	}
	publish(t, ch, "events", "", "after")
	if log := logOf(t, s, 3); !slices.Equal(dataOf(log.Messages), []string{"after"}) || len(log.MissingSequences) > 0 {
		t.Errorf("with tracing again: %+v", log)
	}
	<-r.spareVhost.done
	if err := r.api.do(t.Context(), "PUT", "vhosts/"+r.spareVhost.vhost.name, map[string]bool{"tracing": false}, nil); err != nil {
		t.Fatal(err)
	}
	s = freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	publish(t, client(t, s), "events", "", "first")
	if log := logOf(t, s, 0); len(log.Messages) != 1 || len(log.MissingSequences) > 0 {
		t.Errorf("in a spare virtual host that had lost its tracing: %+v", log)
	}
}
