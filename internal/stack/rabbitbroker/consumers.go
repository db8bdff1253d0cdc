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
	// quorumTick is how often a quorum queue of an own server tells its numbers, and
	// foreignTick how often it does by default.
	quorumTick  = 100 * time.Millisecond
	foreignTick = 5 * time.Second
	// ticksBehind is how many ticks old the numbers may be in the worst case.
	ticksBehind = 20
)

// Consumers lists the queues of the virtual host, each as the one consumer that
// its readers are together: it is acknowledged as a whole. Queues that are not in
// the layout and that nobody has read are left out, as dead letters and audits
// are; but what will come from there to a queue that is read is pending for its readers.
//
// A classic queue is asked while we wait, so its numbers are true at some moment
// of the call. A quorum queue tells what it has sent only from time to time: where
// it has delivered something since it may have told, at least one message counts as
// unacknowledged. So it may seem to hold something for a while that it does not, and
// never the other way round.
//
// A stream holds everything for ever, and tells of no reader how far it is: it sends
// at once whatever is behind the place where a reader begins. So it has nothing pending,
// and what it has delivered lately counts as unacknowledged, too.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	list, err := s.consumers(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the queues of the virtual host %s: %w", s.name, err)
	}
	return list, nil
}

func (s *Stream) consumers(ctx context.Context) ([]broker.Consumer, error) {
	// So that the ledger knows who has read up to now.
	if err := s.observer.settle(ctx); err != nil {
		return nil, err
	}
	queues, err := s.r.api.queues(ctx, s.name)
	if err != nil {
		return nil, err
	}
	queues = slices.DeleteFunc(queues, func(q queue) bool { return q.Name == observerQueue })
	var list []broker.Consumer
	held := map[string]int{}
	for _, q := range queues {
		ready, readers, there, err := s.ask(q)
		if err != nil {
			return nil, err
		}
		if !there {
			continue
		}
		if readers > 0 {
			s.observer.ledger.noteReader(q.Name)
		}
		down := q.Ready == nil || q.Unacked == nil
		if down {
			q.Ready, q.Unacked = new(int), new(int)
		}
		held[q.Name] = max(*q.Ready, ready) + *q.Unacked
		last, ever := s.observer.ledger.lastRead(q.Name)
		if !ever && !slices.Contains(s.queues, q.Name) {
			continue
		}
		if down && q.Type != typeStream {
			return nil, fmt.Errorf("the queue %s is down", q.Name)
		}
		c := broker.Consumer{Name: q.Name, Pending: *q.Ready, AckPending: *q.Unacked, Durable: q.Durable, Attended: readers > 0}
		if q.Type != typeClassic {
			c.Pending = max(c.Pending, ready)
			if time.Since(last) < s.r.behind() {
				c.AckPending = max(c.AckPending, 1)
			}
		}
		list = append(list, c)
	}
	return list, s.addReturning(ctx, queues, held, list)
}

// behind is how old the numbers of a quorum queue may be.
func (r *RabbitMQ) behind() time.Duration {
	if r.Own() {
		return ticksBehind * quorumTick
	}
	return 2 * foreignTick
}

// ask asks a queue itself for what it has to send and for its readers. An
// exclusive queue answers only its owner, who is there as long as the queue is,
// and counts as its reader.
func (s *Stream) ask(q queue) (ready, readers int, there bool, err error) {
	if q.Exclusive {
		return 0, 1, true, nil
	}
	err = s.observer.withChannel(func(ch *amqp.Channel) error {
		now, err := ch.QueueDeclarePassive(q.Name, q.Durable, false, false, false, nil)
		ready, readers = now.Messages, now.Consumers
		return err
	})
	if refused, ok := errors.AsType[*amqp.Error](err); ok && refused.Code == amqp.NotFound {
		return 0, 0, false, nil // deleted a moment ago
	}
	return ready, readers, err == nil, err
}
