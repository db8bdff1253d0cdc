//go:build whole

package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// destinationVariations returns targets whose relays choose their own destination, and that have the built-in consumer.
func destinationVariations() (list []targets.Target) {
	declareExchange := func(c *amqp.Channel) error {
		return c.ExchangeDeclare("shop", "direct", false, false, false, false, nil)
	}
	declareQueue := func(c *amqp.Channel) error {
		_, err := c.QueueDeclare("placed", true, false, false, false, nil)
		return err
	}
	for name, relay := range map[string]targets.RoleFunc{
		"relay-declares-a-direct-exchange": publishToExchange("shop", declareExchange),
		"relay-uses-the-default-exchange":  publishToExchange("", declareQueue),
		"relay-expects-an-exchange":        publishToExchange("shop", func(*amqp.Channel) error { return nil }),
		"relay-creates-a-work-queue": publishToStream(func(ctx context.Context, js jetstream.JetStream) error {
			_, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "SHOP", Subjects: []string{"shop.>"}, Retention: jetstream.WorkQueuePolicy})
			return err
		}),
		"relay-expects-a-stream": publishToStream(func(ctx context.Context, js jetstream.JetStream) error {
			_, err := js.Stream(ctx, "SHOP")
			return err
		}),
	} {
		t := polling.Target()
		t.Name, t.Relay.Replicas, t.Go, t.Consumer, t.Broker.Queues = name, 1, maps.Clone(t.Go), nil, nil
		t.Go[targets.RoleRelay] = relay
		delete(t.Go, targets.RoleConsumer)
		list = append(list, t)
	}
	return list
}

// publishToExchange publishes without confirms, so it does not learn that an exchange is missing.
func publishToExchange(exchange string, declare func(*amqp.Channel) error) targets.RoleFunc {
	publish := func(ctx context.Context, eventID string, data []byte) error {
		return withRabbitChannel(func(c *amqp.Channel) error {
			message := amqp.Publishing{Headers: amqp.Table{parts.EventIDHeader: eventID}, Body: data}
			err := errors.Join(declare(c), c.PublishWithContext(ctx, exchange, "placed", false, false, message))
			_ = c.Qos(1, 0, false) // the broker has handled the message when this call returns
			return err
		})
	}
	return func(ctx context.Context) error {
		return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
			return false, publishPending(ctx, conn, publish)
		})
	}
}

// publishToStream exits if its first step fails.
func publishToStream(prepare func(context.Context, jetstream.JetStream) error) targets.RoleFunc {
	return func(ctx context.Context) error {
		_, js, err := dialJetStream()
		if err == nil {
			err = prepare(ctx, js)
		}
		if err != nil {
			return fmt.Errorf("cannot start: %w", err)
		}
		return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
			return false, publishPending(ctx, conn, func(ctx context.Context, eventID string, data []byte) error {
				_, err := js.PublishMsg(ctx, &nats.Msg{Subject: "shop.placed", Header: nats.Header{parts.EventIDHeader: {eventID}}, Data: data})
				return err
			})
		})
	}
}

// destinationCase is a target with its key broker. The target passes, unless the case has advice for the user.
type destinationCase struct {
	target string
	broker targets.Broker
	advice []string
	// lacksQueue means that only the built-in consumer gets the events, which is a warning.
	lacksQueue bool
}

func TestDestinationsOnRabbitMQ(t *testing.T) {
	runDestinationCases(t, "rabbitmq", []destinationCase{
		{target: "relay-declares-a-direct-exchange", lacksQueue: true},
		{target: "relay-uses-the-default-exchange"},
		{target: "relay-expects-an-exchange", advice: []string{`the exchange "shop", which does not exist`, "broker: {kind: rabbitmq, topics: [shop]}"}},
		{target: "relay-expects-an-exchange", broker: targets.Broker{Topics: []string{"shop"}, ExchangeType: "direct"}},
	})
}

func TestDestinationsOnNATS(t *testing.T) {
	runDestinationCases(t, "nats", []destinationCase{
		{target: "relay-creates-a-work-queue", broker: targets.Broker{Stream: "SHOP", Topics: []string{"shop.>"}}},
		{target: "relay-expects-a-stream", advice: []string{"its log says: ", `the stream "SHOP", which does not exist`, "existing-stream: SHOP"}},
		{target: "relay-expects-a-stream", broker: targets.Broker{ExistingStream: "SHOP", Topics: []string{"shop.>"}}},
	})
}

func runDestinationCases(t *testing.T, kind string, cases []destinationCase) {
	s, all := sessionOnBroker(t, kind), destinationVariations()
	for _, c := range cases {
		t.Run(c.target, func(t *testing.T) {
			target := all[slices.IndexFunc(all, func(v targets.Target) bool { return v.Name == c.target })]
			target.Broker = c.broker
			target.Broker.Kind = kind
			result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 1, SkipSweep: true})
			if c.advice == nil {
				if err != nil || result.Verdict != properties.Pass {
					t.Errorf("%s, %v: %v %v", result.Verdict, err, result.Why, result.Properties)
				}
				warns := false
				for _, p := range result.Properties {
					warns = warns || p.Name == properties.ReachesAQueue && p.Warning
				}
				if warns != c.lacksQueue {
					t.Errorf("%s warns: %t", properties.ReachesAQueue, warns)
				}
				return
			}
			if result.Verdict == properties.Fail {
				t.Errorf("a missing destination counts as a violation: %v", result.Properties)
			}
			examination, examineErr := s.Examine(t.Context(), target, harness.Options{Out: t.TempDir()}, func(harness.Step) {})
			step, _ := diagnosis.FirstWrongStep(examination.Steps)
			for command, text := range map[string]string{"run": fmt.Sprint(err, result.Wrong), "doctor": fmt.Sprint(examineErr, step)} {
				if slices.ContainsFunc(c.advice, func(want string) bool { return !strings.Contains(text, want) }) {
					t.Errorf("%s says %s, want %q", command, text, c.advice)
				}
			}
		})
	}
}
