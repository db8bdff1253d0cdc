package rabbitbroker

import (
	"context"
	"fmt"
	"slices"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/loss"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// TakeInventory implements [broker.Inventoried]. It also brings the ledger up to date, so that the restart leaves no gap
// in it.
func (s *Stream) TakeInventory(ctx context.Context) (server.LossFinder, error) {
	if err := s.observer.awaitPendingTraces(ctx); err != nil {
		return nil, err
	}
	before, err := s.broker.api.listQueues(ctx, s.name)
	if err != nil {
		return nil, err
	}
	s.observer.ledger.expectDisconnect()
	return func(ctx context.Context) ([]loss.Loss, error) {
		after, err := s.awaitRecoveredQueues(ctx)
		if err != nil {
			return nil, fmt.Errorf("wait for the queues of the virtual host %s: %w", s.name, err)
		}
		return findLosses(before, after, s.observer.ledger.gotTransientMessage), nil
	}, nil
}

// awaitRecoveredQueues lists the queues as soon as all of them answer. A quorum queue first has to elect its leader.
func (s *Stream) awaitRecoveredQueues(ctx context.Context) ([]queue, error) {
	ctx, cancel := context.WithTimeout(ctx, markerTimeout)
	defer cancel()
	for {
		_, err := s.consumers(ctx)
		if err == nil {
			return s.broker.api.listQueues(ctx, s.name)
		}
		if server.Sleep(ctx, 20*time.Millisecond) != nil {
			return nil, err
		}
	}
}

// findLosses compares the queues before and after a restart. The counts alone can hide a loss, because a crash may
// bring acknowledged messages back.
func findLosses(before, after []queue, gotTransientMessage func(queue string) bool) (losses []loss.Loss) {
	for _, q := range before {
		switch i := slices.IndexFunc(after, func(other queue) bool { return other.Name == q.Name }); {
		case q.Name == observerQueue:
		case i < 0:
			isTemporary := !q.Durable || q.Exclusive || q.AutoDelete || q.Arguments["x-expires"] != nil
			losses = append(losses, loss.Loss{Kind: loss.Queue, Name: q.Name, IsBySetting: isTemporary})
		case q.Type != queueTypeClassic || q.countMessages() == 0: // the other types write every message to disk
		case gotTransientMessage(q.Name) || after[i].countMessages() < q.countMessages():
			losses = append(losses, loss.Loss{Kind: loss.Messages, Name: q.Name, IsBySetting: gotTransientMessage(q.Name)})
		}
	}
	return losses
}

func (q queue) countMessages() int {
	if q.ReadyCount == nil || q.UnackedCount == nil {
		return 0
	}
	return *q.ReadyCount + *q.UnackedCount
}

// recordDeliveryMode notes the queues that got a transient message, from the trace of a publish. The caller holds the lock.
func (l *ledger) recordDeliveryMode(trace amqp.Delivery, queues []any) {
	properties, _ := trace.Headers["properties"].(amqp.Table)
	if mode, _ := properties["delivery_mode"].(int32); mode == int32(amqp.Persistent) {
		return
	}
	for _, q := range queues {
		if name, ok := q.(string); ok && !slices.Contains(l.queuesWithTransientMessages, name) {
			l.queuesWithTransientMessages = append(l.queuesWithTransientMessages, name)
		}
	}
}

func (l *ledger) gotTransientMessage(queue string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Contains(l.queuesWithTransientMessages, queue)
}

// expectDisconnect tells the ledger that the server is about to end, and that the proxies let no more publishes through.
func (l *ledger) expectDisconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isDisconnectExpected = true
}

// recordDisconnect adds a gap for the trace messages that may have been lost with the observer's connection. An expected
// end loses none if every publish that the proxies let through has its trace.
func (l *ledger) recordDisconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	isComplete := l.isDisconnectExpected
	for _, untraced := range l.traceMatcher.untracedByHash {
		isComplete = isComplete && !slices.ContainsFunc(untraced, func(p *publication) bool { return p.outcome != outcomeRefused })
	}
	if l.isDisconnectExpected = false; !isComplete {
		l.entries = append(l.entries, ledgerEntry{isGap: true})
	}
}
