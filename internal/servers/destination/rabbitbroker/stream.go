package rabbitbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Stream is the virtual host of one trial, with its exchanges and queues.
type Stream struct {
	*vhost
	topics                     broker.Names
	routes                     routes
	exchangeType               string
	queues                     []string
	deliveryLimitByQuorumQueue map[string]int
	imitatesDeliveryLimit      atomic.Bool
	// deadLettersByQueue holds what the last look into each queue has found.
	deadLettersByQueue map[string][]broker.DeadLetter
}

// NewStream returns a virtual host that contains only the layout's exchanges and queues. Each topic becomes a
// durable exchange, and a layout without topics gets [brokers.DefaultExchange]. Exchanges whose names begin with "amq."
// are not created, because they exist already, and neither are patterns. Each queue is durable and is bound to all
// these exchanges with the key #. [Stream.ObservePublish] adds the bindings that this leaves out.
// The caller must drop the stream.
func (r *RabbitMQ) NewStream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	v, err := r.takeSpareVhost(ctx)
	if err != nil {
		return nil, err
	}
	s, err := v.setUp(ctx, l)
	if err != nil {
		return nil, errors.Join(err, v.drop(context.WithoutCancel(ctx)))
	}
	v.isInUse.Store(true)
	r.prepareSpareVhost()
	return s, nil
}

// Extend implements [broker.Extender]. It fails if a client has declared an exchange or a queue of the layout in another way.
func (s *Stream) Extend(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	next, err := s.setUp(ctx, l)
	if err != nil {
		return nil, err
	}
	return next, nil
}

func (v *vhost) setUp(ctx context.Context, l broker.Layout) (*Stream, error) {
	s := &Stream{vhost: v, topics: slices.Clone(l.Topics), exchangeType: cmp.Or(l.ExchangeType, amqp.ExchangeTopic), queues: slices.Clone(l.Queues), deliveryLimitByQuorumQueue: l.DeliveryLimitByQuorumQueue}
	if len(s.topics) == 0 {
		s.topics = []string{brokers.DefaultExchange}
	}
	s.routes.layout = l
	s.observer.ledger.watchOwnCopies(l.BuiltinConsumerQueue, s.topics.Literals())
	if err := errors.Join(s.applyDeliveryLimit(ctx), s.declareLayout()); err != nil {
		return nil, fmt.Errorf("set up the virtual host %s: %w", v.name, err)
	}
	return s, nil
}

// declareLayout declares the exchanges, queues and bindings.
func (s *Stream) declareLayout() error {
	return s.observer.withChannel(func(ch *amqp.Channel) error {
		for _, name := range s.topics.Literals() {
			if strings.HasPrefix(name, "amq.") {
				continue
			}
			if err := ch.ExchangeDeclare(name, s.exchangeType, true, false, false, false, nil); err != nil {
				return fmt.Errorf("make the exchange %s: %w", name, err)
			}
		}
		for _, queue := range s.queues {
			if _, err := ch.QueueDeclare(queue, true, false, false, false, s.queueArguments(queue)); err != nil {
				return fmt.Errorf("make the queue %s: %w", queue, err)
			}
			for _, name := range s.topics.Literals() {
				if err := ch.QueueBind(queue, "#", name, false, nil); err != nil {
					return fmt.Errorf("bind the queue %s to the exchange %s: %w", queue, name, err)
				}
			}
		}
		return nil
	})
}

// queueArguments returns the arguments with which a queue is declared. A client that declares the queue again must
// give the same arguments.
func (s *Stream) queueArguments(queue string) amqp.Table {
	limit, quorum := s.deliveryLimitByQuorumQueue[queue]
	switch {
	case !quorum:
		return nil
	case limit == 0:
		return amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeQuorum}
	}
	return amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeQuorum, "x-delivery-limit": limit}
}

// Name returns the name of the virtual host.
func (s *Stream) Name() string { return s.name }

// Topics returns the stream's exchanges.
func (s *Stream) Topics() []string { return s.topics }

// Topic returns the exchange to publish to.
func (s *Stream) Topic() string { return s.topics.Topic() }

// Address implements [broker.Stream]. The URL includes the virtual host.
func (s *Stream) Address(addr string) broker.Address {
	return broker.AddressOf(s.broker.vhostURL(s.name, addr))
}

// ForceRedelivery does nothing. RabbitMQ redelivers a message only when the consumer's connection ends.
func (s *Stream) ForceRedelivery(context.Context, time.Duration) error { return nil }

// Drop deletes the virtual host. A second call does nothing.
func (s *Stream) Drop(ctx context.Context) error { return s.drop(ctx) }

// Log returns the messages that were published to the virtual host, starting at the given sequence number. Both 0
// and 1 mean the beginning of the log. The messages of all exchanges are numbered from 1, in the order in which
// their trace messages arrived.
//
// The log has every message that was confirmed before the call. The server puts a trace message into the
// observer's queue before it routes or confirms the original (rabbit_channel.erl, handle_method of basic.publish).
// Log sends a marker message to the same queue and waits for it, so all earlier trace messages have arrived. This
// works only if the publisher and the observer are connected to the same RabbitMQ node. On an external cluster the
// marker may overtake a trace message from another node.
//
// A trace message does not say whether a queue accepted the original. So a message enters the log in one of two
// ways. Either [Stream.ObservePublish] learns that the message was committed and not refused, or a queue delivers
// the message. A message from a client that bypasses the proxies is in the log as soon as it is published.
// RabbitMQ acknowledges a message even if no queue is bound for it. The result lists such messages in Unroutable.
//
// RabbitMQ does not store trace messages. So some may be lost whenever the observer's connection ends, for example
// when the server is killed. The result lists one sequence number in Missing for each such interruption, unless
// [Stream.TakeInventory] has prepared it. A trace message also keeps only 32 bits of a timestamp header.
func (s *Stream) Log(ctx context.Context, from uint64) (broker.Log, error) {
	if err := s.observer.awaitPendingTraces(ctx); err != nil {
		return broker.Log{}, fmt.Errorf("read the log of the virtual host %s: %w", s.name, err)
	}
	return s.observer.ledger.logFrom(from), nil
}

// RemoveMembers does nothing, because RabbitMQ has no consumer groups.
func (s *Stream) RemoveMembers(context.Context, []broker.Member) error { return nil }
