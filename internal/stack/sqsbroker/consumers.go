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

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// state is what the emulator says of a queue. ElasticMQ counts when it is asked, so that
// what Amazon calls approximate is exact.
type state struct {
	Visible    int `json:"ApproximateNumberOfMessages,string"`
	InFlight   int `json:"ApproximateNumberOfMessagesNotVisible,string"`
	Delayed    int `json:"ApproximateNumberOfMessagesDelayed,string"`
	Visibility int `json:"VisibilityTimeout,string"` // in seconds
	// Redrive names the queue that takes what was received too often.
	Redrive string `json:"RedrivePolicy"`
}

// deadLetters is the name of the queue that takes what was received too often; empty
// without one.
func (s state) deadLetters() string {
	var told struct {
		Target string `json:"deadLetterTargetArn"`
	}
	_ = json.Unmarshal([]byte(s.Redrive), &told) // without a policy there is none
	return told.Target[strings.LastIndexByte(told.Target, ':')+1:]
}

// empty reports whether the queue holds nothing.
func (s state) empty() bool { return s.Visible+s.InFlight+s.Delayed == 0 }

// sight is what was last seen of the queues of a stream. The zero value is ready.
type sight struct {
	mu      sync.Mutex
	changes int64 // at the door, when it was looked
	there   map[string]string
	states  map[string]state
}

// look returns the states of the queues by their names. Who waits looks many times a second,
// so that the emulator is not asked again for what cannot have changed: with an own one all
// that puts something into a queue passes the door.
func (s *Stream) look(ctx context.Context) (map[string]state, error) {
	last := &s.sight
	last.mu.Lock()
	defer last.mu.Unlock()
	changes := s.s.door.changes.Load()
	same := s.s.Own() && last.states != nil && changes == last.changes
	if !same {
		there, err := s.find(ctx)
		if err != nil {
			return nil, err
		}
		last.there = there
	}
	states := map[string]state{}
	for name, address := range last.there {
		if was, known := last.states[name]; same && known && was.empty() {
			states[name] = was
			continue
		}
		var told struct{ Attributes state }
		err := s.s.client.ask(ctx, "GetQueueAttributes", map[string]any{"QueueUrl": address, "AttributeNames": []string{"All"}}, &told)
		if noQueue(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look at the queue %s: %w", name, err)
		}
		states[name] = told.Attributes
	}
	last.changes, last.states = changes, states
	return states, nil
}

// Consumers are the queues of the stream: whoever receives from a queue shares its
// messages with all others that do, and has no name. The queues of dead letters are left
// out, for nobody is to empty them.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	states, err := s.look(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the queues of %s: %w", s.Name(), err)
	}
	dead := map[string]bool{}
	for _, q := range states {
		dead[q.deadLetters()] = true
	}
	l := &s.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	var list []broker.Consumer
	for _, name := range slices.Sorted(maps.Keys(states)) {
		if dead[name] {
			continue
		}
		q, again := states[name], 0
		for _, h := range l.held {
			if h.queue == name && h.times > 1 {
				again++
			}
		}
		list = append(list, broker.Consumer{
			Name: name, Pending: q.Visible + q.Delayed, AckPending: q.InFlight, Redelivered: min(again, q.InFlight),
			AckWait: max(time.Duration(q.Visibility)*time.Second, l.asked[name]), Durable: true, Attended: s.s.door.waiting(name, 0) > 0,
		})
	}
	return list, nil
}

// Hasten makes what was received and not deleted visible again within the given time,
// rounded up to seconds: SQS knows no less.
func (s *Stream) Hasten(ctx context.Context, within time.Duration) error {
	there, err := s.find(ctx)
	if err != nil {
		return fmt.Errorf("hasten the queues of %s: %w", s.Name(), err)
	}
	s.ledger.mu.Lock()
	all := make([]held, 0, len(s.ledger.held))
	for _, h := range s.ledger.held {
		all = append(all, *h)
	}
	s.ledger.mu.Unlock()
	for _, h := range all {
		// Deleted or received again meanwhile, it is refused, and is no matter any more.
		if err := s.s.client.reveal(ctx, there[h.queue], h.receipt, within); err != nil && !refused(err) {
			return fmt.Errorf("hasten the queue %s: %w", h.queue, err)
		}
	}
	return nil
}

// Expel does nothing: a consumer has no place that somebody else could want.
func (s *Stream) Expel(context.Context, []broker.Member) error { return nil }
