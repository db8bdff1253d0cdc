package broker

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// InProcess is the [server.Managed] of a destination that the harness serves from its own process. No fault restarts
// such a destination, because it has no data of its own to lose.
type InProcess struct {
	// Stop closes the listener and all connections.
	Stop func() error
}

var errInProcess = errors.New("the destination is a part of outboxtest, and cannot be restarted")

// Kill returns an error.
func (InProcess) Kill() error { return errInProcess }

// RequestShutdown returns an error.
func (InProcess) RequestShutdown() error { return errInProcess }

// Restart returns an error.
func (InProcess) Restart(context.Context) error { return errInProcess }

// Check returns nil, because the destination runs as long as the harness does.
func (InProcess) Check() error { return nil }

// Done returns nil, a channel that is never closed.
func (InProcess) Done() <-chan struct{} { return nil }

// Close stops the destination.
func (p InProcess) Close() error { return p.Stop() }

// AcceptedLog implements the methods of [Stream] that are the same for all destinations at which messages end. The
// zero value is an empty log. It is safe for concurrent use.
type AcceptedLog struct {
	mu       sync.Mutex
	messages []Message
}

// Append numbers a message and adds it to the log. Call it before the client is told that the message is accepted.
func (l *AcceptedLog) Append(m Message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	m.Sequence, m.StoredAt = uint64(len(l.messages))+1, time.Now()
	l.messages = append(l.messages, m)
}

// Log implements [Stream].
func (l *AcceptedLog) Log(_ context.Context, from uint64) (Log, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := uint64(len(l.messages))
	return Log{Messages: slices.Clone(l.messages[min(max(from, 1)-1, last):]), LastSequence: last}, nil
}

// Consumers returns no consumers, because nobody subscribes to such a destination.
func (*AcceptedLog) Consumers(context.Context) ([]Consumer, error) { return nil, nil }

// ForceRedelivery does nothing.
func (*AcceptedLog) ForceRedelivery(context.Context, time.Duration) error { return nil }

// RemoveMembers does nothing.
func (*AcceptedLog) RemoveMembers(context.Context, []Member) error { return nil }
