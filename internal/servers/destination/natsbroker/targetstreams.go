package natsbroker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// targetStreams knows which streams a trial's target has created. They would bring their messages and their consumers
// into the next trial.
type targetStreams struct {
	// earlierNames are the streams that a managed server had before the trial.
	earlierNames []string
	// trialBeganAt is a time on the clock of an external server.
	trialBeganAt time.Time

	mu        sync.Mutex
	seen      []seenCreation
	guardErrs error
}

// seenCreation is a stream on an external server whose creation has passed one of the trial's proxies.
type seenCreation struct {
	name          string
	at            time.Time
	cancelCleanup func()
}

// ObserveDeclaration implements [broker.DeclarationObserver].
func (s *Stream) ObserveDeclaration(d frame.Destination) {
	t := &s.targetStreams
	if s.broker.IsManaged() || !d.CreatedAt.After(t.trialBeganAt) {
		return
	}
	var cancel func()
	resource, err := json.Marshal(server.Resource{URL: s.broker.URL(), Name: d.Name})
	if err == nil {
		cancel, err = server.RegisterCleanup(s.broker.Options.Guard, broker.CleanupKind(brokers.NATS), string(resource))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		cancel, t.guardErrs = func() {}, errors.Join(t.guardErrs, fmt.Errorf("register the cleanup of the stream %s: %w", d.Name, err))
	}
	t.seen = append(t.seen, seenCreation{d.Name, d.CreatedAt, cancel})
}

// dropNewStreams drops every stream that has appeared on a managed server. Only the trial uses that server, so a stream
// is the target's even if a fault has kept the reply to its creation from the proxy.
func (t *targetStreams) dropNewStreams(ctx context.Context, js jetstream.JetStream) error {
	names, err := listStreams(ctx, js)
	for _, name := range names {
		if !slices.Contains(t.earlierNames, name) {
			err = errors.Join(err, deleteStream(ctx, js, name))
		}
	}
	return err
}

// dropSeenStreams leaves a stream alone that somebody has created again under the same name.
func (t *targetStreams) dropSeenStreams(ctx context.Context, js jetstream.JetStream) error {
	t.mu.Lock()
	seen, errs := t.seen, t.guardErrs
	t.seen, t.guardErrs = nil, nil
	t.mu.Unlock()
	for _, c := range seen {
		stream, err := js.Stream(ctx, c.name)
		if err == nil && stream.CachedInfo().Created.Equal(c.at) {
			err = js.DeleteStream(ctx, c.name)
		}
		if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
			errs = errors.Join(errs, fmt.Errorf("drop the stream %s: %w", c.name, err))
			continue
		}
		c.cancelCleanup()
	}
	return errs
}

func listStreams(ctx context.Context, js jetstream.JetStream) (names []string, err error) {
	lister := js.StreamNames(ctx)
	for name := range lister.Name() {
		names = append(names, name)
	}
	if err := lister.Err(); err != nil {
		return nil, fmt.Errorf("list the streams: %w", err)
	}
	return names, nil
}
