package sqsbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Stream is the set of queues of one trial.
//
// If the layout names no topics, the stream has one standard queue with a generated name. On a managed emulator
// such a stream also includes every queue that is created later, because only the target creates queues there. On
// an external emulator it includes the queues whose names begin with the generated name and an underscore.
//
// If the layout names topics, the stream covers only the queues with those names. A name that ends in .fifo means
// a FIFO queue. A name that contains * covers every matching queue, including queues that are created later.
type Stream struct {
	broker.Names
	broker              *SQS
	hasQueuesFromLayout bool
	deduplicationScope  string // the deduplication scope of the FIFO queues that the harness creates
	preexistingQueues   map[string]bool
	cancelCleanup       func()
	ledger              ledger
	queueStateCache     queueStateCache
	// origin is the stream of which this one is an extension, or else nil.
	origin *Stream
}

// NewStream creates the layout's queues, or one queue with a generated name. On a managed emulator it first
// deletes existing queues with those names, because a client of the previous trial may have recreated them.
func (s *SQS) NewStream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	stream := &Stream{broker: s, Names: l.Topics, hasQueuesFromLayout: len(l.Topics) > 0, deduplicationScope: l.DeduplicationScope, preexistingQueues: map[string]bool{}, cancelCleanup: func() {}}
	if !stream.hasQueuesFromLayout {
		name, release, err := s.ReserveStreamName(endpointURL(s.client.addr))
		if err != nil {
			return nil, err
		}
		stream.Names, stream.cancelCleanup = []string{name}, release
	}
	if err := stream.create(ctx); err != nil {
		return nil, fmt.Errorf("make the queues %s: %w", strings.Join(stream.Names, ", "), err)
	}
	return stream, nil
}

func (s *Stream) create(ctx context.Context) error {
	existing, err := s.broker.client.listQueueURLs(ctx)
	if err != nil {
		return err
	}
	for name, address := range existing {
		switch {
		case !s.hasQueuesFromLayout || !s.Matches(name):
			s.preexistingQueues[name] = true
		case !s.broker.IsManaged():
			return fmt.Errorf("the queue %s already exists on the broker that was given by URL", name)
		default:
			if err := s.broker.client.deleteQueue(ctx, address); err != nil {
				return err
			}
		}
	}
	s.broker.gateway.forgetQueues(s.Matches) // earlier queues may have had the same names
	return s.createQueues(ctx, s.Literals())
}

// createQueues also registers the stream.
func (s *Stream) createQueues(ctx context.Context, names []string) error {
	created := map[string]*precreatedQueue{}
	for _, name := range names {
		address, err := s.broker.client.createQueue(ctx, name)
		if err != nil {
			return err
		}
		created[name] = &precreatedQueue{url: address}
	}
	s.broker.registerStream(s, created)
	return nil
}

// Extend implements [broker.Extender]. The new stream's log begins empty.
func (s *Stream) Extend(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	if !s.broker.IsManaged() || len(l.Topics) == 0 {
		return nil, errors.New("only an emulator that the harness has started can get further queues")
	}
	next := &Stream{
		broker: s.broker, Names: l.Topics, hasQueuesFromLayout: true, deduplicationScope: l.DeduplicationScope,
		cancelCleanup: func() {}, origin: s.first(),
	}
	existing, err := s.broker.client.listQueueURLs(ctx)
	if err == nil {
		err = next.createQueues(ctx, slices.DeleteFunc(next.Literals(), func(name string) bool { return existing[name] != "" }))
	}
	if err != nil {
		return nil, fmt.Errorf("make the queues %s: %w", strings.Join(next.Names, ", "), err)
	}
	return next, nil
}

func (s *Stream) first() *Stream { return cmp.Or(s.origin, s) }

// includesQueue reports whether a queue is part of the stream.
func (s *Stream) includesQueue(queue string) bool {
	return s.Matches(queue) || !s.hasQueuesFromLayout && (s.broker.IsManaged() && !s.preexistingQueues[queue] || hasQueueNamePrefix(queue, s.Name()))
}

// hasQueueNamePrefix reports whether a queue's name begins with base and an underscore.
func hasQueueNamePrefix(queue, base string) bool { return strings.HasPrefix(queue, base+"_") }

// currentQueues returns the URLs of the stream's existing queues by name.
func (s *Stream) currentQueues(ctx context.Context) (map[string]string, error) {
	existing, err := s.broker.client.listQueueURLs(ctx)
	maps.DeleteFunc(existing, func(name, _ string) bool { return !s.includesQueue(name) })
	return existing, err
}

// Address implements [broker.Stream]. An empty addr means the gateway's own address. User and Password are the AWS
// access key and secret key. The URL does not contain these credentials, because SQS clients do not read
// credentials from a URL.
func (s *Stream) Address(addr string) broker.Address {
	return broker.Address{URL: endpointURL(cmp.Or(addr, s.broker.gateway.addr)), User: accessKey, Password: secretKey}
}

// Log returns the messages that the queues accepted, in the emulator's order. Each message appears once, however
// often it was received and even if it was deleted. Log waits for the sends in progress. A message that a client
// moved to another queue counts as sent only to the first queue.
func (s *Stream) Log(ctx context.Context, from uint64) (broker.Log, error) {
	if err := s.broker.gateway.awaitSends(ctx); err != nil {
		return broker.Log{}, fmt.Errorf("read the log of %s: %w", s.Name(), err)
	}
	l := &s.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fatalErr != nil {
		return broker.Log{}, fmt.Errorf("read the log of %s: %w", s.Name(), l.fatalErr)
	}
	last := uint64(len(l.messages))
	first := min(max(from, 1)-1, last)
	return broker.Log{Messages: slices.Clone(l.messages[first:]), LastSequence: last}, nil
}

// Drop deletes the stream's queues. A second call does nothing.
func (s *Stream) Drop(ctx context.Context) error {
	for _, version := range s.broker.versionsOf(s) {
		if err := s.broker.client.deleteMatchingQueues(ctx, version.includesQueue); err != nil {
			return fmt.Errorf("drop the queues of %s: %w", version.Name(), err)
		}
		s.broker.unregisterStream(version)
		version.cancelCleanup()
	}
	return nil
}

// Drop deletes a queue that a killed harness has left on an external server, and the queues
// that were named after it.
func Drop(ctx context.Context, queue server.Resource) error {
	c := newClient(strings.TrimPrefix(queue.URL, endpointURL("")))
	defer c.close()
	if err := c.deleteMatchingQueues(ctx, func(name string) bool { return name == queue.Name || hasQueueNamePrefix(name, queue.Name) }); err != nil {
		return fmt.Errorf("drop the queue %s: %w", queue.Name, err)
	}
	return nil
}
