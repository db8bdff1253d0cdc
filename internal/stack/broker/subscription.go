package broker

import (
	"context"
	"log/slog"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// RetryDelay is how long the built-in consumer waits before it subscribes again, or before
// it retries a message that it could not apply.
const RetryDelay = 20 * time.Millisecond

// Subscription says what the built-in consumer reads. The harness runs that consumer for
// a target that has none.
type Subscription struct {
	// URL leads to the broker, through the consumer's proxy.
	URL string
	// Name is the consumer's name on the broker.
	Name string
	// Stream is the stream to read, where the broker has streams.
	Stream string
	// Queues are the queues to read, where the broker has exchanges.
	Queues []string
	// Apply handles one message. After an error the message must be delivered again.
	Apply func(context.Context, Message) error
}

// Resubscribe calls consume again whenever it returns, until the context ends.
func Resubscribe(ctx context.Context, consume func() error) error {
	for {
		if err := consume(); err != nil {
			slog.Warn("consuming failed, starting again", "err", err)
		}
		if server.Sleep(ctx, RetryDelay) != nil {
			return nil
		}
	}
}
