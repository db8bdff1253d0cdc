package roles

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/driver"
	"github.com/outboxtest/outboxtest/targets"
)

// What the harness's own consumer is called, and where it keeps what it
// applied: in a schema of its own in the trial's database.
const (
	ConsumerName    = "outboxtest"
	ConsumerApplied = `SELECT event_id, consumer, count(*) FROM outboxtest_consumer.effects GROUP BY 1, 2`
	ConsumerSchema  = `CREATE SCHEMA outboxtest_consumer;
CREATE TABLE outboxtest_consumer.deduplication (event_id text, consumer text, PRIMARY KEY (event_id, consumer));
CREATE TABLE outboxtest_consumer.effects (event_id text NOT NULL, consumer text NOT NULL, order_ref text NOT NULL);`
)

// ConsumerSettings tell the harness's own consumer how to read an event.
type ConsumerSettings struct {
	Event targets.EventRules `json:"event"`
	// Queues are those of RabbitMQ that it reads.
	Queues []string `json:"queues,omitempty"`
}

// RunConsumer is the harness's own deduplicating consumer, for a target that
// has none: it records (event id, consumer) in the transaction of the effect.
func RunConsumer(ctx context.Context) error {
	s, err := settings[ConsumerSettings]()
	if err != nil {
		return err
	}
	reader, err := manifest.CompileEvent(s.Event)
	if err != nil {
		return fmt.Errorf("event: %w", err)
	}
	url := os.Getenv(targets.EnvBrokerURL)
	c := &consumer{db: database{url: os.Getenv(targets.EnvPostgresURL)}, reader: reader}
	scheme, _, _ := strings.Cut(url, "://")
	d, found := brokers.Find(func(d brokers.Descriptor) bool { return d.ClientScheme == scheme })
	if !found {
		return fmt.Errorf("the harness has no consumer for a broker at %s://: name one in the manifest", scheme)
	}
	return driver.Of(d.Kind).Consume(ctx, broker.Subscription{
		URL: url, Name: ConsumerName, Stream: os.Getenv(targets.EnvStream), Queues: s.Queues, Apply: c.apply,
	})
}

type consumer struct {
	db     database
	reader *manifest.EventReader
}

// apply applies the events of a message, all or none. After an error the message has
// to come again.
func (c *consumer) apply(ctx context.Context, m broker.Message) error {
	err := c.write(ctx, manifest.Message{Topic: m.Topic, Key: m.Key, Header: m.Header, Body: m.Data})
	if err != nil {
		slog.Warn("not applied", "err", err)
		c.db.disconnect(ctx)
	}
	return err
}

func (c *consumer) write(ctx context.Context, m manifest.Message) error {
	// What cannot be read cannot be applied; the judgement says so.
	events := slices.DeleteFunc(
		c.reader.Events(m),
		func(e manifest.EventReading) bool { return e.Err != nil || e.ID == "" })
	if len(events) == 0 {
		return nil
	}
	tx, err := c.db.begin(ctx)
	if err != nil {
		return err
	}
	for _, event := range events {
		tag, err := tx.Exec(ctx, `INSERT INTO outboxtest_consumer.deduplication VALUES ($1, $2) ON CONFLICT DO NOTHING`, event.ID, ConsumerName)
		if err == nil && tag.RowsAffected() == 1 {
			_, err = tx.Exec(ctx, `INSERT INTO outboxtest_consumer.effects VALUES ($1, $2, $3)`, event.ID, ConsumerName, event.Order)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("apply: %w", err), tx.Rollback(ctx))
		}
	}
	return tx.Commit(ctx)
}
