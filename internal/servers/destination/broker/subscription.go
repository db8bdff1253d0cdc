package broker

import (
	"context"
	"log/slog"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
)

// RetryDelay is how long the built-in consumer waits before it subscribes again. The consumer also waits this long
// before it retries a message that it could not process.
const RetryDelay = 20 * time.Millisecond

// Subscription describes what the built-in consumer reads. The harness runs the built-in consumer if the target
// has no consumer of its own.
type Subscription struct {
	// URL is the broker's URL, with the address of the consumer's proxy.
	URL string
	// ConsumerName is the consumer's name on the broker.
	ConsumerName string
	// Stream is the name of the stream to read. It is used only on brokers that have streams (NATS).
	Stream string
	// Queues lists the queues to read. It is used only on brokers that have exchanges (RabbitMQ).
	Queues []string
	// HandleMessage processes one message. If it returns an error, the message must be delivered again.
	HandleMessage func(context.Context, Message) error
}

// Resubscribe calls consume in a loop until the context ends.
func Resubscribe(ctx context.Context, consume func() error) error {
	for {
		if err := consume(); err != nil {
			slog.Warn("consuming failed, starting again", "err", err)
		}
		if wait.Sleep(ctx, RetryDelay) != nil {
			return nil
		}
	}
}
