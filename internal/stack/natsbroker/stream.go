package natsbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// Stream is the JetStream stream of one trial.
type Stream struct {
	name     string
	subjects []string
	n        *NATS
	release  func()
	// theirs: the roles make it, with a configuration of their own.
	theirs bool
}

// errTheirs: what a target makes on a server given we would have to remove.
var errTheirs = errors.New("the target makes its stream itself, which is for a server that the harness starts: leave --broker out")

// Stream makes a stream with file storage and a name of its own. Without
// subjects it gets one of its own; those given must not be taken by another
// stream of the server, so the one of the trial before is dropped first. The
// caller drops it.
func (n *NATS) Stream(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	if l.Stream != "" {
		if !n.Own() {
			return nil, fmt.Errorf("the stream %s: %w", l.Stream, errTheirs)
		}
		return &Stream{name: l.Stream, subjects: l.Topics, n: n, release: func() {}, theirs: true}, nil
	}
	name, release, err := n.ReserveStream(n.URL())
	if err != nil {
		return nil, err
	}
	s := &Stream{name: name, subjects: l.Topics, n: n, release: release}
	if len(l.Topics) == 0 {
		s.subjects = []string{s.name + ".events"}
	}
	_, js, _ := n.links()
	_, err = js.CreateStream(ctx, jetstream.StreamConfig{
		Name: s.name, Subjects: s.subjects, Storage: jetstream.FileStorage, Replicas: 1,
		// For reading the log without a consumer.
		AllowDirect: true,
		// A relay that publishes in batches has a stream that takes them. Older servers refuse these keys.
		AllowAtomicPublish: since(n.ServerVersion, 12), AllowBatchPublish: since(n.ServerVersion, 14),
	})
	if err != nil {
		return nil, fmt.Errorf("make the stream %s for %s: %w", s.name, strings.Join(s.subjects, ", "), err)
	}
	return s, nil
}

// Name is its name on the server.
func (s *Stream) Name() string { return s.name }

// Topics are the subjects that it takes.
func (s *Stream) Topics() []string { return s.subjects }

// Topic is a subject to publish to.
func (s *Stream) Topic() string { return publishSubject(s.subjects) }

// Address is how to connect through the given host:port; empty is the server's own.
func (s *Stream) Address(addr string) broker.Address {
	u := *s.n.address
	u.Host = cmp.Or(addr, u.Host)
	return broker.AddressOf(&u)
}

// publishSubject is the subject to give to who publishes to a stream: its first
// subject without wildcards, or a subject that its first pattern takes.
func publishSubject(subjects []string) string {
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
	infos, err := s.consumers(ctx)
	if err != nil {
		return nil, err
	}
	var list []broker.Consumer
	for _, info := range infos {
		backoff, err := s.backoff(ctx, info)
		if err != nil {
			return nil, err
		}
		list = append(list, broker.Consumer{
			Name: info.Name, Pending: int(info.NumPending), AckPending: info.NumAckPending, Redelivered: info.NumRedelivered,
			AckWait: info.Config.AckWait, Backoff: backoff, Durable: info.Config.Durable != "", Attended: info.PushBound || info.NumWaiting > 0,
		})
	}
	return list, nil
}

func (s *Stream) consumers(ctx context.Context) (list []*jetstream.ConsumerInfo, err error) {
	_, js, _ := s.n.links()
	stream, err := js.Stream(ctx, s.name)
	if s.absent(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the consumers of the stream %s: %w", s.name, err)
	}
	lister := stream.ListConsumers(ctx)
	for info := range lister.Info() {
		list = append(list, info)
	}
	if err := lister.Err(); err != nil {
		return nil, fmt.Errorf("list the consumers of the stream %s: %w", s.name, err)
	}
	return list, nil
}

// absent reports whether an error says that the roles have not made their stream yet.
func (s *Stream) absent(err error) bool {
	return s.theirs && errors.Is(err, jetstream.ErrStreamNotFound)
}
