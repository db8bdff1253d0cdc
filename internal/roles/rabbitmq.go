package roles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack/amqpheader"
)

const (
	rabbitDial = time.Second
	// rabbitHeartbeat is the shortest that AMQP knows.
	rabbitHeartbeat = time.Second
	// rabbitGoodbye is how long the broker gets to answer that a connection may close.
	rabbitGoodbye = 50 * time.Millisecond
)

// consumeRabbit gives each message of the queues, which are there already, to apply
// until something fails.
func consumeRabbit(ctx context.Context, url string, queues []string, apply func(context.Context, manifest.Message) error) error {
	conn, err := amqp.DialConfig(url, amqp.Config{Heartbeat: rabbitHeartbeat, Dial: amqp.DefaultDial(rabbitDial)})
	if err != nil {
		return fmt.Errorf("connect to the broker: %w", err)
	}
	defer func() { _ = conn.CloseDeadline(time.Now().Add(rabbitGoodbye)) }()
	channel, err := conn.Channel()
	if err != nil {
		return fmt.Errorf("open a channel: %w", err)
	}
	if err := channel.Qos(10, 0, false); err != nil {
		return fmt.Errorf("bound what is delivered at once: %w", err)
	}
	merged, lost := make(chan amqp.Delivery), channel.NotifyClose(make(chan *amqp.Error, 1))
	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	const autoAck, exclusive, noLocal, noWait = false, false, false, false
	for _, queue := range queues {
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
			if err := takeRabbit(ctx, d, apply); err != nil {
				return err
			}
		}
	}
}

// asError keeps a nil *amqp.Error, of a channel that we closed, from becoming an error.
func asError(err *amqp.Error) error {
	if err == nil {
		return nil
	}
	return err
}

func takeRabbit(ctx context.Context, d amqp.Delivery, apply func(context.Context, manifest.Message) error) error {
	m := manifest.Message{Topic: cmp.Or(d.Exchange, d.RoutingKey), Key: d.RoutingKey, Header: amqpheader.OfDelivery(d), Body: d.Body}
	if apply(ctx, m) == nil {
		if err := d.Ack(false); err != nil {
			return fmt.Errorf("ack: %w", err)
		}
		return nil
	}
	if err := sleep(ctx, deliverAgainAfter); err != nil { // it comes again at once
		return err
	}
	if err := d.Nack(false, true); err != nil {
		return fmt.Errorf("nack: %w", err)
	}
	return nil
}
