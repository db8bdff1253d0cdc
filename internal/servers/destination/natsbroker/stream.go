package natsbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// Stream is the JetStream stream of one trial.
type Stream struct {
	name          string
	subjects      []string
	broker        *NATS
	cancelCleanup func()
	// isCreatedByTarget means that the target creates the stream, with its own configuration.
	isCreatedByTarget bool
	targetStreams     targetStreams
	isDropped         bool
	handle            atomic.Pointer[streamHandle]
}

// errTargetStreamOnExternal is returned if a target wants to create its own stream on an external server. That is
// not allowed, because the harness would have to delete the stream from the user's server.
var errTargetStreamOnExternal = errors.New("the target creates its own stream, which works only on a server that the harness starts: leave out --broker")

// NewStream creates a stream with file storage, by default with a generated name.
// If the layout names no subjects, the stream
// gets one generated subject. Two streams cannot share a subject, so the previous trial's stream must be dropped
// first. The caller must drop the new stream.
func (n *NATS) NewStream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	_, js, _ := n.currentConnections()
	s := &Stream{name: l.TargetStreamName, subjects: l.Topics, broker: n, cancelCleanup: func() {}, isCreatedByTarget: l.TargetStreamName != ""}
	var err error
	if n.IsManaged() {
		if s.targetStreams.earlierNames, err = listStreams(ctx, js); err != nil {
			return nil, err
		}
	}
	if s.isCreatedByTarget {
		if !n.IsManaged() {
			return nil, fmt.Errorf("the stream %s: %w", l.TargetStreamName, errTargetStreamOnExternal)
		}
		return s, nil
	}
	if s.name, s.cancelCleanup, err = n.streamName(l); err != nil {
		return nil, err
	}
	if len(l.Topics) == 0 {
		s.subjects = []string{s.name + ".events"}
	}
	created, err := js.CreateStream(ctx, jetstream.StreamConfig{
		Name: s.name, Subjects: s.subjects, Storage: jetstream.FileStorage, Replicas: 1,
		// Direct gets let the harness read the log without a consumer.
		AllowDirect: true,
		// Some relays publish in batches. Older servers refuse these two settings.
		AllowAtomicPublish: versionAtLeast(n.ServerVersion, 12), AllowBatchPublish: versionAtLeast(n.ServerVersion, 14),
	})
	if err != nil {
		return nil, fmt.Errorf("make the stream %s for %s: %w", s.name, strings.Join(s.subjects, ", "), err)
	}
	s.targetStreams.trialBeganAt = created.CachedInfo().Created
	return s, nil
}

// streamName returns the name for the stream that the harness creates. On an external server, a name that the
// harness has not generated may be that of somebody else's stream.
func (n *NATS) streamName(l broker.Layout) (name string, release func(), err error) {
	switch {
	case l.ExistingStreamName == "":
		return n.ReserveStreamName(n.URL())
	case !n.IsManaged():
		return "", nil, fmt.Errorf("the stream %s: existing-stream works only on a server that the harness starts: leave out --broker", l.ExistingStreamName)
	}
	return l.ExistingStreamName, func() {}, nil
}

// Name implements [broker.Stream].
func (s *Stream) Name() string { return s.name }

// Topics returns the stream's subjects.
func (s *Stream) Topics() []string { return s.subjects }

// Topic returns a subject to publish to.
func (s *Stream) Topic() string { return subjectToPublishTo(s.subjects) }

// Address implements [broker.Stream].
func (s *Stream) Address(addr string) broker.Address {
	u := *s.broker.serverURL
	u.Host = cmp.Or(addr, u.Host)
	return broker.AddressOf(&u)
}

// subjectToPublishTo returns the first subject without wildcards, or else a subject that matches the first pattern.
func subjectToPublishTo(subjects []string) string {
	for _, s := range subjects {
		if !strings.ContainsAny(s, "*>") {
			return s
		}
	}
	if len(subjects) == 0 {
		return ""
	}
	tokens := strings.Split(subjects[0], ".")
	for i, token := range tokens {
		if token == "*" || token == ">" {
			tokens[i] = "event"
		}
	}
	return strings.Join(tokens, ".")
}

// Consumers lists the stream's consumers.
func (s *Stream) Consumers(ctx context.Context) ([]broker.Consumer, error) {
	infos, err := s.consumerInfos(ctx)
	if err != nil {
		return nil, err
	}
	var list []broker.Consumer
	for _, info := range infos {
		backoff, err := s.longestBackoff(ctx, info)
		if err != nil {
			return nil, err
		}
		list = append(list, broker.Consumer{
			Name: info.Name, Pending: int(info.NumPending), AckPending: info.NumAckPending, Redelivered: info.NumRedelivered,
			AckWait: info.Config.AckWait, RedeliveryAckWait: backoff, Durable: info.Config.Durable != "", HasReader: info.PushBound || info.NumWaiting > 0,
		})
	}
	return list, nil
}

func (s *Stream) consumerInfos(ctx context.Context) (list []*jetstream.ConsumerInfo, err error) {
	stream, err := s.currentHandle(ctx)
	if err == nil {
		lister := stream.ListConsumers(ctx)
		for info := range lister.Info() {
			list = append(list, info)
		}
		err = lister.Err()
	}
	if err != nil && !s.meansStreamNotCreatedYet(err) {
		return nil, fmt.Errorf("list the consumers of the stream %s: %w", s.name, err)
	}
	return list, nil
}

// streamHandle is the client's handle of a stream on one connection.
type streamHandle struct {
	js     jetstream.JetStream
	stream jetstream.Stream
}

// currentHandle asks the server only once on each connection, so the handle's CachedInfo is old.
func (s *Stream) currentHandle(ctx context.Context) (jetstream.Stream, error) {
	_, js, _ := s.broker.currentConnections()
	if h := s.handle.Load(); h != nil && h.js == js {
		return h.stream, nil
	}
	stream, err := js.Stream(ctx, s.name)
	if err == nil {
		s.handle.Store(&streamHandle{js, stream})
	}
	return stream, err
}

// meansStreamNotCreatedYet reports whether an error means that the target has not created its stream yet.
func (s *Stream) meansStreamNotCreatedYet(err error) bool {
	return s.isCreatedByTarget && errors.Is(err, jetstream.ErrStreamNotFound)
}
