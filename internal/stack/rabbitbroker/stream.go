package rabbitbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// defaultExchange is what a trial publishes to when its target names nothing.
const defaultExchange = "events"

// Stream is the virtual host of one trial, with its exchanges and queues.
type Stream struct {
	*vhost
	topics []string
	kind   string // of the exchanges
	queues []string
	quorum map[string]int
}

// Stream gives a virtual host with nothing in it but the layout: each topic is a
// durable exchange of the type topic, the first of them [defaultExchange] when
// there is none, and each queue is durable, classic or quorum, and bound to all of them with
// the key #. An exchange whose name begins with amq. is there already. The caller
// drops it.
func (r *RabbitMQ) Stream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	v, err := r.vhost(ctx)
	if err != nil {
		return nil, err
	}
	s := &Stream{vhost: v, topics: slices.Clone(l.Topics), kind: cmp.Or(l.ExchangeType, amqp.ExchangeTopic), queues: slices.Clone(l.Queues), quorum: l.Quorum}
	if len(s.topics) == 0 {
		s.topics = []string{defaultExchange}
	}
	if err := errors.Join(s.limit(ctx), s.lay()); err != nil {
		return nil, errors.Join(fmt.Errorf("lay out the virtual host %s: %w", v.name, err), v.drop(context.WithoutCancel(ctx)))
	}
	v.used.Store(true)
	r.prepare()
	return s, nil
}

// lay makes the exchanges and the queues.
func (s *Stream) lay() error {
	return s.observer.withChannel(func(ch *amqp.Channel) error {
		for _, name := range s.topics {
			if strings.HasPrefix(name, "amq.") {
				continue
			}
			if err := ch.ExchangeDeclare(name, s.kind, true, false, false, false, nil); err != nil {
				return fmt.Errorf("make the exchange %s: %w", name, err)
			}
		}
		for _, queue := range s.queues {
			if _, err := ch.QueueDeclare(queue, true, false, false, false, s.arguments(queue)); err != nil {
				return fmt.Errorf("make the queue %s: %w", queue, err)
			}
			for _, name := range s.topics {
				if err := ch.QueueBind(queue, "#", name, false, nil); err != nil {
					return fmt.Errorf("bind the queue %s to the exchange %s: %w", queue, name, err)
				}
			}
		}
		return nil
	})
}

// arguments are those with which a queue is declared, and that whoever declares it again has to give.
func (s *Stream) arguments(queue string) amqp.Table {
	limit, quorum := s.quorum[queue]
	switch {
	case !quorum:
		return nil
	case limit == 0:
		return amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeQuorum}
	}
	return amqp.Table{amqp.QueueTypeArg: amqp.QueueTypeQuorum, "x-delivery-limit": limit}
}

// usualLimit is the delivery limit of RabbitMQ 4. Before it there was none.
const usualLimit = 20

// limit gives that limit to the quorum queues of the layout that have no other, by a policy: it is
// none of the arguments that others have to know.
func (s *Stream) limit(ctx context.Context) error {
	var names []string
	for name, limit := range s.quorum {
		if limit == 0 {
			names = append(names, regexp.QuoteMeta(name))
		}
	}
	if len(names) == 0 {
		return nil
	}
	usual := policy{Pattern: "^(" + strings.Join(names, "|") + ")$", ApplyTo: "queues", Definition: map[string]any{"delivery-limit": usualLimit}}
	return s.r.api.setPolicy(ctx, s.name, server.Application, usual)
}

// Name is the virtual host's.
func (s *Stream) Name() string { return s.name }

// Topics are its exchanges.
func (s *Stream) Topics() []string { return s.topics }

// Topic is the exchange to publish to.
func (s *Stream) Topic() string { return s.topics[0] }

// Address is the virtual host's URL through the given host:port; empty is the
// server's own.
func (s *Stream) Address(addr string) broker.Address {
	return broker.AddressOf(s.r.addressOf(s.name, addr))
}

// Hasten does nothing: RabbitMQ delivers again when the connection ends that did
// not acknowledge, and no sooner.
func (s *Stream) Hasten(context.Context, time.Duration) error { return nil }

// Drop deletes the virtual host. Calling it again does nothing.
func (s *Stream) Drop(ctx context.Context) error { return s.drop(ctx) }

// Log returns what was published to the virtual host from a position on; 0 and 1
// are its beginning. Positions are the order in which the firehose told of the
// messages, from 1, whatever exchange they went to.
//
// It is complete: a channel of the server hands the copy to the observer's queue
// before it hands the message to any other queue, and so before it can confirm it
// (rabbit_channel.erl, handle_method of basic.publish). What was confirmed before
// the call is thus ahead of the marker that Log sends to the same queue and waits
// for. That needs both channels on one node: on a cluster given by URL the marker
// may overtake a copy that another node is sending.
//
// The firehose tells what was published, and not what became of it: the log has what was
// committed and not refused, as far as [Stream.Sent] is told of its clients, or a queue
// delivered it. What clients sent of whom it knows nothing is in the log when it is published.
// A message without a queue to go to is acknowledged: those are in Unroutable.
//
// The firehose writes nothing down. Whenever our connection to it ends, as when
// the server is killed, there is one position in Gone for all that may have been
// published until we were there again. The headers lose what the firehose does:
// a timestamp is cut to 32 bits.
func (s *Stream) Log(ctx context.Context, from uint64) (broker.Log, error) {
	if err := s.observer.settle(ctx); err != nil {
		return broker.Log{}, fmt.Errorf("read the log of the virtual host %s: %w", s.name, err)
	}
	return s.observer.ledger.from(from), nil
}

// Expel does nothing: a consumer has no place that somebody else could want.
func (s *Stream) Expel(context.Context, []broker.Member) error { return nil }
