package rabbitbroker

import (
	"context"
	"fmt"
	"slices"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

const (
	queueTypeClassic = "classic"
	queueTypeStream  = "stream"
	// quorumTickInterval is how often a quorum queue on a managed server updates its message counters.
	// defaultQuorumTickInterval is RabbitMQ's default for that interval.
	quorumTickInterval        = 100 * time.Millisecond
	defaultQuorumTickInterval = 5 * time.Second
	// maxCounterAgeInTicks is the maximum age of a quorum queue's message counters, as a multiple of
	// quorumTickInterval.
	maxCounterAgeInTicks = 20
)

// Consumers lists the queues of the virtual host. Each queue counts as one consumer, because its readers share the
// messages. A queue is left out if it is not in the layout and has never had a reader. Dead-letter queues and
// audit queues are typical examples. If RabbitMQ will move messages from such a queue to a queue with readers,
// those messages count as pending in the second queue.
//
// The counts of a classic queue are exact, as of some moment during the call. A quorum queue updates its counters
// only periodically. If a quorum queue delivered a message too recently for its counters to show it, at least one
// message counts as unacknowledged. So an empty quorum queue can briefly look busy, but a busy one never looks
// empty.
//
// A RabbitMQ stream keeps all messages and does not report its readers' offsets. It immediately sends a new reader
// all messages after the reader's start offset. So a RabbitMQ stream never has pending messages. As with a quorum
// queue, a recent delivery counts as unacknowledged.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	list, err := s.consumers(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the queues of the virtual host %s: %w", s.name, err)
	}
	return list, nil
}

func (s *Stream) consumers(ctx context.Context) ([]broker.Consumer, error) {
	// Wait until the harness has recorded all deliveries up to now.
	if err := s.observer.awaitPendingTraces(ctx); err != nil {
		return nil, err
	}
	queues, err := s.broker.api.listQueues(ctx, s.name)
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
			s.observer.ledger.recordQueueHasReader(q.Name)
		}
		down := q.ReadyCount == nil || q.UnackedCount == nil
		if down {
			q.ReadyCount, q.UnackedCount = new(int), new(int)
		}
		messageCounts[q.Name] = max(*q.ReadyCount, ready) + *q.UnackedCount
		last, ever := s.observer.ledger.lastDeliveryTime(q.Name)
		if !ever && !slices.Contains(s.queues, q.Name) {
			continue
		}
		if down && q.Type != queueTypeStream {
			return nil, fmt.Errorf("the queue %s is down", q.Name)
		}
		c := broker.Consumer{Name: q.Name, Pending: *q.ReadyCount, AckPending: *q.UnackedCount, Durable: q.Durable, HasReader: readers > 0}
		if q.Type != queueTypeClassic {
			c.Pending = max(c.Pending, ready)
			if time.Since(last) < s.broker.maxQuorumCounterAge() {
				c.AckPending = max(c.AckPending, 1)
			}
		}
		list = append(list, c)
	}
	return list, s.addDelayedMessages(ctx, queues, messageCounts, list)
}

// maxQuorumCounterAge returns how old the counters of a quorum queue can be.
func (r *RabbitMQ) maxQuorumCounterAge() time.Duration {
	if r.IsManaged() {
		return maxCounterAgeInTicks * quorumTickInterval
	}
	return 2 * defaultQuorumTickInterval
}

// inspectQueue asks a queue directly for its number of ready messages and its number of readers. An exclusive
// queue answers only the connection that owns it. Such a queue exists only while its owner is connected, so
// inspectQueue reports one reader for it.
func (s *Stream) inspectQueue(q queue) (ready, readers int, exists bool, err error) {
	if q.Exclusive {
		return 0, 1, true, nil
	}
	err = s.observer.withQueryChannel(func(ch *amqp.Channel) error {
		now, err := ch.QueueDeclarePassive(q.Name, q.Durable, false, false, false, nil)
		ready, readers = now.Messages, now.Consumers
		return err
	})
	if isNotFound(err) {
		return 0, 0, false, nil // the queue was just deleted
	}
	return ready, readers, err == nil, err
}
