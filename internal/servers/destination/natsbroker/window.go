package natsbroker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// ForgetMessages implements [broker.Forgetter].
func (s *Stream) ForgetMessages(ctx context.Context, stored []broker.Message) (err error) {
	if slices.ContainsFunc(stored, func(m broker.Message) bool { return len(m.Header[jetstream.MsgIDHeader]) > 0 }) {
		_, err = s.ForgetIDsAfter(ctx, math.MaxInt64)
	}
	return err
}

// ForgetIDsAfter implements [broker.Deduplicator]. JetStream forgets the old ids whenever its window changes.
func (s *Stream) ForgetIDsAfter(ctx context.Context, sinceLastMessage time.Duration) (bool, error) {
	const shortestWindow = 100 * time.Millisecond // the server refuses less
	_, js, _ := s.broker.currentConnections()
	stream, err := js.Stream(ctx, s.name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return false, nil
	} else if err != nil {
		return false, fmt.Errorf("read the duplicate window of the stream %s: %w", s.name, err)
	}
	config := stream.CachedInfo().Config
	if sinceLastMessage < config.Duplicates {
		return false, nil
	}
	setWindow := func(window time.Duration) error {
		changed := config
		changed.Duplicates = window
		_, err := js.UpdateStream(ctx, changed)
		return err
	}
	// The server starts to forget before it has stored the new window, so the first change may still use the long one.
	if err = setWindow(shortestWindow + time.Millisecond); err == nil {
		err = errors.Join(setWindow(shortestWindow), wait.Sleep(ctx, 2*shortestWindow), setWindow(config.Duplicates))
	}
	if err != nil {
		return false, fmt.Errorf("end the duplicate window of the stream %s: %w", s.name, err)
	}
	return true, nil
}
