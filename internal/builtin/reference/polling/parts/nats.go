package parts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/targets"
)

const (
	// natsAckWait is how long NATS waits for an acknowledgement before it redelivers a message.
	natsAckWait      = 300 * time.Millisecond
	subscribeTimeout = 500 * time.Millisecond
)

// natsClient is a connection to NATS. If NATS is down, the client keeps trying to connect.
type natsClient struct {
	conn  *nats.Conn
	js    jetstream.JetStream
	topic string
}

func openNATS(url, topic string) (*natsClient, error) {
	conn, err := nats.Connect(url,
		nats.Name(instanceName()),
		nats.Timeout(500*time.Millisecond),
		nats.RetryOnFailedConnect(true),
		nats.MaxReconnects(-1),
		// A client that tries all the time is never idle, and the clock could not skip its outage.
		nats.CustomReconnectDelay(func(attempts int) time.Duration { return min(time.Duration(attempts)*minPause, maxErrorPause) }),
		// While the connection is down, a publish fails at once. Otherwise the event would wait in a memory
		// buffer, which is lost if the process dies.
		nats.ReconnectBufSize(-1),
		// Pings detect a connection that died without an error.
		nats.PingInterval(300*time.Millisecond),
		nats.MaxPingsOutstanding(2),
	)
	if err != nil {
		return nil, fmt.Errorf("connect to NATS: %w", err)
	}
	js, err := jetstream.New(conn)
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("use JetStream: %w", err)
	}
	return &natsClient{conn: conn, js: js, topic: topic}, nil
}

func (c *natsClient) publish(ctx context.Context, eventID string, data []byte) error {
	_, err := c.js.PublishMsg(ctx, natsMessage(c.topic, eventID, data), jetstream.WithRetryAttempts(0))
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		return ErrUnroutable
	}
	return err
}

func (c *natsClient) sendWithoutAck(eventID string, data []byte) error {
	return c.conn.PublishMsg(natsMessage(c.topic, eventID, data))
}

func (c *natsClient) close() { c.conn.Close() }

func natsMessage(topic, eventID string, data []byte) *nats.Msg {
	msg := nats.NewMsg(topic)
	msg.Header.Set(EventIDHeader, eventID)
	msg.Data = data
	return msg
}

// natsInbox is a durable pull consumer.
type natsInbox struct {
	name, stream  string
	createsStream bool // create the stream if it is missing
	client        *natsClient
	messages      natsMessages
}

// natsMessages is the part of [jetstream.MessagesContext] that an inbox uses.
type natsMessages interface {
	Next(...jetstream.NextOpt) (jetstream.Msg, error)
	Stop()
}

// singlePulls asks for one message at a time. A continuous pull always expects the server's heartbeats, and those would keep a
// run off the clock that skips.
type singlePulls struct{ durable jetstream.Consumer }

func (singlePulls) Stop() {}

func (p singlePulls) Next(...jetstream.NextOpt) (jetstream.Msg, error) {
	return p.durable.Next(jetstream.FetchMaxWait(500 * time.Millisecond))
}

func openNATSInbox(name, url, topic string, createsStream bool) (*natsInbox, error) {
	stream, err := requiredEnv(targets.EnvStream)
	if err != nil {
		return nil, err
	}
	client, err := openNATS(url, topic)
	if err != nil {
		return nil, err
	}
	return &natsInbox{name: name, stream: stream, createsStream: createsStream, client: client}, nil
}

func (i *natsInbox) next(ctx context.Context) (Delivery, error) {
	if i.messages == nil {
		if err := i.subscribe(ctx); err != nil {
			return nil, err
		}
	}
	msg, err := i.messages.Next(jetstream.NextContext(ctx))
	switch {
	case err == nil:
		return natsDelivery{msg}, nil
	case ctx.Err() != nil, errors.Is(err, jetstream.ErrNoHeartbeat), errors.Is(err, nats.ErrTimeout):
		return nil, nil
	default:
		i.messages.Stop()
		i.messages = nil
		return nil, err
	}
}

// subscribe creates the durable consumer if it is missing, and starts to pull messages.
func (i *natsInbox) subscribe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, subscribeTimeout)
	defer cancel()
	if i.createsStream {
		if _, err := i.client.js.CreateStream(ctx, jetstream.StreamConfig{Name: i.stream, Subjects: []string{i.client.topic}}); err != nil {
			return fmt.Errorf("create the stream %s: %w", i.stream, err)
		}
	}
	durable, err := i.client.js.CreateOrUpdateConsumer(ctx, i.stream, jetstream.ConsumerConfig{
		Durable:       i.name,
		FilterSubject: i.client.topic,
		AckPolicy:     jetstream.AckExplicitPolicy,
		AckWait:       natsAckWait,
	})
	if err != nil {
		return fmt.Errorf("create the durable consumer on the stream %s: %w", i.stream, err)
	}
	if os.Getenv("OUTBOXTEST_CLOCK") != "" {
		i.messages = singlePulls{durable}
		return nil
	}
	i.messages, err = durable.Messages(
		jetstream.PullMaxMessages(10),
		jetstream.PullExpiry(5*time.Second),
		jetstream.PullHeartbeat(500*time.Millisecond))
	if err != nil {
		i.messages = nil
		return fmt.Errorf("pull: %w", err)
	}
	return nil
}

func (i *natsInbox) close() {
	if i.messages != nil {
		i.messages.Stop()
	}
	i.client.close()
}

type natsDelivery struct{ msg jetstream.Msg }

func (d natsDelivery) EventID() string { return d.msg.Headers().Get(EventIDHeader) }
func (d natsDelivery) Data() []byte    { return d.msg.Data() }
func (d natsDelivery) Ack() error      { return d.msg.Ack() }
func (d natsDelivery) Nak() error      { return d.msg.Nak() }
func (d natsDelivery) Drop() error     { return d.msg.Term() }

func (d natsDelivery) BrokerNumber() (uint64, error) {
	meta, err := d.msg.Metadata()
	if err != nil {
		return 0, err
	}
	return meta.Sequence.Stream, nil
}
