package natsbroker

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// backoff is the longest step of a consumer's backoff that an unacknowledged message may have come
// to; 0 where none was delivered twice, since the server shows the first step as ack_wait. The last
// step would not do in its place: it is often an hour, and no message gets there.
func (s *Stream) backoff(ctx context.Context, info *jetstream.ConsumerInfo) (time.Duration, error) {
	steps := info.Config.BackOff
	if len(steps) == 0 || info.NumRedelivered == 0 || info.NumAckPending == 0 {
		return 0, nil
	}
	// The server counts a consumer's deliveries, and does not tell those of one message.
	deliveries := int(info.Delivered.Consumer)
	repeats := deliveries - int(info.AckFloor.Consumer) - info.NumAckPending
	if info.Config.DeliverPolicy == jetstream.DeliverAllPolicy {
		all, err := s.messagesFor(ctx, info.Config)
		if err != nil {
			return 0, fmt.Errorf("count the messages for the consumer %s: %w", info.Name, err)
		}
		repeats = min(repeats, deliveries-(all-int(info.NumPending)))
	}
	most := max(1, repeats-(info.NumRedelivered-1)) // each of the others had one repeat at least
	return slices.Max(steps[:min(most+1, len(steps))]), nil
}

// messagesFor counts the messages of the stream that pass a consumer's filters, which never overlap.
func (s *Stream) messagesFor(ctx context.Context, c jetstream.ConsumerConfig) (n int, err error) {
	_, js, _ := s.n.links()
	stream, err := js.Stream(ctx, s.name)
	if err != nil {
		return 0, err
	}
	filters := c.FilterSubjects
	if c.FilterSubject != "" {
		filters = []string{c.FilterSubject}
	}
	if len(filters) == 0 {
		return int(stream.CachedInfo().State.Msgs), nil
	}
	for _, filter := range filters {
		info, err := stream.Info(ctx, jetstream.WithSubjectFilter(filter))
		if err != nil {
			return 0, err
		}
		for _, count := range info.State.Subjects {
			n += int(count)
		}
	}
	return n, nil
}
