package sqsbroker

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// queueState holds the attributes that the emulator reports for a queue. ElasticMQ counts the messages again for
// each request, so its "approximate" numbers are exact.
type queueState struct {
	VisibleCount             int `json:"ApproximateNumberOfMessages,string"`
	InFlightCount            int `json:"ApproximateNumberOfMessagesNotVisible,string"`
	DelayedCount             int `json:"ApproximateNumberOfMessagesDelayed,string"`
	VisibilityTimeoutSeconds int `json:"VisibilityTimeout,string"`
	// RedrivePolicy is the JSON text that names the dead-letter queue.
	RedrivePolicy string `json:"RedrivePolicy"`
}

// queueState asks the emulator for the state of the queue with the given URL.
func (c *client) queueState(ctx context.Context, address string) (queueState, error) {
	var decoded struct{ Attributes queueState }
	err := c.do(ctx, "GetQueueAttributes", map[string]any{"QueueUrl": address, "AttributeNames": []string{"All"}}, &decoded)
	return decoded.Attributes, err
}

// deadLetterQueue returns the name of the queue's dead-letter queue, or "" if it has none.
func (s queueState) deadLetterQueue() string {
	var decoded struct {
		Target string `json:"deadLetterTargetArn"`
	}
	_ = json.Unmarshal([]byte(s.RedrivePolicy), &decoded) // without a policy the target stays empty
	return decoded.Target[strings.LastIndexByte(decoded.Target, ':')+1:]
}

// isEmpty reports whether the queue holds no messages.
func (s queueState) isEmpty() bool { return s.VisibleCount+s.InFlightCount+s.DelayedCount == 0 }

// queueStateCache holds the last known states of a stream's queues. The zero value is ready to use.
type queueStateCache struct {
	mu              sync.Mutex
	lastChangeCount int64 // the gateway's change counter at the last query
	urlByQueue      map[string]string
	stateByQueue    map[string]queueState
}

// queueStates returns the state of each queue, by queue name. A waiting trial calls queueStates many times a
// second. So the state of an empty queue is cached until a request could have added a message. The cache is used
// only with a managed emulator, where all such requests pass through the gateway.
func (s *Stream) queueStates(ctx context.Context) (map[string]queueState, error) {
	last := &s.queueStateCache
	last.mu.Lock()
	defer last.mu.Unlock()
	changes := s.broker.gateway.changeCount.Load()
	unchanged := s.broker.IsManaged() && last.stateByQueue != nil && changes == last.lastChangeCount
	if !unchanged {
		existing, err := s.currentQueues(ctx)
		if err != nil {
			return nil, err
		}
		last.urlByQueue = existing
	}
	states := map[string]queueState{}
	for name, address := range last.urlByQueue {
		if was, known := last.stateByQueue[name]; unchanged && known && was.isEmpty() {
			states[name] = was
			continue
		}
		state, err := s.broker.client.queueState(ctx, address)
		if isNoSuchQueue(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look at the queue %s: %w", name, err)
		}
		states[name] = state
	}
	last.lastChangeCount, last.stateByQueue = changes, states
	return states, nil
}

// Consumers lists the stream's queues. Each queue counts as one consumer, because its receivers have no names and
// share the messages. Dead-letter queues are left out, because no consumer is expected to empty them.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	states, err := s.queueStates(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the queues of %s: %w", s.Name(), err)
	}
	isDeadLetterQueue := map[string]bool{}
	for _, q := range states {
		isDeadLetterQueue[q.deadLetterQueue()] = true
	}
	l := &s.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	var list []broker.Consumer
	for _, name := range slices.Sorted(maps.Keys(states)) {
		if isDeadLetterQueue[name] {
			continue
		}
		q, redelivered := states[name], 0
		for _, h := range l.inFlightByMessageID {
			if h.queue == name && h.receiveCount > 1 {
				redelivered++
			}
		}
		list = append(list, broker.Consumer{
			Name: name, Pending: q.VisibleCount + q.DelayedCount, AckPending: q.InFlightCount, Redelivered: min(redelivered, q.InFlightCount),
			AckWait: max(time.Duration(q.VisibilityTimeoutSeconds)*time.Second, l.maxVisibilityTimeoutByQueue[name]), Durable: true, HasReader: s.broker.gateway.addToReceiverCount(name, 0) > 0,
		})
	}
	return list, nil
}

// ForceRedelivery makes received and undeleted messages visible again within the given time. The time is rounded
// up to whole seconds, because SQS accepts only whole seconds. A consumer that still works on such a message
// can use its receipt handle for as long as it could have without this call.
func (s *Stream) ForceRedelivery(ctx context.Context, within time.Duration) error {
	existing, err := s.currentQueues(ctx)
	if err != nil {
		return fmt.Errorf("force redelivery for the queues of %s: %w", s.Name(), err)
	}
	s.ledger.mu.Lock()
	all := make([]inFlightMessage, 0, len(s.ledger.inFlightByMessageID))
	for _, h := range s.ledger.inFlightByMessageID {
		all = append(all, *h)
	}
	s.ledger.mu.Unlock()
	for _, h := range all {
		s.broker.gateway.receipts.noteForcedRedelivery(h.queue, h.receiptHandle)
		// The emulator refuses a message that was deleted or received again meanwhile. That message needs no
		// redelivery.
		if err := s.broker.client.makeMessageVisible(ctx, existing[h.queue], h.receiptHandle, within); err != nil && !isAPIError(err) {
			return fmt.Errorf("force redelivery for the queue %s: %w", h.queue, err)
		}
	}
	return nil
}

// RemoveMembers does nothing, because SQS has no consumer groups.
func (s *Stream) RemoveMembers(context.Context, []broker.Member) error { return nil }
