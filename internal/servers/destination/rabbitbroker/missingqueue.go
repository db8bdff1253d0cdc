package rabbitbroker

import (
	"slices"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// RabbitMQ 3 traces a message for the default exchange as routed to the queue that its key names, even if there is no such queue.
// A queue may come and go at any time, so the message counts as discarded only if the queue is missing both before the publish and
// after its trace. Without a clear answer the queue counts as present.

// lookUpQueueBeforePublish leaves out the messages that the built-in consumer gets, because RabbitMQ discards none of them.
// On the wire, a message for the default exchange has its queue as its topic, and no key.
func (s *Stream) lookUpQueueBeforePublish(m broker.Message) {
	hasQueue := slices.Contains(s.queues, m.Topic) || s.routes.layout.BuiltinConsumerReads(m.Topic)
	if m.Key != "" || hasQueue || !strings.HasPrefix(s.broker.Version(), "3.") {
		return
	}
	err := s.observer.withQueryChannel(func(ch *amqp.Channel) error { return findQueue(ch, m.Topic) })
	s.observer.ledger.withOwnCopies(func(c *ownCopies) { c.isQueueMissing[m.Topic] = isNotFound(err) })
}

// dropMissingQueue corrects the trace of a discarded message. It is given the connection, because the observer's lock may be held by
// someone who waits for this trace.
func (o *observer) dropMissingQueue(conn *amqp.Connection, trace amqp.Delivery) {
	queues, _ := trace.Headers[routedQueuesHeader].([]any)
	if trace.RoutingKey != publishTracePrefix || len(queues) != 1 {
		return
	}
	name, _ := queues[0].(string)
	wasMissing := false
	if o.ledger.withOwnCopies(func(c *ownCopies) { wasMissing = c.isQueueMissing[name] }); !wasMissing {
		return
	}
	ch, err := conn.Channel()
	if err != nil {
		return
	}
	if isNotFound(findQueue(ch, name)) {
		delete(trace.Headers, routedQueuesHeader)
	}
	_ = ch.Close() // after a refusal the server has closed it already
}

func findQueue(ch *amqp.Channel, name string) error {
	_, err := ch.QueueDeclarePassive(name, false, false, false, false, nil)
	return err
}
