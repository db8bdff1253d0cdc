package rabbitbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

var _ broker.DeadLetterReader = (*Stream)(nil)

// DeadLetters implements [broker.DeadLetterReader]. It looks into the queues that have never had a reader. RabbitMQ does not
// trace a message that it moves, so the ledger cannot know them.
func (s *Stream) DeadLetters(ctx context.Context, includes func(queue string) bool) (list []broker.DeadLetter, err error) {
	queues, err := s.broker.api.listQueues(ctx, s.name)
	if err != nil {
		return nil, err
	}
	for _, q := range queues {
		if !includes(q.Name) || !s.mayHoldDeadLetters(q) {
			continue
		}
		letters, err := s.deadLettersIn(ctx, q)
		if err != nil {
			return nil, fmt.Errorf("look into the queue %s: %w", q.Name, err)
		}
		list = append(list, letters...)
	}
	return list, nil
}

func (s *Stream) mayHoldDeadLetters(q queue) bool {
	if q.Name == observerQueue || q.Type == queueTypeStream {
		return false
	}
	_, hadReader := s.observer.ledger.lastDeliveryTime(q.Name)
	_, isForRetries := q.Arguments["x-dead-letter-exchange"]
	return !hadReader && !isForRetries
}

// deadLettersIn looks into the queue only if its length has grown, because a quorum queue counts each look as a delivery.
func (s *Stream) deadLettersIn(ctx context.Context, q queue) ([]broker.DeadLetter, error) {
	ready, readers, _, err := s.inspectQueue(q)
	if err != nil || readers > 0 {
		return nil, err
	}
	letters := s.deadLettersByQueue[q.Name]
	if ready = min(ready, broker.MaxDeadLetters); ready <= len(letters) { // the messages of the last look may not be back yet
		return letters, nil
	}
	letters = nil
	s.observer.ledger.ignoreDeliveriesFrom(q.Name)
	defer s.observer.ledger.ignoreDeliveriesFrom("")
	err = s.observer.withChannel(func(ch *amqp.Channel) error { // the end of the channel returns the messages
		for range ready {
			d, found, err := ch.Get(q.Name, false)
			if !found {
				return err
			}
			letters = append(letters, deadLetterOf(q.Name, d))
		}
		return nil
	})
	if s.deadLettersByQueue == nil {
		s.deadLettersByQueue = map[string][]broker.DeadLetter{}
	}
	s.deadLettersByQueue[q.Name] = letters
	return letters, errors.Join(err, s.observer.awaitPendingTraces(ctx))
}

// deadLetterOf gives a moved message its first route again, because the manifest's rules may read the route.
func deadLetterOf(queue string, d amqp.Delivery) broker.DeadLetter {
	deaths, _ := d.Headers["x-death"].([]any)
	if len(deaths) > 0 {
		first, _ := deaths[len(deaths)-1].(amqp.Table)
		d.Exchange, _ = first["exchange"].(string)
		if keys, _ := first["routing-keys"].([]any); len(keys) > 0 {
			d.RoutingKey, _ = keys[0].(string)
		}
	}
	return broker.DeadLetter{Queue: queue, Message: messageOfDelivery(d), WasMoved: len(deaths) > 0}
}

func messageOfDelivery(d amqp.Delivery) broker.Message {
	return broker.Message{Topic: cmp.Or(d.Exchange, d.RoutingKey), Key: d.RoutingKey, Header: headerOfDelivery(d), Data: d.Body}
}

// ignoreDeliveriesFrom keeps the harness's own look into a queue from counting as a reader.
func (l *ledger) ignoreDeliveriesFrom(queue string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inspectedQueue = queue
}
