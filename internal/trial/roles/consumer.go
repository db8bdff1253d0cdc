package roles

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/driver"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/payload"
	"github.com/outboxtest/outboxtest/targets"
)

// ConsumerName is the name of the built-in consumer.
const ConsumerName = history.BuiltinConsumerName

// ConsumerSettings tell the built-in consumer how to read events.
type ConsumerSettings struct {
	Event targets.EventRules `json:"event"`
	// Queues are the RabbitMQ queues that the consumer reads.
	Queues []string `json:"queues,omitempty"`
}

// RunConsumer runs the built-in consumer, which is used when a target has no consumer of its own. To detect
// duplicates, the consumer stores each event id together with the consumer's name. This write is in the same
// transaction as the event's effect.
func RunConsumer(ctx context.Context) error {
	s, err := readSettings[ConsumerSettings]()
	if err != nil {
		return err
	}
	reader, err := payload.NewEventReader(ctx, s.Event)
	if err != nil {
		return fmt.Errorf("event: %w", err)
	}
	url := os.Getenv(targets.EnvBrokerURL)
	c := &consumer{db: lazyConn{url: os.Getenv(targets.EnvDatabaseURL)}, eventReader: reader}
	scheme, _, _ := strings.Cut(url, "://")
	d, found := brokers.Find(func(d brokers.Descriptor) bool { return d.ClientURLScheme == scheme && !d.IsFinal })
	if !found {
		return fmt.Errorf("the harness has no consumer for a broker at %s://: name one in the manifest", scheme)
	}
	return driver.Of(d.Kind).Consume(ctx, broker.Subscription{
		URL: url, ConsumerName: ConsumerName, Stream: os.Getenv(targets.EnvStream), Queues: s.Queues, HandleMessage: c.apply,
	})
}

type consumer struct {
	db          lazyConn
	eventReader *manifest.EventReader
}

// apply writes the effects of all events of a message in one transaction. After an error the message must be
// delivered again.
func (c *consumer) apply(ctx context.Context, m broker.Message) error {
	err := c.writeEffects(ctx, manifest.Message{Topic: m.Topic, Key: m.Key, Header: m.Header, Body: m.Data})
	if err != nil {
		slog.Warn("not applied", "err", err)
		c.db.disconnect()
	}
	return err
}

func (c *consumer) writeEffects(ctx context.Context, m manifest.Message) error {
	// Events that cannot be parsed are skipped here. The checker reports those events later.
	events := slices.DeleteFunc(
		c.eventReader.Events(m),
		func(e manifest.EventReading) bool { return e.Err != nil || e.ID == "" })
	if len(events) == 0 {
		return nil
	}
	tx, err := c.db.begin(ctx)
	if err != nil {
		return err
	}
	if err := applyNewEvents(ctx, tx, events); err != nil {
		return errors.Join(fmt.Errorf("apply: %w", err), tx.Rollback(ctx))
	}
	return tx.Commit(ctx)
}

func applyNewEvents(ctx context.Context, tx database.Client, events []manifest.EventReading) error {
	var ids []string
	orderByID := map[string]string{}
	for _, event := range slices.Backward(events) { // the first event with an id counts
		ids, orderByID[event.ID] = append(ids, event.ID), event.Order
	}
	return tx.ApplyNewEvents(ctx, ConsumerName, ids, orderByID)
}
