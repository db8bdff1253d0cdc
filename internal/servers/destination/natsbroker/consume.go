package natsbroker

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// Consume runs the built-in consumer until the context ends. Its connection reconnects by itself.
func Consume(ctx context.Context, sub broker.Subscription) error {
	conn, err := nats.Connect(sub.URL, nats.MaxReconnects(-1), nats.ReconnectWait(20*time.Millisecond), nats.RetryOnFailedConnect(true))
	if err != nil {
		return fmt.Errorf("connect to the broker: %w", err)
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return fmt.Errorf("use JetStream: %w", err)
	}
	return broker.Resubscribe(ctx, func() error { return consume(ctx, js, sub) })
}

// consume passes each message of the stream to sub.Apply, until an error occurs.
func consume(ctx context.Context, js jetstream.JetStream, sub broker.Subscription) error {
	durable, err := js.CreateOrUpdateConsumer(ctx, sub.Stream, jetstream.ConsumerConfig{
		Durable: sub.ConsumerName, AckPolicy: jetstream.AckExplicitPolicy, AckWait: 300 * time.Millisecond,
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
		if sub.HandleMessage(ctx, broker.Message{Topic: m.Subject(), Key: m.Subject(), Header: m.Headers(), Data: m.Data()}) != nil {
			if err := m.NakWithDelay(broker.RetryDelay); err != nil {
				return fmt.Errorf("nak: %w", err)
			}
			continue
		}
		if err := m.Ack(); err != nil {
			return fmt.Errorf("ack: %w", err)
		}
	}
}
