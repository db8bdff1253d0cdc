package natsbroker

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// longestBackoff estimates the longest redelivery delay that currently applies to any unacknowledged message of a
// consumer. The delay comes from the consumer's backoff list. The result is 0 if no message was redelivered,
// because the server already reports the first delay as ack_wait. The last delay in the list would be a bad
// estimate. That delay is often an hour, and no message is redelivered often enough to reach it.
func (s *Stream) longestBackoff(ctx context.Context, info *jetstream.ConsumerInfo) (time.Duration, error) {
	steps := info.Config.BackOff
	if len(steps) == 0 || info.NumRedelivered == 0 || info.NumAckPending == 0 {
		return 0, nil
	}
	// The server counts deliveries for each consumer, not for each message.
	deliveries := int(info.Delivered.Consumer)
	redeliveries := deliveries - int(info.AckFloor.Consumer) - info.NumAckPending
	if info.Config.DeliverPolicy == jetstream.DeliverAllPolicy {
		all, err := s.countMessagesMatchingFilters(ctx, info.Config)
		if err != nil {
			return 0, fmt.Errorf("count the messages for the consumer %s: %w", info.Name, err)
		}
		redeliveries = min(redeliveries, deliveries-(all-int(info.NumPending)))
	}
	maxStep := max(1, redeliveries-(info.NumRedelivered-1)) // each other redelivered message used at least one redelivery
	return slices.Max(steps[:min(maxStep+1, len(steps))]), nil
}

// countMessagesMatchingFilters returns the number of messages in the stream that match a consumer's subject filters. No
// message is counted twice, because the filters of one consumer never overlap.
func (s *Stream) countMessagesMatchingFilters(ctx context.Context, c jetstream.ConsumerConfig) (n int, err error) {
	_, js, _ := s.broker.currentConnections()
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
