package rabbitbroker

import (
	"slices"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// A message that waits in a queue that nobody reads is pending for a consumer if and only if RabbitMQ
// will bring it there.
func testReturns(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"kitchen"}})
	ch := client(t, s)
	const minute = 60_000
	to := func(exchange, key string) amqp.Table {
		return amqp.Table{"x-message-ttl": minute, "x-dead-letter-exchange": exchange, "x-dead-letter-routing-key": key}
	}
	if err := r.api.setPolicy(t.Context(), s.Name(), "p", policy{Pattern: "^by policy$", ApplyTo: "queues", Definition: map[string]any{
		"message-ttl": minute, "dead-letter-exchange": "", "dead-letter-routing-key": "kitchen"}}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name       string
		arguments  amqp.Table
		expiration string
		delay      time.Duration // 0 where it never comes
	}{
		{name: "back by name", arguments: to("", "kitchen"), delay: time.Minute},
		{name: "back by an exchange", arguments: to("events", "order.retry"), delay: time.Minute},
		{name: "back with its own key", arguments: amqp.Table{"x-message-ttl": minute, "x-dead-letter-exchange": "events"}, delay: time.Minute},
		{name: "back in two steps", arguments: to("", "back by name"), delay: 2 * time.Minute},
		{name: "by policy", delay: time.Minute},
		{name: "by expiration", arguments: amqp.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "kitchen"}, expiration: "30000", delay: time.Minute / 2},
		{name: "dead letters"},
		{name: "never expires", arguments: amqp.Table{"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "kitchen"}},
		{name: "expires to nowhere", arguments: amqp.Table{"x-message-ttl": minute}},
		{name: "to itself", arguments: amqp.Table{"x-message-ttl": minute, "x-dead-letter-exchange": ""}},
		{name: "to dead letters", arguments: to("", "dead letters")},
		{name: "to an exchange without it", arguments: to("amq.direct", "kitchen")},
	} {
		if _, err := ch.QueueDeclare(c.name, true, false, false, false, c.arguments); err != nil {
			t.Fatal(err)
		}
		if err := ch.PublishWithContext(t.Context(), "", c.name, false, false, amqp.Publishing{Expiration: c.expiration}); err != nil {
			t.Fatal(err)
		}
		publish(t, ch, "", c.name, "another")
		want := broker.Consumer{Name: "kitchen", Durable: true, MaxRetryDelay: c.delay}
		if c.delay > 0 {
			want.Pending = 2
		}
		got := consumersOf(t, s)
		if len(got) != 1 || got[0].Name != want.Name || got[0].Pending != want.Pending || got[0].MaxRetryDelay != want.MaxRetryDelay {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
		if _, err := ch.QueuePurge(c.name, false); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTopics(t *testing.T) {
	for pattern, keys := range map[string]map[string]bool{
		"#":       {"": true, "a": true, "a.b.c": true},
		"a.*":     {"a.b": true, "a": false, "a.b.c": false, "b.a": false},
		"a.#":     {"a": true, "a.b.c": true, "b": false},
		"#.c":     {"c": true, "a.b.c": true, "c.a": false},
		"*.#.c.*": {"a.c.d": true, "a.b.c.d": true, "c.d": false},
		"a":       {"a": true, "": false},
	} {
		for key, want := range keys {
			if bindingMatches(amqp.ExchangeTopic, pattern, key) != want {
				t.Errorf("%q gets %q: %v", pattern, key, !want)
			}
		}
	}
}

// deliveries counts how often a queue delivers a message that is handed back each time, up to most.
func deliveries(t *testing.T, s *Stream, queue string, most int) (times int) {
	t.Helper()
	ch := client(t, s)
	if err := ch.Qos(1, 0, false); err != nil {
		t.Fatal(err)
	}
	publish(t, ch, "", queue, "again")
	publish(t, ch, "", queue, "end")
	messages := consume(t, ch, queue)
	for times < most {
		m := next(t, messages)
		if string(m.Body) == "end" {
			return times
		}
		times++
		if err := m.Reject(true); err != nil {
			t.Fatal(err)
		}
	}
	return times
}

func testQuorum(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"classic", "usual", "few"}, DeliveryLimitByQuorumQueue: map[string]int{"usual": 0, "few": 2}})
	queues, err := r.api.listQueues(t.Context(), s.Name())
	if err != nil {
		t.Fatal(err)
	}
	for _, q := range queues {
		if quorum := slices.Contains([]string{"usual", "few"}, q.Name); quorum != (q.Type == amqp.QueueTypeQuorum) {
			t.Errorf("%s is a %s queue", q.Name, q.Type)
		}
	}
	// Who declares it as in production is not refused.
	if _, err := client(t, s).QueueDeclare("usual", true, false, false, false, amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeQuorum}); err != nil {
		t.Error(err)
	}
	const more = defaultDeliveryLimit + 10
	for queue, want := range map[string]int{"classic": more, "usual": defaultDeliveryLimit + 1, "few": 3} {
		if got := deliveries(t, s, queue, more); got != want {
			t.Errorf("%s delivers %d times, want %d", queue, got, want)
		}
	}
	if !strings.HasPrefix(r.Version(), "3.") {
		return // the server has its own default limit
	}
	// After a nack, the limit that the harness added is gone, and the queue's own limit stays.
	s = freshStream(t, r, broker.Layout{Queues: []string{"usual", "few"}, DeliveryLimitByQuorumQueue: map[string]int{"usual": 0, "few": 2}})
	s.ObserveNack()
	for queue, want := range map[string]int{"usual": more, "few": 3} {
		if got := deliveries(t, s, queue, more); got != want {
			t.Errorf("after a nack, %s delivers %d times, want %d", queue, got, want)
		}
	}
}

// A stream has readers and does not report its offsets for them.
func testStreams(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{})
	ch := client(t, s)
	if _, err := ch.QueueDeclare("stream", true, false, false, false, amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeStream}); err != nil {
		t.Fatal(err)
	}
	publish(t, ch, "", "stream", "m")
	if got := consumersOf(t, s); len(got) != 0 {
		t.Errorf("with nobody reading: %+v", got)
	}
	if err := ch.Qos(10, 0, false); err != nil {
		t.Fatal(err)
	}
	messages, err := ch.Consume("stream", "", false, false, false, false, amqp.Table{"x-stream-offset": "first"})
	if err != nil {
		t.Fatal(err)
	}
	if err := next(t, messages).Ack(false); err != nil {
		t.Fatal(err)
	}
	// A stream keeps the message that was read, and the server counts it from a moment of its own choice.
	if got := consumersOf(t, s); len(got) != 1 || got[0].Name != "stream" || got[0].Pending > 1 {
		t.Errorf("after a delivery: %+v", got)
	} else if got[0].AckPending != 1 {
		t.Errorf("after a delivery: %+v", got)
	}
	for begin := time.Now(); consumersOf(t, s)[0].AckPending != 0; {
		if time.Since(begin) > 30*time.Second {
			t.Fatal("what was delivered long ago still counts as unacknowledged")
		}
	}
}

// A look finds the rejected message with its first route, leaves it in its queue, and does not count as a reader.
func testDeadLetters(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{})
	ch := client(t, s)
	for name, arguments := range map[string]amqp.Table{"aside": nil, "work": {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "aside"}} {
		if _, err := ch.QueueDeclare(name, true, false, false, false, arguments); err != nil {
			t.Fatal(err)
		}
	}
	publish(t, ch, "", "work", "rejected")
	publish(t, ch, "", "work", "kept")
	err := next(t, consume(t, ch, "work")).Reject(false)
	var letters []broker.DeadLetter
	for deadline := time.Now().Add(time.Minute); err == nil && len(letters) == 0 && time.Now().Before(deadline); {
		letters, err = s.DeadLetters(t.Context(), func(string) bool { return true })
	}
	if err != nil || len(letters) != 1 {
		t.Fatalf("got %+v, %v, want one dead letter", letters, err)
	}
	if l := letters[0]; l.Queue != "aside" || !l.WasMoved || l.Message.Key != "work" {
		t.Errorf("got %+v", l)
	}
	if slices.ContainsFunc(consumersOf(t, s), func(c broker.Consumer) bool { return c.Name == "aside" }) {
		t.Error("the look has made the queue a consumer")
	}
	if body := string(next(t, consume(t, ch, "aside")).Body); body != "rejected" {
		t.Errorf("the queue holds %q", body)
	}
}
