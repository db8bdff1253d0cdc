// Package driver binds each kind of broker to the package that implements it. It is the
// only place that imports all those packages. The plain facts are in package brokers.
package driver

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/kafkabroker"
	"github.com/outboxtest/outboxtest/internal/stack/natsbroker"
	"github.com/outboxtest/outboxtest/internal/stack/rabbitbroker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
	"github.com/outboxtest/outboxtest/internal/stack/sqsbroker"
)

// Driver holds the entry points of one broker's package.
type Driver struct {
	// Start starts a server or connects to an external one. The broker that it returns
	// also knows the codec for its protocol.
	Start func(context.Context, server.Options) (broker.Broker, error)
	// Drop removes a stream that a killed harness has left on an external server.
	Drop func(context.Context, server.Resource) error
	// Consume runs the built-in consumer until the context ends.
	Consume func(context.Context, broker.Subscription) error
}

// Of returns the driver for a kind of [brokers.All].
func Of(kind brokers.Kind) Driver {
	return map[brokers.Kind]Driver{
		brokers.NATS:     {asInterface(natsbroker.Start), natsbroker.Drop, natsbroker.Consume},
		brokers.RabbitMQ: {asInterface(rabbitbroker.Start), rabbitbroker.Drop, rabbitbroker.Consume},
		brokers.Kafka:    {asInterface(kafkabroker.Start), kafkabroker.Drop, kafkabroker.Consume},
		brokers.SQS:      {asInterface(sqsbroker.Start), sqsbroker.Drop, sqsbroker.Consume},
	}[kind]
}

// asInterface makes a failed start return a nil interface, not one that holds a nil pointer.
func asInterface[B broker.Broker](start func(context.Context, server.Options) (B, error)) func(context.Context, server.Options) (broker.Broker, error) {
	return func(ctx context.Context, o server.Options) (broker.Broker, error) {
		b, err := start(ctx, o)
		if err != nil {
			return nil, err
		}
		return b, nil
	}
}
