// Package driver connects each kind of broker with the package that implements it. No other package imports all
// those implementations. Plain data about each broker, such as its default port, is in package brokers.
package driver

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/host/isolate/login"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/httpbroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/kafkabroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/natsbroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/nobroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/rabbitbroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/redisbroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/smtpbroker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/sqsbroker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Driver holds the entry points of one broker's package.
type Driver struct {
	// Start starts a server or connects to an external one. The returned broker also provides the decoder for its
	// protocol.
	Start func(context.Context, server.Options) (broker.Broker, error)
	// Drop removes a stream that a killed harness has left on an external server. It is nil if there are no such servers.
	Drop func(context.Context, server.Resource) error
	// Consume runs the built-in consumer until the context ends. It is nil if messages end at the destination.
	Consume func(context.Context, broker.Subscription) error
	// Login replaces the login of an isolated client with the trial's. It is nil if the server takes any client as it comes.
	Login func(login.Account) login.Handshake
}

// Of returns the driver for a kind of broker. The kind must be one of those in [brokers.All].
func Of(kind brokers.Kind) Driver {
	return map[brokers.Kind]Driver{
		brokers.NATS:     {returningBrokerInterface(natsbroker.Start), natsbroker.Drop, natsbroker.Consume, login.NATS},
		brokers.RabbitMQ: {returningBrokerInterface(rabbitbroker.Start), rabbitbroker.Drop, rabbitbroker.Consume, login.AMQP},
		brokers.Kafka:    {returningBrokerInterface(kafkabroker.Start), kafkabroker.Drop, kafkabroker.Consume, nil},
		brokers.SQS:      {returningBrokerInterface(sqsbroker.Start), sqsbroker.Drop, sqsbroker.Consume, nil},
		brokers.Redis:    {Start: returningBrokerInterface(redisbroker.Start), Consume: redisbroker.Consume},
		brokers.HTTP:     {Start: returningBrokerInterface(httpbroker.Start)},
		brokers.SMTP:     {Start: returningBrokerInterface(smtpbroker.Start)},
		brokers.None:     {Start: returningBrokerInterface(nobroker.Start)},
	}[kind]
}

// returningBrokerInterface wraps a start function so that it returns a [broker.Broker]. After an error the result is a nil
// interface, and not an interface that holds a nil pointer.
func returningBrokerInterface[B broker.Broker](start func(context.Context, server.Options) (B, error)) func(context.Context, server.Options) (broker.Broker, error) {
	return func(ctx context.Context, o server.Options) (broker.Broker, error) {
		b, err := start(ctx, o)
		if err != nil {
			return nil, err
		}
		return b, nil
	}
}
