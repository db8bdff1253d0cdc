package natsbroker

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// flushTimeout limits the wait until the server has received the NAKs.
const flushTimeout = 10 * time.Second

// ForceRedelivery makes the server redeliver unacknowledged messages within the given time, to consumers that
// asked for a longer wait. It does not change the consumers' configuration. A restarted client declares its
// consumer again, and the server would refuse it if the configuration differed.
//
// Instead it sends a -NAK with a delay for each message, as a client would. The server finds the message by the
// stream sequence in the subject, and ignores messages that are not outstanding. It accepts any consumer sequence
// that it has already assigned (nats-server, server/consumer.go, processNak). The subject and the delay follow
// ADR-15 and the nats.go client.
func (s *Stream) ForceRedelivery(ctx context.Context, within time.Duration) error {
	conn, _, _ := s.broker.clients()
	infos, err := s.consumerInfos(ctx)
	if err != nil {
		return fmt.Errorf("force redelivery: %w", err)
	}
	for _, info := range infos {
		backoff, err := s.longestBackoff(ctx, info)
		if err != nil {
			return fmt.Errorf("force redelivery: %w", err)
		}
		wait := max(info.Config.AckWait, backoff)
		if info.NumAckPending == 0 || wait <= within {
			continue
		}
		// The server adds the difference between a message's backoff step and ack_wait to the delay, so that
		// difference is subtracted here. The server accepts a negative delay.
		nak := fmt.Appendf(nil, `-NAK {"delay": %d}`, (within - (wait - info.Config.AckWait)).Nanoseconds())
		for seq := info.AckFloor.Stream + 1; seq <= info.Delivered.Stream; seq++ {
			subject := fmt.Sprintf("$JS.ACK.%s.%s.1.%d.%d.%d.0", s.name, info.Name, seq, info.Delivered.Consumer, time.Now().UnixNano())
			if err := conn.Publish(subject, nak); err != nil {
				return fmt.Errorf("force redelivery for the consumer %s: %w", info.Name, err)
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	if err := conn.FlushWithContext(ctx); err != nil {
		return fmt.Errorf("force redelivery for the consumers of the stream %s: %w", s.name, err)
	}
	return nil
}

// RemoveMembers does nothing, because NATS has no consumer groups.
func (s *Stream) RemoveMembers(context.Context, []broker.Member) error { return nil }
