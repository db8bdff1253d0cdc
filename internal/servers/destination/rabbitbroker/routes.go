package rabbitbroker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// bindTimeout limits how long the proxies wait for a connection on which to add a binding.
const bindTimeout = 5 * time.Second

// routes binds the layout's queues to an exchange just before a message goes there. No earlier moment fits every
// target: it may declare the exchange at any time, again after a restart of the broker, and with any type, and a direct
// exchange needs a binding for each routing key.
type routes struct {
	layout broker.Layout

	mu             sync.Mutex
	exchangeByName map[string]*routedExchange
}

// routedExchange is what [routes] knows of one exchange.
type routedExchange struct {
	declaration frame.Destination
	// mayBeUnderWay means that the declaration may still wait at the proxy, together with the publish that follows it.
	mayBeUnderWay bool
	// boundKeys were bound while the observer had the connection boundOn. After a restart, they may be gone.
	boundKeys map[string]bool
	boundOn   *amqp.Connection
}

// ObserveDeclaration implements [broker.DeclarationObserver].
func (s *Stream) ObserveDeclaration(d frame.Destination) {
	s.observer.ledger.withOwnCopies(func(c *ownCopies) { c.noteDeclaration(d) })
	if d.Kind == frame.Exchange {
		s.routes.mu.Lock()
		defer s.routes.mu.Unlock()
		*s.routes.exchange(d.Name) = routedExchange{declaration: d, mayBeUnderWay: true}
	}
}

func (r *routes) exchange(name string) *routedExchange {
	if r.exchangeByName == nil {
		r.exchangeByName = map[string]*routedExchange{}
	}
	if r.exchangeByName[name] == nil {
		r.exchangeByName[name] = &routedExchange{}
	}
	return r.exchangeByName[name]
}

// queuesToBind returns the queues that are to get the messages of an exchange, and whose first binding does not do that.
func (s *Stream) queuesToBind(exchange string) []string {
	isCreatedByHarness := slices.Contains(s.topics.Literals(), exchange)
	switch {
	case isCreatedByHarness && s.exchangeType != amqp.ExchangeDirect && exchange != "amq.direct":
		return nil
	case s.topics.Matches(exchange):
		return s.queues
	case s.routes.layout.BuiltinConsumerReads(exchange):
		return []string{s.routes.layout.BuiltinConsumerQueue}
	}
	return nil
}

// bindQueuesFor binds the queues that are to get a message which a client is about to publish. A message for the
// default exchange names a queue as its topic. There is no such exchange then, and the codec addresses the copy.
func (s *Stream) bindQueuesFor(m broker.Message) {
	queues := s.queuesToBind(m.Topic)
	if len(queues) == 0 {
		return
	}
	s.routes.mu.Lock()
	defer s.routes.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), bindTimeout)
	defer cancel()
	err := s.observer.ensureConnected(ctx)
	if err == nil {
		err = s.bind(s.routes.exchange(m.Topic), m, queues)
	}
	if err != nil {
		// The message may now reach no queue, which must not count against the target.
		s.broker.Options.Log.Debug("a queue could not be bound", "vhost", s.name, "exchange", m.Topic, "err", err)
		s.observer.ledger.recordFailedBinding(m.Topic, queues)
	}
}

func (s *Stream) bind(x *routedExchange, m broker.Message, queues []string) error {
	key := m.Key
	if t := x.declaration.Type; t == amqp.ExchangeTopic || t == amqp.ExchangeFanout || t == amqp.ExchangeHeaders {
		key = "#"
	}
	if conn := s.observer.connection(); x.boundOn != conn || x.boundKeys == nil {
		x.boundOn, x.boundKeys = conn, map[string]bool{}
	}
	if x.boundKeys[key] {
		return nil
	}
	bindAll := func(ch *amqp.Channel) error {
		for _, queue := range queues {
			if err := ch.QueueBind(queue, key, m.Topic, false, nil); err != nil {
				return err
			}
		}
		return nil
	}
	err := s.observer.withChannel(bindAll)
	if d := x.declaration; isNotFound(err) && x.mayBeUnderWay && !d.HasArguments {
		err = s.observer.withChannel(func(ch *amqp.Channel) error {
			return errors.Join(ch.ExchangeDeclare(d.Name, d.Type, d.IsDurable, d.IsAutoDeleted, false, false, nil), bindAll(ch))
		})
	}
	if isNotFound(err) && !x.mayBeUnderWay {
		err = nil // the exchange needs no binding until a client declares it
	}
	x.boundKeys[key], x.mayBeUnderWay = err == nil, false
	return err
}

func isNotFound(err error) bool {
	amqpErr, ok := errors.AsType[*amqp.Error](err)
	return ok && amqpErr.Code == amqp.NotFound
}

// recordFailedBinding notes that a message for an exchange may miss some queues by the harness's fault.
func (l *ledger) recordFailedBinding(exchange string, queues []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unboundQueuesByExchange == nil {
		l.unboundQueuesByExchange = map[string][]string{}
	}
	l.unboundQueuesByExchange[exchange] = queues
}

// missedUnboundQueue reports whether a message was not routed to a queue whose binding had failed. The caller holds
// the lock.
func (l *ledger) missedUnboundQueue(exchange string, routedQueues []any) bool {
	return slices.ContainsFunc(l.unboundQueuesByExchange[exchange], func(queue string) bool { return !slices.Contains(routedQueues, any(queue)) })
}
