package natsbroker

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// nakFlushTimeout limits the wait until the server has received the NAKs.
const nakFlushTimeout = 10 * time.Second

// ForceRedelivery makes the server redeliver unacknowledged messages within the given time, to consumers that
// asked for a longer wait.
//
// ForceRedelivery does not change the consumers' configuration. A restarted client declares its consumer again,
// and the server would refuse that declaration if the configuration differed. Instead, ForceRedelivery sends a
// -NAK with a delay for each message, as a client would. The server finds the message by the stream sequence
// number in the NAK's subject, and ignores messages that are not waiting for an acknowledgement. The subject may
// contain any consumer sequence number that the server has already assigned (nats-server, server/consumer.go,
// processNak). The formats of the subject and the delay follow ADR-15 and the nats.go client.
func (s *Stream) ForceRedelivery(ctx context.Context, within time.Duration) error {
	conn, _, _ := s.broker.currentConnections()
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
		// The server lengthens the requested delay by the message's backoff step minus ack_wait. Subtract that
		// amount here to compensate. The server accepts a negative delay.
		nak := fmt.Appendf(nil, `-NAK {"delay": %d}`, (within - (wait - info.Config.AckWait)).Nanoseconds())
		for seq := info.AckFloor.Stream + 1; seq <= info.Delivered.Stream; seq++ {
			subject := fmt.Sprintf("$JS.ACK.%s.%s.1.%d.%d.%d.0", s.name, info.Name, seq, info.Delivered.Consumer, time.Now().UnixNano())
			if err := conn.Publish(subject, nak); err != nil {
				return fmt.Errorf("force redelivery for the consumer %s: %w", info.Name, err)
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, nakFlushTimeout)
	defer cancel()
	if err := conn.FlushWithContext(ctx); err != nil {
		return fmt.Errorf("force redelivery for the consumers of the stream %s: %w", s.name, err)
	}
	return nil
}

// RemoveMembers does nothing, because NATS has no consumer groups.
func (s *Stream) RemoveMembers(context.Context, []broker.Member) error { return nil }
