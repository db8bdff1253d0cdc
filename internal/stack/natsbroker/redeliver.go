package natsbroker

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/broker"
)

// hastenPatience bounds the wait until the broker has taken what it is told, when
// the context does not.
const hastenPatience = 10 * time.Second

// Hasten has the broker deliver again, within the given time, what is not
// acknowledged by then, to the consumers that asked for a longer wait. What they
// asked for stays as it is: a client that declares its consumer again, as after a
// restart, is refused by the server where the two differ.
//
// A refusal (-NAK) with a delay does it, as a client would send one. The server
// goes by the stream sequence in the subject, passes over what is not
// outstanding, and of the consumer sequence asks only that it has been given
// out: nats-server, server/consumer.go, processNak; the subject and the delay are
// those of ADR-15 and of the nats.go client.
func (s *Stream) Hasten(ctx context.Context, within time.Duration) error {
	conn, _, _ := s.n.links()
	infos, err := s.consumers(ctx)
	if err != nil {
		return fmt.Errorf("hasten: %w", err)
	}
	for _, info := range infos {
		backoff, err := s.backoff(ctx, info)
		if err != nil {
			return fmt.Errorf("hasten: %w", err)
		}
		wait := max(info.Config.AckWait, backoff)
		if info.NumAckPending == 0 || wait <= within {
			continue
		}
		// The server adds to the delay what a message's step of the backoff is longer than ack_wait.
		// It takes a delay below zero.
		refusal := fmt.Appendf(nil, `-NAK {"delay": %d}`, (within - (wait - info.Config.AckWait)).Nanoseconds())
		for seq := info.AckFloor.Stream + 1; seq <= info.Delivered.Stream; seq++ {
			subject := fmt.Sprintf("$JS.ACK.%s.%s.1.%d.%d.%d.0", s.name, info.Name, seq, info.Delivered.Consumer, time.Now().UnixNano())
			if err := conn.Publish(subject, refusal); err != nil {
				return fmt.Errorf("hasten the consumer %s: %w", info.Name, err)
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, hastenPatience)
	defer cancel()
	if err := conn.FlushWithContext(ctx); err != nil {
		return fmt.Errorf("hasten the consumers of the stream %s: %w", s.name, err)
	}
	return nil
}

// Expel does nothing: a consumer has no place that somebody else could want.
func (s *Stream) Expel(context.Context, []broker.Member) error { return nil }
