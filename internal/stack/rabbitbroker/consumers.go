package rabbitbroker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

const (
	typeClassic = "classic"
	typeStream  = "stream"
	// quorumTick is how often a quorum queue on a managed server updates its counters. defaultQuorumTick is
	// RabbitMQ's default for that.
	quorumTick        = 100 * time.Millisecond
	defaultQuorumTick = 5 * time.Second
	// maxTicksBehind is the worst-case age of those counters, in ticks.
	maxTicksBehind = 20
)

// Consumers lists the queues of the virtual host. Each queue counts as one consumer, because its readers share the
// messages. A queue is left out if it is not in the layout and has never been read, as is usual for dead letters
// and audits. Messages that will move from such a queue to a queue with readers still count as pending for those
// readers.
//
// A classic queue is asked directly, so its numbers were exact at some moment during the call. A quorum queue
// updates its counters only periodically. If it has delivered something since its last possible update, at least
// one message counts as unacknowledged. So a quorum queue can briefly look busy when it is empty, but never the
// reverse.
//
// A RabbitMQ stream keeps all messages and does not report its readers' positions. It immediately sends everything
// after the position where a reader starts. So it has nothing pending, and its recent deliveries count as
// unacknowledged too.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	list, err := s.consumers(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the queues of the virtual host %s: %w", s.name, err)
	}
	return list, nil
}

func (s *Stream) consumers(ctx context.Context) ([]broker.Consumer, error) {
	// The ledger must know about all deliveries up to now.
	if err := s.observer.catchUp(ctx); err != nil {
		return nil, err
	}
	queues, err := s.broker.api.queues(ctx, s.name)
	if err != nil {
		return nil, err
	}
	queues = slices.DeleteFunc(queues, func(q queue) bool { return q.Name == observerQueue })
	var list []broker.Consumer
	messageCounts := map[string]int{}
	for _, q := range queues {
		ready, readers, exists, err := s.inspectQueue(q)
		if err != nil {
			return nil, err
		}
		if !exists {
			continue
		}
		if readers > 0 {
			s.observer.ledger.noteReader(q.Name)
		}
		down := q.Ready == nil || q.Unacked == nil
		if down {
			q.Ready, q.Unacked = new(int), new(int)
		}
		messageCounts[q.Name] = max(*q.Ready, ready) + *q.Unacked
		last, ever := s.observer.ledger.lastDeliveryFrom(q.Name)
		if !ever && !slices.Contains(s.queues, q.Name) {
			continue
		}
		if down && q.Type != typeStream {
			return nil, fmt.Errorf("the queue %s is down", q.Name)
		}
		c := broker.Consumer{Name: q.Name, Pending: *q.Ready, AckPending: *q.Unacked, Durable: q.Durable, HasReader: readers > 0}
		if q.Type != typeClassic {
			c.Pending = max(c.Pending, ready)
			if time.Since(last) < s.broker.maxCounterAge() {
				c.AckPending = max(c.AckPending, 1)
			}
		}
		list = append(list, c)
	}
	return list, s.addDelayedMessages(ctx, queues, messageCounts, list)
}

// maxCounterAge returns how old the counters of a quorum queue can be.
func (r *RabbitMQ) maxCounterAge() time.Duration {
	if r.IsManaged() {
		return maxTicksBehind * quorumTick
	}
	return 2 * defaultQuorumTick
}

// inspectQueue asks a queue directly for its number of ready messages and of readers. An exclusive queue answers
// only its owner. That owner exists as long as the queue does, and counts as its reader.
func (s *Stream) inspectQueue(q queue) (ready, readers int, exists bool, err error) {
	if q.Exclusive {
		return 0, 1, true, nil
	}
	err = s.observer.withChannel(func(ch *amqp.Channel) error {
		now, err := ch.QueueDeclarePassive(q.Name, q.Durable, false, false, false, nil)
		ready, readers = now.Messages, now.Consumers
		return err
	})
	if amqpErr, ok := errors.AsType[*amqp.Error](err); ok && amqpErr.Code == amqp.NotFound {
		return 0, 0, false, nil // the queue was just deleted
	}
	return ready, readers, err == nil, err
}
