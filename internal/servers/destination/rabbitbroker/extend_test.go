package rabbitbroker

import (
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func testExtend(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{Topics: []string{"placed"}, Queues: []string{"billing"}})
	ch := client(t, s)
	publish(t, ch, "placed", "order", "a")
	if _, err := s.Extend(t.Context(), broker.Layout{Topics: []string{"placed", "paid"}, Queues: []string{"billing"}}); err != nil {
		t.Fatal(err)
	}
	publish(t, ch, "paid", "order", "b")
	if queue, err := ch.QueueDeclarePassive("billing", true, false, false, false, nil); err != nil || queue.Messages != 2 {
		t.Errorf("the queue has %d messages, want one from each exchange: %v", queue.Messages, err)
	}
	if err := ch.ExchangeDeclare("shipped", amqp.ExchangeFanout, true, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Extend(t.Context(), broker.Layout{Topics: []string{"shipped"}}); err == nil {
		t.Error("the client's own exchange passes for one of another type")
	}
}
