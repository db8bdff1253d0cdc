package rabbitbroker

import (
	"errors"
	"slices"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// send publishes as a client does whose connection is watched. What it returns tells the stream what
// that showed.
func send(t *testing.T, s *Stream, ch *amqp.Channel, exchange, key, data string, inTransaction bool) (resolve func(bool)) {
	t.Helper()
	m := broker.Message{Topic: exchange, Key: key, Data: []byte(data)}
	if exchange == "" {
		m.Topic = key
	}
	resolve = s.ObservePublish(m, inTransaction)
	if err := ch.PublishWithContext(t.Context(), exchange, key, false, false, amqp.Publishing{Body: m.Data}); err != nil {
		t.Fatal(err)
	}
	return resolve
}

func wantLog(t *testing.T, s *Stream, open bool, want ...string) {
	t.Helper()
	if log := logOf(t, s, 0); !slices.Equal(dataOf(log.Messages), want) || log.IsIncomplete != open || len(log.MissingSequences) > 0 {
		t.Errorf("the log holds %q, open: %v, gone: %v; want %q, open: %v", dataOf(log.Messages), log.IsIncomplete, log.MissingSequences, want, open)
	}
}

// What is published in a transaction is in the log when that commits, and behind what came until then.
func testTransactions(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	ch, other := client(t, s), client(t, s)
	if err := ch.Tx(); err != nil {
		t.Fatal(err)
	}
	send(t, s, ch, "events", "", "rolled back", true)
	if err := ch.TxRollback(); err != nil {
		t.Fatal(err)
	}
	committed := send(t, s, ch, "events", "", "committed", true)
	again := send(t, s, ch, "events", "", "rolled back", true)
	publish(t, other, "events", "", "meanwhile")
	wantLog(t, s, false, "meanwhile")
	if err := ch.TxCommit(); err != nil {
		t.Fatal(err)
	}
	committed(true)
	again(true)
	send(t, s, ch, "events", "", "never committed", true)
	if err := ch.Close(); err != nil {
		t.Fatal(err)
	}
	wantLog(t, s, false, "meanwhile", "committed", "rolled back")
	if list := consumersOf(t, s); len(list) != 1 || list[0].Pending != 3 {
		t.Errorf("the queue holds %+v", list)
	}
}

// What a full queue refuses is not in the log, unless another queue took it.
func testRefusals(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"wide"}})
	ch := client(t, s)
	if _, err := ch.QueueDeclare("narrow", true, false, false, false, amqp.Table{"x-max-length": 1, "x-overflow": "reject-publish"}); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(ch.QueueBind("narrow", "both", "amq.direct", false, nil), ch.QueueBind("wide", "both", "amq.direct", false, nil), ch.Confirm(false)); err != nil {
		t.Fatal(err)
	}
	answers := ch.NotifyPublish(make(chan amqp.Confirmation, 1))
	attempt := func(exchange, key, data string, ack bool) (tell func()) {
		t.Helper()
		resolve := send(t, s, ch, exchange, key, data, false)
		answer := <-answers
		if answer.Ack != ack {
			t.Fatalf("%s: acknowledged: %v", data, answer.Ack)
		}
		return func() { resolve(answer.Ack) }
	}
	attempt("", "narrow", "taken", true)()
	refused := attempt("", "narrow", "refused", false)
	publish(t, client(t, s), "events", "", "behind")
	wantLog(t, s, true, "taken")
	refused()
	wantLog(t, s, false, "taken", "behind")
	attempt("amq.direct", "both", "half refused", false)()
	wantLog(t, s, false, "taken", "behind")
	reader := client(t, s)
	messages := consume(t, reader, "wide")
	for range 2 {
		next(t, messages)
	}
	// A channel traces a delivery after it has sent it. It answers a later call only when it has done both.
	if _, err := reader.QueueDeclarePassive("wide", true, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	wantLog(t, s, false, "taken", "behind", "half refused")
}
