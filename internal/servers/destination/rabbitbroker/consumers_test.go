package rabbitbroker

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func consumersOf(t *testing.T, s *Stream) []broker.Consumer {
	t.Helper()
	list, err := s.Consumers(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(list, func(a, b broker.Consumer) int { return strings.Compare(a.Name, b.Name) })
	return list
}

func consume(t *testing.T, ch *amqp.Channel, queue string) <-chan amqp.Delivery {
	t.Helper()
	messages, err := ch.Consume(queue, "", false, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	return messages
}

func next(t *testing.T, messages <-chan amqp.Delivery) amqp.Delivery {
	t.Helper()
	select {
	case m := <-messages:
		return m
	case <-time.After(30 * time.Second):
		t.Fatal("no message comes")
		return amqp.Delivery{}
	}
}

func testConsumers(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"billing", "kitchen"}})
	publisher, kitchen := client(t, s), client(t, s)
	if err := kitchen.Qos(2, 0, false); err != nil {
		t.Fatal(err)
	}
	for _, data := range []string{"a", "b", "c", "d"} {
		publish(t, publisher, "events", "", data)
	}
	messages := consume(t, kitchen, "kitchen")
	if err := next(t, messages).Ack(false); err != nil {
		t.Fatal(err)
	}
	next(t, messages)
	next(t, messages)
	billing := broker.Consumer{Name: "billing", Pending: 4, Durable: true, IsUntimed: true}
	want := []broker.Consumer{billing, {Name: "kitchen", Pending: 1, AckPending: 2, Durable: true, HasReader: true, IsUntimed: true}}
	if got := consumersOf(t, s); !reflect.DeepEqual(got, want) || broker.LongestAckWait(got) != 0 {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if err := s.ForceRedelivery(t.Context(), time.Millisecond); err != nil {
		t.Error(err)
	}
	// What is not acknowledged comes again when the channel ends.
	if err := kitchen.Close(); err != nil {
		t.Fatal(err)
	}
	want[1] = broker.Consumer{Name: "kitchen", Pending: 3, Durable: true, IsUntimed: true}
	if got := consumersOf(t, s); !reflect.DeepEqual(got, want) {
		t.Errorf("without a consumer: got %+v, want %+v", got, want)
	}
}

// The numbers are those of the moment, a hundred times: with the statistics of the
// management API this fails at once.
func testLive(t *testing.T, r *RabbitMQ, rounds int) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	publisher, consumer := client(t, s), client(t, s)
	messages := consume(t, consumer, "q")
	for i := range rounds {
		publish(t, publisher, "events", "", "m")
		m := next(t, messages)
		if got := consumersOf(t, s); got[0].Pending != 0 || got[0].AckPending != 1 {
			t.Fatalf("delivered the %dth time: %+v", i, got)
		}
		if err := m.Ack(false); err != nil {
			t.Fatal(err)
		}
		// An acknowledgement has no answer. A get on its channel comes after it, and is answered by the queue itself.
		if _, _, err := consumer.Get("q", true); err != nil {
			t.Fatal(err)
		}
		if got := consumersOf(t, s); got[0].Pending != 0 || got[0].AckPending != 0 {
			t.Fatalf("acknowledged the %dth time: %+v", i, got)
		}
	}
}

// Queues that a target makes count when somebody has read them.
func testReaders(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{})
	publisher, reader := client(t, s), client(t, s)
	for name, arguments := range map[string]amqp.Table{"audit": nil, "got": nil, "quorum": {amqp.QueueTypeArg: amqp.QueueTypeQuorum}, "read": nil} {
		if _, err := publisher.QueueDeclare(name, true, false, false, false, arguments); err != nil {
			t.Fatal(err)
		}
		if err := publisher.QueueBind(name, "#", "events", false, nil); err != nil {
			t.Fatal(err)
		}
	}
	own, err := reader.QueueDeclare("", false, true, true, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	publish(t, publisher, "events", "", "m")
	if got := consumersOf(t, s); len(got) != 1 || got[0].Name != own.Name || !got[0].HasReader || got[0].Durable {
		t.Errorf("with nobody reading: %+v", got)
	}
	if _, ok, err := reader.Get("got", true); err != nil || !ok {
		t.Fatal(ok, err)
	}
	next(t, consume(t, reader, "read"))
	next(t, consume(t, reader, "quorum"))
	got := slices.DeleteFunc(consumersOf(t, s), func(c broker.Consumer) bool { return c.Name == own.Name })
	want := []broker.Consumer{
		{Name: "got", Durable: true, IsUntimed: true},
		{Name: "quorum", AckPending: 1, Durable: true, HasReader: true},
		{Name: "read", AckPending: 1, Durable: true, HasReader: true, IsUntimed: true},
	}
	// The quorum queue may still tell that its message waits.
	for i := range got {
		if got[i].Name == "quorum" {
			got[i].Pending = 0
		}
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	// A reader who is gone leaves what was not acknowledged.
	if err := reader.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range consumersOf(t, s) {
		if c.Name == "read" && (c.Pending != 1 || c.HasReader) {
			t.Errorf("after its reader: %+v", c)
		}
	}
}
