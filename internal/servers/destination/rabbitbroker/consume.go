package rabbitbroker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

const (
	consumerDialTimeout = time.Second
	// consumerHeartbeat is the shortest interval that AMQP allows.
	consumerHeartbeat = time.Second
	// consumerCloseTimeout is how long the broker may take to confirm that a connection closes.
	consumerCloseTimeout = 50 * time.Millisecond
)

// Consume runs the built-in consumer until the context ends.
func Consume(ctx context.Context, sub broker.Subscription) error {
	return broker.Resubscribe(ctx, func() error { return consumeQueues(ctx, sub) })
}

// consumeQueues passes each message of the queues to sub.Apply, until an error occurs. The queues must exist.
func consumeQueues(ctx context.Context, sub broker.Subscription) error {
	conn, err := amqp.DialConfig(sub.URL, amqp.Config{Heartbeat: consumerHeartbeat, Dial: amqp.DefaultDial(consumerDialTimeout)})
	if err != nil {
		return fmt.Errorf("connect to the broker: %w", err)
	}
	defer func() { _ = conn.CloseDeadline(time.Now().Add(consumerCloseTimeout)) }()
	channel, err := conn.Channel()
	if err != nil {
		return fmt.Errorf("open a channel: %w", err)
	}
	if err := channel.Qos(10, 0, false); err != nil {
		return fmt.Errorf("set the prefetch count: %w", err)
	}
	merged, lost := make(chan amqp.Delivery), channel.NotifyClose(make(chan *amqp.Error, 1))
	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	const autoAck, exclusive, noLocal, noWait = false, false, false, false
	for _, queue := range sub.Queues {
		deliveries, err := channel.Consume(queue, "", autoAck, exclusive, noLocal, noWait, nil)
		if err != nil {
			return fmt.Errorf("consume from the queue %s: %w", queue, err)
		}
		readers.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case d, open := <-deliveries:
					if !open {
						return
					}
					select {
					case merged <- d:
					case <-ctx.Done():
					}
				}
			}
		})
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-lost:
			return errors.Join(errors.New("the connection to the broker is lost"), asError(err))
		case d := <-merged:
			if err := handleDelivery(ctx, d, sub); err != nil {
				return err
			}
		}
	}
}

// asError converts an *amqp.Error to an error, and keeps nil as nil. A channel that is closed normally reports a
// nil *amqp.Error.
func asError(err *amqp.Error) error {
	if err == nil {
		return nil
	}
	return err
}

func handleDelivery(ctx context.Context, d amqp.Delivery, sub broker.Subscription) error {
	if sub.HandleMessage(ctx, messageOfDelivery(d)) == nil {
		if err := d.Ack(false); err != nil {
			return fmt.Errorf("ack: %w", err)
		}
		return nil
	}
	if err := wait.Sleep(ctx, broker.RetryDelay); err != nil { // RabbitMQ redelivers immediately after a nack
		return err
	}
	if err := d.Nack(false, true); err != nil {
		return fmt.Errorf("nack: %w", err)
	}
	return nil
}
