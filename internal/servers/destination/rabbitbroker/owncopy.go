package rabbitbroker

import (
	"slices"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// ownCopies recognizes the messages for which RabbitMQ had a queue only because the harness reads along. The ledger's lock
// guards it.
type ownCopies struct {
	queue string // that of the built-in consumer, or ""
	// unjudgedExchanges may have routes in production that a trial cannot show. If the harness has to create an exchange, its
	// bindings are made outside the service too. An exchange with arguments may have an alternate exchange, which gets no
	// message that the harness's own binding takes.
	unjudgedExchanges []string
	// isQueueMissing is needed for the default exchange, whose traces in RabbitMQ 3 also list queues that do not exist.
	isQueueMissing map[string]bool
}

func (c *ownCopies) isOnlyCopy(exchange string, queues []any) bool {
	hasOtherQueue := slices.ContainsFunc(queues, func(queue any) bool {
		name, _ := queue.(string)
		return name != c.queue && (exchange != "" || !c.isQueueMissing[name])
	})
	return !hasOtherQueue && slices.Contains(queues, any(c.queue)) && !slices.Contains(c.unjudgedExchanges, exchange)
}

func (c *ownCopies) noteDeclaration(d frame.Destination) {
	if d.Kind == frame.Queue {
		c.isQueueMissing[d.Name] = false
	} else if d.HasArguments && !slices.Contains(c.unjudgedExchanges, d.Name) {
		c.unjudgedExchanges = append(c.unjudgedExchanges, d.Name)
	}
}

func (l *ledger) withOwnCopies(do func(*ownCopies)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	do(&l.ownCopies)
}

func (l *ledger) watchOwnCopies(queue string, createdExchanges []string) {
	l.withOwnCopies(func(c *ownCopies) { *c = ownCopies{queue, slices.Clone(createdExchanges), map[string]bool{}} })
}

// lookUpQueue asks the server once whether a topic is the name of a queue, which may have been declared past the proxies.
// Without a clear answer the queue counts as present.
func (s *Stream) lookUpQueue(topic string) {
	if topic == brokers.DefaultExchange || !s.routes.layout.BuiltinConsumerReads(topic) {
		return
	}
	l, isKnown := &s.observer.ledger, false
	if l.withOwnCopies(func(c *ownCopies) { _, isKnown = c.isQueueMissing[topic] }); isKnown {
		return
	}
	err := s.observer.withChannel(func(ch *amqp.Channel) error { return findQueue(ch, topic) })
	l.withOwnCopies(func(c *ownCopies) { c.isQueueMissing[topic] = isNotFound(err) })
}
