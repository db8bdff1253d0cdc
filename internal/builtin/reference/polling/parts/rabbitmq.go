package parts

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

const (
	rabbitDialTimeout = 500 * time.Millisecond
	// rabbitHeartbeatInterval is the shortest heartbeat interval that AMQP allows. A connection that misses
	// several heartbeats counts as dead.
	rabbitHeartbeatInterval = time.Second
	// rabbitCloseTimeout is how long the client waits for RabbitMQ to confirm the closing of a connection.
	rabbitCloseTimeout = 50 * time.Millisecond
	// routingKey is used for every event. The queues are bound to all routing keys.
	routingKey = "orders"
)

// maxUnconfirmedEvents is how many events are published before the client waits for a publisher confirm.
const maxUnconfirmedEvents = 10

// rabbitSession is a connection to RabbitMQ with its one channel.
type rabbitSession struct {
	conn    *amqp.Connection
	channel *amqp.Channel
}

func dialRabbit(url string) (*rabbitSession, error) {
	properties := amqp.NewConnectionProperties()
	properties.SetClientConnectionName(instanceName())
	conn, err := amqp.DialConfig(url, amqp.Config{Heartbeat: rabbitHeartbeatInterval, Dial: amqp.DefaultDial(rabbitDialTimeout), Properties: properties})
	if err != nil {
		return nil, fmt.Errorf("connect to RabbitMQ: %w", err)
	}
	channel, err := conn.Channel()
	if err != nil {
		_ = conn.CloseDeadline(time.Now().Add(rabbitCloseTimeout))
		return nil, fmt.Errorf("open a channel: %w", err)
	}
	return &rabbitSession{conn, channel}, nil
}

func (s *rabbitSession) close() { _ = s.conn.CloseDeadline(time.Now().Add(rabbitCloseTimeout)) }

// rabbitClient publishes on a channel with publisher confirms. After any failure the client opens a new
// connection, because it cannot know which messages of the old connection were stored.
type rabbitClient struct {
	url, exchange string

	mu                 sync.Mutex
	session            *rabbitSession
	unroutableMessages chan amqp.Return
	channelErrors      chan *amqp.Error
}

// openRabbit returns a client and tries to connect it. If connecting fails, the first publish tries again.
func openRabbit(url, exchange string) *rabbitClient {
	c := &rabbitClient{url: url, exchange: exchange}
	_ = c.connect(context.Background())
	return c
}

// connect opens a connection and a channel if the client has none. If ctx ends while connecting, the new
// connection is still kept for the next publish. Otherwise a relay on a slow machine would do nothing but
// reconnect.
func (c *rabbitClient) connect(ctx context.Context) error {
	if c.session != nil {
		return ctx.Err()
	}
	s, err := dialRabbit(c.url)
	if err != nil {
		return err
	}
	if err := s.channel.Confirm(false); err != nil {
		s.close()
		return fmt.Errorf("ask for confirms: %w", err)
	}
	// If no queue receives a message, RabbitMQ sends the message back to the publisher. The client library puts
	// such a message on this Go channel before it reports the publisher confirm for the message.
	c.unroutableMessages = s.channel.NotifyReturn(make(chan amqp.Return, maxUnconfirmedEvents))
	c.channelErrors = s.channel.NotifyClose(make(chan *amqp.Error, 1))
	c.session = s
	return ctx.Err()
}

// publish sends one event with the mandatory flag, and waits for the confirm. Without that flag, RabbitMQ confirms
// and drops an event that no queue receives.
func (c *rabbitClient) publish(ctx context.Context, eventID string, data []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.connect(ctx); err != nil {
		return err
	}
	confirm, err := c.startPublish(ctx, eventID, data)
	if err != nil {
		return err
	}
	confirmed, err := confirm.WaitContext(ctx)
	if err != nil || !confirmed {
		err = errors.Join(err, c.whyChannelClosed(), errors.New("the broker did not confirm it"))
		c.dropSession()
		return err
	}
	if len(c.unroutableEventIDs()) > 0 {
		return ErrUnroutable
	}
	return nil
}

// whyChannelClosed returns the error with which the broker has closed the channel, or nil. The client library reports
// that error before it ends the waits for confirms.
func (c *rabbitClient) whyChannelClosed() error {
	select {
	case err := <-c.channelErrors:
		if err != nil {
			return err
		}
	default:
	}
	return nil
}

// startPublish sends an event, and returns a handle with which the caller can wait for the publisher confirm.
func (c *rabbitClient) startPublish(ctx context.Context, eventID string, data []byte) (*amqp.DeferredConfirmation, error) {
	const mandatory, immediate = true, false
	confirm, err := c.session.channel.PublishWithDeferredConfirmWithContext(ctx, c.exchange, routingKey, mandatory, immediate, rabbitMessage(eventID, data))
	if err != nil {
		c.dropSession()
	}
	return confirm, err
}

// publishAll sends all events before it waits for the first publisher confirm. The broker may confirm the events
// in any order, may confirm several at once, or may never confirm them.
func (c *rabbitClient) publishAll(ctx context.Context, events []Event) (refused []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	confirms := make([]*amqp.DeferredConfirmation, len(events))
	for i, e := range events {
		if confirms[i], err = c.startPublish(ctx, e.ID, e.Payload); err != nil {
			return nil, err
		}
	}
	for i, confirm := range confirms {
		if confirmed, err := confirm.WaitContext(ctx); err != nil || !confirmed {
			refused = append(refused, events[i].ID)
		}
	}
	unconfirmed := len(refused) > 0
	refused = append(refused, c.unroutableEventIDs()...)
	if unconfirmed {
		c.dropSession()
	}
	return refused, nil
}

// unroutableEventIDs lists the events that RabbitMQ confirmed but sent back, because no queue received them.
func (c *rabbitClient) unroutableEventIDs() (ids []string) {
	for {
		select {
		case r, open := <-c.unroutableMessages:
			if !open {
				return ids
			}
			id, _ := r.Headers[EventIDHeader].(string)
			ids = append(ids, id)
		default:
			return ids
		}
	}
}

func (c *rabbitClient) sendWithoutAck(eventID string, data []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.connect(context.Background()); err != nil {
		return err
	}
	if err := c.session.channel.Publish(c.exchange, routingKey, false, false, rabbitMessage(eventID, data)); err != nil {
		c.dropSession()
		return err
	}
	return nil
}

func (c *rabbitClient) dropSession() {
	c.session.close()
	c.session = nil
}

func (c *rabbitClient) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != nil {
		c.dropSession()
	}
}

func rabbitMessage(eventID string, data []byte) amqp.Publishing {
	return amqp.Publishing{Headers: amqp.Table{EventIDHeader: eventID}, DeliveryMode: amqp.Persistent, ContentType: "application/json", Body: data}
}

// rabbitInbox reads a durable queue, which it declares and binds to the exchange.
type rabbitInbox struct {
	name, url, exchange string

	session    *rabbitSession
	deliveries <-chan amqp.Delivery
}

func (i *rabbitInbox) next(ctx context.Context) (Delivery, error) {
	if i.session == nil {
		if err := i.subscribe(); err != nil {
			return nil, err
		}
	}
	select {
	case <-ctx.Done():
		return nil, nil
	case d, open := <-i.deliveries:
		if !open {
			i.close()
			return nil, errors.New("the connection is lost")
		}
		return rabbitDelivery{d}, nil
	}
}

func (i *rabbitInbox) subscribe() (err error) {
	s, err := dialRabbit(i.url)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	const durable, autoDelete, exclusive, noWait = true, false, false, false
	if _, err := s.channel.QueueDeclare(i.name, durable, autoDelete, exclusive, noWait, nil); err != nil {
		return fmt.Errorf("declare the queue: %w", err)
	}
	if err := s.channel.QueueBind(i.name, "#", i.exchange, noWait, nil); err != nil {
		return fmt.Errorf("bind the queue to %s: %w", i.exchange, err)
	}
	if err := s.channel.Qos(10, 0, false); err != nil {
		return fmt.Errorf("set the prefetch limit: %w", err)
	}
	const autoAck, noLocal = false, false
	if i.deliveries, err = s.channel.Consume(i.name, "", autoAck, exclusive, noLocal, noWait, nil); err != nil {
		return fmt.Errorf("consume: %w", err)
	}
	i.session = s
	return nil
}

func (i *rabbitInbox) close() {
	if i.session != nil {
		i.session.close()
	}
	i.session = nil
}

type rabbitDelivery struct{ delivery amqp.Delivery }

func (d rabbitDelivery) Data() []byte                  { return d.delivery.Body }
func (d rabbitDelivery) BrokerNumber() (uint64, error) { return d.delivery.DeliveryTag, nil }
func (d rabbitDelivery) Ack() error                    { return d.delivery.Ack(false) }
func (d rabbitDelivery) Nak() error                    { return d.delivery.Nack(false, true) }
func (d rabbitDelivery) Drop() error                   { return d.delivery.Nack(false, false) }

func (d rabbitDelivery) EventID() string {
	id, _ := d.delivery.Headers[EventIDHeader].(string)
	return id
}
