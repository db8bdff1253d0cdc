package rabbitbroker

import (
	"context"
	"fmt"
	"slices"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

// TakeInventory implements [broker.Inventoried]. It also brings the ledger up to date, so that the restart leaves no gap
// in it.
func (s *Stream) TakeInventory(ctx context.Context) (server.LossFinder, error) {
	if err := s.observer.awaitPendingTraces(ctx); err != nil {
		return nil, err
	}
	s.observer.ledger.expectDisconnect()
	before, err := s.broker.api.listQueues(ctx, s.name)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (loss.Report, error) {
		after, err := s.awaitRecoveredQueues(ctx)
		if err != nil {
			return loss.Report{}, fmt.Errorf("wait for the queues of the virtual host %s: %w", s.name, err)
		}
		return s.observer.ledger.compareQueues(before, after), nil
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
		if wait.Sleep(ctx, 20*time.Millisecond) != nil {
			return nil, err
		}
	}
}

// compareQueues compares the queues before and after a restart. The counts alone can hide a loss, because a crash may
// bring acknowledged messages back.
func (l *ledger) compareQueues(before, after []queue) (r loss.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range slices.DeleteFunc(before, func(q queue) bool { return q.Name == observerQueue }) {
		// Only a classic queue has exact counts. The other types write every message to disk.
		isClassic, isTransient := q.Type == queueTypeClassic, l.gotTransientMessage[q.Name]
		isFilled := q.countMessages() > 0 || l.gotLateMessage[q.Name] || !isClassic
		if isFilled {
			r.FilledQueues = append(r.FilledQueues, q.Name)
		}
		switch i := slices.IndexFunc(after, func(other queue) bool { return other.Name == q.Name }); {
		case i < 0:
			isTemporary := !q.Durable || q.Exclusive || q.AutoDelete || q.Arguments["x-expires"] != nil
			r.Losses = append(r.Losses, loss.Loss{Kind: loss.Queue, Name: q.Name, IsBySetting: isTemporary})
		case isClassic && isFilled && (isTransient || after[i].countMessages() < q.countMessages()):
			r.Losses = append(r.Losses, loss.Loss{Kind: loss.Messages, Name: q.Name, IsBySetting: isTransient})
		}
	}
	return r
}

func (q queue) countMessages() int {
	if q.ReadyCount == nil || q.UnackedCount == nil {
		return 0
	}
	return *q.ReadyCount + *q.UnackedCount
}

// restartRisks is what the traces of publishes say about the messages that a restart may destroy.
type restartRisks struct {
	isDisconnectExpected bool
	// The keys of these maps are queues. A late message is one that was routed while the disconnect was expected, so the
	// inventory may not have counted it.
	gotTransientMessage, gotLateMessage map[string]bool
}

func (r *restartRisks) recordRouting(trace amqp.Delivery, queues []any) {
	if r.gotTransientMessage == nil {
		r.gotTransientMessage = map[string]bool{}
	}
	properties, _ := trace.Headers["properties"].(amqp.Table)
	mode, _ := properties["delivery_mode"].(int32)
	for _, q := range queues {
		name, _ := q.(string)
		if mode != int32(amqp.Persistent) {
			r.gotTransientMessage[name] = true
		}
		if r.isDisconnectExpected {
			r.gotLateMessage[name] = true
		}
	}
}

// expectDisconnect tells the ledger that the server is about to end, and that the proxies let no more publishes through.
func (l *ledger) expectDisconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isDisconnectExpected, l.gotLateMessage = true, map[string]bool{}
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
