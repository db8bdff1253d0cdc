package parts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

// ackPatience is how long a publish waits for the broker's acknowledgement, and
// kafkaPatience how long with Kafka: its client asks where the topic is before it sends
// the first record.
const (
	ackPatience   = 250 * time.Millisecond
	kafkaPatience = 3 * ackPatience
)

// ErrUnroutable says that RabbitMQ had no queue for an event, or NATS no stream: it is
// nowhere.
var ErrUnroutable = errors.New("nothing there takes it")

// Broker publishes to the trial's topic, on whichever kind of broker its URL
// names. Its connection is made when it is first needed and renews itself. The
// zero value is ready. Close closes the connection.
type Broker struct {
	// Scattered has Kafka put events wherever it likes, without their orders' keys.
	Scattered bool
	// Hasty has Kafka answer nothing to what is published.
	Hasty bool
	// Buffered has Kafka's client keep what is sent until it is through, and send it again
	// where it is not: see [Broker.Flush].
	Buffered bool

	mu        sync.Mutex
	publisher publisher
}

// publisher is a connection to one kind of broker that renews itself.
type publisher interface {
	// publish returns nil when the broker has acknowledged that it keeps the event.
	publish(ctx context.Context, eventID string, data []byte) error
	// patience is how long that may take.
	patience() time.Duration
	// send does not wait for that.
	send(eventID string, data []byte) error
	close()
}

// Open begins to connect, so that the first event need not wait for it. The
// broker need not be up. The error is a bad address or none.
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
	case "http": // that of an endpoint of SQS
		b.publisher = openSQS(url, topic)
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

// Publish sends one event to the trial's topic and returns nil when the broker
// has acknowledged that it is stored. After an error it may be stored or not.
func (b *Broker) Publish(ctx context.Context, eventID string, data []byte) error {
	p, err := b.open()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.patience())
	defer cancel()
	if err := p.publish(ctx, eventID, data); err != nil {
		return fmt.Errorf("publish event %s: %w", eventID, err)
	}
	return nil
}

// several is a publisher that has up to ten events under way at once.
type several interface {
	publishAll(ctx context.Context, events []Event) (refused []string, err error)
}

// PublishAll sends up to ten events at once, which SQS and RabbitMQ are asked for here. It
// returns the ids of those that the broker refused, or does not say to have. After an error
// each of them may be stored or not.
func (b *Broker) PublishAll(ctx context.Context, events []Event) (refused []string, err error) {
	p, err := b.open()
	if err != nil {
		return nil, err
	}
	c, ok := p.(several)
	if !ok {
		return nil, errors.New("this broker takes one event at a time")
	}
	ctx, cancel := context.WithTimeout(ctx, p.patience())
	defer cancel()
	if refused, err = c.publishAll(ctx, events); err != nil {
		return nil, fmt.Errorf("publish %d events: %w", len(events), err)
	}
	return refused, nil
}

// Send sends one event to the trial's topic. Whether it arrives nobody tells.
func (b *Broker) Send(eventID string, data []byte) error {
	p, err := b.open()
	if err != nil {
		return err
	}
	if err := p.send(eventID, data); err != nil {
		return fmt.Errorf("send event %s: %w", eventID, err)
	}
	return nil
}

// Flush waits until all that was sent is through, which Kafka's client is asked for here.
// The error says that it is not, or not yet, when the time is over.
func (b *Broker) Flush(ctx context.Context, within time.Duration) error {
	p, err := b.open()
	if err != nil {
		return err
	}
	c, ok := p.(*kafkaClient)
	if !ok {
		return errors.New("the client of this broker keeps no events")
	}
	ctx, cancel := context.WithTimeout(ctx, within)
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
