package parts

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
)

// Delivery is a message that the broker has given to a consumer and waits to hear
// of.
type Delivery interface {
	// EventID is empty when the message has none.
	EventID() string
	Data() []byte
	// Number is the broker's own for the message, another one for each repeat.
	Number() (uint64, error)
	// Ack says that the message is done with.
	Ack() error
	// Nak asks for it again.
	Nak() error
	// Drop says that it will never be done.
	Drop() error
}

// Inbox takes the messages of the trial's topic for one consumer, from whichever
// kind of broker its URL names. What is taken and not acknowledged comes again, also
// to another process. It has a connection of its own, subscribes when it is first
// asked for a message, and subscribes again after a loss. Close closes it.
type Inbox struct {
	// Name is the consumer's name, by which the broker remembers what it has had.
	Name string
	// MakesStream has it make the stream of NATS. The queues of other brokers it always
	// makes.
	MakesStream bool

	source source
}

// source is a subscription on one kind of broker, and renews itself.
type source interface {
	next(ctx context.Context) (Delivery, error)
	close()
}

// Next waits for a message until ctx ends. The caller acknowledges it. Neither
// a message nor an error means that the wait was interrupted and goes on with
// the next call.
func (i *Inbox) Next(ctx context.Context) (Delivery, error) {
	if i.source == nil {
		if err := i.open(); err != nil {
			return nil, err
		}
	}
	d, err := i.source.next(ctx)
	if err != nil {
		return nil, fmt.Errorf("wait for a message as %s: %w", i.Name, err)
	}
	return d, nil
}

// NextOrder is [Inbox.Next] for a message with an event id and an order. It drops any other, and
// returns no message then.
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
		s, err := openNATSInbox(i.Name, url, topic, i.MakesStream)
		if err != nil {
			return err
		}
		i.source = s
	case "amqp":
		i.source = &rabbitInbox{name: i.Name, url: url, exchange: topic}
	case "http": // that of an endpoint of SQS
		i.source = sqsInbox{newSQSQueues(url, topic), i.Name}
	case "kafka":
		s, err := openKafkaInbox(i.Name, url, topic)
		if err != nil {
			return err
		}
		i.source = s
	default:
		return fmt.Errorf("there is no client for a broker at %s://", scheme)
	}
	return nil
}

// Close stops taking messages and closes the connection.
func (i *Inbox) Close() {
	if i.source != nil {
		i.source.close()
	}
	i.source = nil
}
