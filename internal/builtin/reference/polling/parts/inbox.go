package parts

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
)

// Delivery is a message that a consumer has received and not yet acknowledged.
type Delivery interface {
	// EventID returns "" if the message has no event id.
	EventID() string
	Data() []byte
	// BrokerNumber returns the number that the broker has assigned to the message. An event that is published
	// twice has two numbers.
	BrokerNumber() (uint64, error)
	// Ack tells the broker that the message is processed.
	Ack() error
	// Nak asks the broker to deliver the message again.
	Nak() error
	// Drop tells the broker that the message can never be processed.
	Drop() error
}

// Inbox receives the messages of the trial's topic for one consumer. The scheme of the broker's URL selects NATS,
// RabbitMQ, Kafka, SQS or Redis. The broker redelivers an unacknowledged message, possibly to another process. An Inbox
// has its own connection. An Inbox subscribes on first use, and again after a connection loss.
type Inbox struct {
	// Name is the consumer's name. The broker tracks the consumer's progress under this name.
	Name string
	// CreatesStream makes the inbox create the NATS stream. On other brokers the inbox always creates its queue.
	CreatesStream bool

	subscription subscription
}

// subscription receives messages from one kind of broker. It reconnects by itself.
type subscription interface {
	next(ctx context.Context) (Delivery, error)
	close()
}

// Next waits for a message until ctx ends. The caller must acknowledge the message. If both results are nil, the
// wait was interrupted and the caller should call Next again.
func (i *Inbox) Next(ctx context.Context) (Delivery, error) {
	if i.subscription == nil {
		if err := i.open(); err != nil {
			return nil, err
		}
	}
	d, err := i.subscription.next(ctx)
	if err != nil {
		return nil, fmt.Errorf("wait for a message as %s: %w", i.Name, err)
	}
	return d, nil
}

// NextOrder is like [Inbox.Next], and also returns the order that the message announces. If the message has no
// event id or no order, NextOrder drops the message and returns nil.
func (i *Inbox) NextOrder(ctx context.Context) (msg Delivery, order string, err error) {
	if msg, err = i.Next(ctx); err != nil || msg == nil {
		return nil, "", err
	}
	if msg.EventID() == "" {
		slog.Warn("dropped a message without an event id", "consumer", i.Name)
		return nil, "", msg.Drop()
	}
	if order, err = OrderOf(msg.Data()); err != nil {
		slog.Warn("dropped an unreadable event", "consumer", i.Name, "event", msg.EventID(), "error", err)
		return nil, "", msg.Drop()
	}
	return msg, order, nil
}

func (i *Inbox) open() error {
	url, topic, err := brokerSettings()
	if err != nil {
		return err
	}
	switch scheme, _, _ := strings.Cut(url, "://"); scheme {
	case "nats":
		s, err := openNATSInbox(i.Name, url, topic, i.CreatesStream)
		if err != nil {
			return err
		}
		i.subscription = s
	case "amqp":
		i.subscription = &rabbitInbox{name: i.Name, url: url, exchange: topic}
	case "http": // an SQS endpoint
		i.subscription = sqsInbox{newSQSQueues(url, topic), i.Name}
	case "redis":
		i.subscription = &redisInbox{redisClient: &redisClient{url: url, stream: topic}, group: i.Name}
	case "kafka":
		s, err := openKafkaInbox(i.Name, url, topic)
		if err != nil {
			return err
		}
		i.subscription = s
	default:
		return fmt.Errorf("there is no client for a broker at %s://", scheme)
	}
	return nil
}

// Close ends the subscription and closes the connection.
func (i *Inbox) Close() {
	if i.subscription != nil {
		i.subscription.close()
	}
	i.subscription = nil
}
