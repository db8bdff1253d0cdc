package roles

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/manifest"
)

// openNATS makes a connection that mends itself; the caller closes it.
func openNATS(url string) (jetstream.JetStream, error) {
	nc, err := nats.Connect(url, nats.MaxReconnects(-1), nats.ReconnectWait(20*time.Millisecond), nats.RetryOnFailedConnect(true))
	if err != nil {
		return nil, fmt.Errorf("connect to the broker: %w", err)
	}
	js, err := jetstream.New(nc)
	if err != nil {
		nc.Close()
		return nil, fmt.Errorf("use JetStream: %w", err)
	}
	return js, nil
}

// consumeNATS gives each message of a stream to apply until something fails.
func consumeNATS(ctx context.Context, js jetstream.JetStream, stream string, apply func(context.Context, manifest.Message) error) error {
	durable, err := js.CreateOrUpdateConsumer(ctx, stream, jetstream.ConsumerConfig{
		Durable: ConsumerName, AckPolicy: jetstream.AckExplicitPolicy, AckWait: 300 * time.Millisecond,
	})
	if err != nil {
		return fmt.Errorf("create the consumer: %w", err)
	}
	messages, err := durable.Messages()
	if err != nil {
		return fmt.Errorf("consume: %w", err)
	}
	defer messages.Stop()
	for {
		m, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return fmt.Errorf("next message: %w", err)
		}
		if apply(ctx, manifest.Message{Topic: m.Subject(), Key: m.Subject(), Header: m.Headers(), Body: m.Data()}) != nil {
			if err := m.NakWithDelay(deliverAgainAfter); err != nil {
				return fmt.Errorf("nak: %w", err)
			}
			continue
		}
		if err := m.Ack(); err != nil {
			return fmt.Errorf("ack: %w", err)
		}
	}
}
