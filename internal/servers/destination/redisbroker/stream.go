package redisbroker

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// Stream is the whole server for the time of one trial.
type Stream struct {
	broker.Names
	server *Redis
	queues *queues
	// builtinConsumer is the name of that consumer, or "". fedCount is how many messages it has been given.
	builtinConsumer string
	fedCount        int
	// isOldScore has the times of the jobs that [Stream.IgnoreScheduledJobs] has found.
	isOldScore map[float64]bool
}

// NewStream empties the server. It creates nothing for the topics, because a key exists once it is written.
func (r *Redis) NewStream(_ context.Context, l broker.Layout) (broker.Stream, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Each trial finds a server without scripts, so that its clients send the same commands.
	err := r.run([]any{"FLUSHALL"}, []any{"SCRIPT", "FLUSH"}, []any{"FUNCTION", "FLUSH"})
	if err = cmp.Or(err, r.catchUp()); err != nil {
		return nil, fmt.Errorf("empty Redis: %w", err)
	}
	r.queues, r.scripts = newQueues(l.Topics), scripts{}
	s := &Stream{Names: r.queues.topics, server: r, queues: r.queues, builtinConsumer: l.BuiltinConsumerQueue}
	if s.builtinConsumer != "" {
		if err := r.run([]any{"XGROUP", "CREATE", feedKey, s.builtinConsumer, 0, "MKSTREAM"}); err != nil {
			return nil, fmt.Errorf("create the stream of the built-in consumer: %w", err)
		}
	}
	return s, nil
}

// run sends commands whose results do not matter. The caller must hold the mutex.
func (r *Redis) run(commands ...[]any) error {
	for _, c := range commands {
		if _, err := r.conn.Do(fmt.Sprint(c[0]), c[1:]...); err != nil {
			return err
		}
	}
	return nil
}

// Address implements [broker.Stream].
func (s *Stream) Address(addr string) broker.Address {
	return broker.Address{URL: "redis://" + cmp.Or(addr, s.server.Addr())}
}

// whenCurrent calls use under the server's mutex, with queues that are up to date.
func (s *Stream) whenCurrent(use func() error) error {
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	if err := s.server.catchUp(); err != nil {
		return err
	}
	if err := s.feedBuiltinConsumer(); err != nil {
		return fmt.Errorf("copy a message for the built-in consumer: %w", err)
	}
	return use()
}

// Log implements [broker.Stream].
func (s *Stream) Log(_ context.Context, from uint64) (log broker.Log, err error) {
	err = s.whenCurrent(func() error {
		log.LastSequence = uint64(len(s.queues.log))
		log.Messages = slices.Clone(s.queues.log[min(max(from, 1)-1, log.LastSequence):])
		return nil
	})
	return log, err
}

// DeadLetters implements [broker.DeadLetterReader].
func (s *Stream) DeadLetters(_ context.Context, includes func(queue string) bool) (letters []broker.DeadLetter, err error) {
	err = s.whenCurrent(func() error {
		letters = slices.DeleteFunc(slices.Clone(s.queues.deadLetters), func(l broker.DeadLetter) bool { return !includes(l.Queue) })
		return nil
	})
	return letters, err
}

// RemoveMembers does nothing, because a dead member keeps no other from reading.
func (s *Stream) RemoveMembers(context.Context, []broker.Member) error { return nil }

// Drop does nothing, because the next trial empties the server.
func (s *Stream) Drop(context.Context) error { return nil }

// ForgetMessages implements [broker.Forgetter]. What the keys are used for stays known.
func (s *Stream) ForgetMessages(context.Context, []broker.Message) error {
	return s.whenCurrent(func() error {
		clear(s.queues.sequenceByHandle)
		clear(s.queues.keepers)
		s.queues.deadLetters = nil
		return nil
	})
}
