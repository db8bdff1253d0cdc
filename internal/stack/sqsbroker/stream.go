package sqsbroker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// Stream are the queues of one trial.
//
// Without topics in the layout it has one queue with a name of ours, a standard one, and
// with an own emulator every queue that the target makes while the stream is there is
// part of it: nothing else makes any. With another those are whose names begin with the
// queue's own and an underscore. Where the layout names topics these are all that
// there is to it. A name that ends in .fifo is a FIFO queue's; one with * takes every
// queue that it fits, as soon as it is there.
type Stream struct {
	broker.Names
	s       *SQS
	named   bool   // by the layout
	scope   string // of deduplication, in the FIFO queues that we make
	before  map[string]bool
	release func()
	ledger  ledger
	sight   sight
}

// Stream makes the queues of a layout, or one with a name of its own. With an own
// emulator a queue that is there already is dropped first: a client of the trial before
// may have made it again.
func (s *SQS) Stream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	stream := &Stream{s: s, Names: l.Topics, named: len(l.Topics) > 0, scope: l.DeduplicationScope, before: map[string]bool{}, release: func() {}}
	if !stream.named {
		name, release, err := s.ReserveStream(endpoint(s.client.to))
		if err != nil {
			return nil, err
		}
		stream.Names, stream.release = []string{name}, release
	}
	if err := stream.make(ctx); err != nil {
		return nil, fmt.Errorf("make the queues %s: %w", strings.Join(stream.Names, ", "), err)
	}
	return stream, nil
}

func (s *Stream) make(ctx context.Context) error {
	there, err := s.s.client.queues(ctx)
	if err != nil {
		return err
	}
	for name, address := range there {
		switch {
		case !s.named || !s.Fits(name):
			s.before[name] = true
		case !s.s.Own():
			return fmt.Errorf("the queue %s is there already, on a broker given by URL", name)
		default:
			if err := s.s.client.delete(ctx, address); err != nil {
				return err
			}
		}
	}
	made := map[string]*ahead{}
	for _, name := range s.Plain() {
		address, err := s.s.client.create(ctx, name)
		if err != nil {
			return err
		}
		made[name] = &ahead{address: address}
	}
	s.s.enlist(s, made)
	return nil
}

// takes reports whether a queue is part of the stream.
func (s *Stream) takes(queue string) bool {
	return s.Fits(queue) || !s.named && (s.s.Own() && !s.before[queue] || belongs(queue, s.Name()))
}

// belongs reports whether a queue was named after one of ours by who made it.
func belongs(queue, ours string) bool { return strings.HasPrefix(queue, ours+"_") }

// find returns the URLs of the queues that are there now, by their names.
func (s *Stream) find(ctx context.Context) (map[string]string, error) {
	there, err := s.s.client.queues(ctx)
	maps.DeleteFunc(there, func(name, _ string) bool { return !s.takes(name) })
	return there, err
}

// Address is the endpoint for clients through the given host:port; empty is the door's
// own. The user and the password are the access key and its secret, of which emulators
// take any: they are not in the URL, where clients have no use for them.
func (s *Stream) Address(addr string) broker.Address {
	return broker.Address{URL: endpoint(cmp.Or(addr, s.s.door.addr)), User: accessKey, Password: secretKey}
}

// Log is what was sent to the queues and accepted, in the emulator's order, each message
// once, however often it was received or whether it is deleted. It waits for the sends
// that are under way. A message that a client moved from one queue to another was sent to
// the first alone.
func (s *Stream) Log(ctx context.Context, from uint64) (broker.Log, error) {
	if err := s.s.door.settle(ctx); err != nil {
		return broker.Log{}, fmt.Errorf("read the log of %s: %w", s.Name(), err)
	}
	l := &s.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.broken != nil {
		return broker.Log{}, fmt.Errorf("read the log of %s: %w", s.Name(), l.broken)
	}
	last := uint64(len(l.messages))
	first := min(max(from, 1)-1, last)
	return broker.Log{Messages: slices.Clone(l.messages[first:]), Last: last}, nil
}

// Drop deletes the queues of the stream. Calling it again does nothing.
func (s *Stream) Drop(ctx context.Context) error {
	if !s.s.enlisted(s) {
		return nil
	}
	if err := s.s.client.deleteMatching(ctx, s.takes); err != nil {
		return fmt.Errorf("drop the queues of %s: %w", s.Name(), err)
	}
	s.s.dismiss(s)
	s.release()
	return nil
}

// Drop deletes a queue that a killed harness has left on an external server, and the queues
// that were named after it.
func Drop(ctx context.Context, queue server.Thing) error {
	c := newClient(strings.TrimPrefix(queue.URL, endpoint("")))
	defer c.close()
	if err := c.deleteMatching(ctx, func(name string) bool { return name == queue.Name || belongs(name, queue.Name) }); err != nil {
		return fmt.Errorf("drop the queue %s: %w", queue.Name, err)
	}
	return nil
}
