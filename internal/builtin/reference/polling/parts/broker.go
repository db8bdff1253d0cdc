package parts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

// ackTimeout is how long a publish waits for the broker's acknowledgement. With a shorter one, a busy machine would cause duplicates.
const ackTimeout = BatchTimeout * 3 / 4

// ErrUnroutable means that no RabbitMQ queue or NATS stream received an event, so the event is not stored.
var ErrUnroutable = errors.New("no queue or stream received the event")

// Broker is a client that publishes events to the trial's topic. The scheme of the broker's URL selects
// the protocol. The client connects on first use, and reconnects by itself. The zero value is ready to
// use.
type Broker struct {
	// WithoutPartitionKeys makes the client publish to Kafka without keys, so events go to any partition.
	WithoutPartitionKeys bool
	// WithoutAcks makes the client publish to Kafka with acks=0.
	WithoutAcks bool
	// BuffersEvents lets Kafka's client buffer the events and retry them by itself. See [Broker.Flush].
	BuffersEvents bool
	// IgnoresStatus makes the client take any answer of the destination for an acknowledgement. See [refusal].
	IgnoresStatus bool

	mu        sync.Mutex
	publisher publisher
}

// publisher is the client for one kind of broker. It reconnects by itself.
type publisher interface {
	// publish returns nil after the broker has acknowledged that the event is stored.
	publish(ctx context.Context, eventID string, data []byte) error
	// sendWithoutAck sends the event and does not wait for an acknowledgement.
	sendWithoutAck(eventID string, data []byte) error
	close()
}

// sendFunc is the publisher for a destination that answers each event, and to which the client connects on demand. The
// function returns nil after the destination has accepted the event, and a [refusal] after any other answer.
type sendFunc func(ctx context.Context, eventID string, data []byte) error

func (send sendFunc) publish(ctx context.Context, eventID string, data []byte) error {
	return send(ctx, eventID, data)
}

// sendWithoutAck ignores the result, because the destination always answers.
func (send sendFunc) sendWithoutAck(eventID string, data []byte) error {
	ctx, cancel := context.WithTimeout(context.Background(), ackTimeout)
	defer cancel()
	_ = send(ctx, eventID, data)
	return nil
}

func (sendFunc) close() {}

// Open starts to connect to the broker, so that the first event does not have to wait for a connection. Open fails
// only if the broker's address is missing or invalid. A broker that is down causes no error.
func (b *Broker) Open() error {
	_, err := b.open()
	return err
}

func (b *Broker) open() (publisher, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.publisher != nil {
		return b.publisher, nil
	}
	url, topic, err := brokerSettings()
	if err != nil {
		return nil, err
	}
	switch scheme, _, _ := strings.Cut(url, "://"); scheme {
	case "nats":
		p, err := openNATS(url, topic)
		if err != nil {
			return nil, err
		}
		b.publisher = p
	case "amqp":
		b.publisher = openRabbit(url, topic)
	case "http":
		if strings.HasPrefix(topic, "/") { // the name of an SQS queue has no slash
			b.publisher = sendFunc((&httpClient{url: url + topic}).post)
		} else {
			b.publisher = openSQS(url, topic)
		}
	case "redis":
		b.publisher = openRedis(url, topic)
	case "smtp":
		b.publisher = sendFunc(mailClient{addr: strings.TrimPrefix(url, "smtp://"), recipient: topic}.send)
	case "kafka":
		p, err := openKafka(url, topic, b)
		if err != nil {
			return nil, err
		}
		b.publisher = p
	default:
		return nil, fmt.Errorf("there is no client for a broker at %s://", scheme)
	}
	return b.publisher, nil
}

// Publish sends one event to the trial's topic. It returns nil after the broker has acknowledged that the event is
// stored. After an error, the event may or may not be stored.
func (b *Broker) Publish(ctx context.Context, eventID string, data []byte) error {
	p, err := b.open()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ackTimeout)
	defer cancel()
	err = p.publish(ctx, eventID, data)
	switch _, isRefusal := errors.AsType[refusal](err); {
	case err == nil, isRefusal && b.IgnoresStatus:
		return nil
	case isAboutMessage(err):
		return &RejectedError{eventID, err}
	}
	return fmt.Errorf("publish event %s: %w", eventID, err)
}

// batchPublisher is a publisher that can send up to ten events at once.
type batchPublisher interface {
	publishAll(ctx context.Context, events []Event) (refused []string, err error)
}

// PublishAll sends up to ten events at once, on SQS or RabbitMQ. It returns the ids of the events that the broker
// refused or did not confirm. After an error, each event may or may not be stored.
func (b *Broker) PublishAll(ctx context.Context, events []Event) (refused []string, err error) {
	p, err := b.open()
	if err != nil {
		return nil, err
	}
	c, ok := p.(batchPublisher)
	if !ok {
		return nil, errors.New("this broker takes one event at a time")
	}
	ctx, cancel := context.WithTimeout(ctx, ackTimeout)
	defer cancel()
	if refused, err = c.publishAll(ctx, events); err != nil {
		return nil, fmt.Errorf("publish %d events: %w", len(events), err)
	}
	return refused, nil
}

// SendWithoutAck sends one event to the trial's topic, and does not check that it arrives.
func (b *Broker) SendWithoutAck(eventID string, data []byte) error {
	p, err := b.open()
	if err != nil {
		return err
	}
	if err := p.sendWithoutAck(eventID, data); err != nil {
		return fmt.Errorf("send event %s: %w", eventID, err)
	}
	return nil
}

// Flush waits until Kafka's client has delivered all buffered events. It returns an error if the timeout comes
// first.
func (b *Broker) Flush(ctx context.Context, timeout time.Duration) error {
	p, err := b.open()
	if err != nil {
		return err
	}
	c, ok := p.(*kafkaClient)
	if !ok {
		return errors.New("the client of this broker has no buffer to flush")
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := c.client.Flush(ctx); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	return nil
}

// Close closes the connection, if there is one.
func (b *Broker) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.publisher != nil {
		b.publisher.close()
	}
	b.publisher = nil
}
