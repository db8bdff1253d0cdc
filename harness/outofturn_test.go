package harness

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// applyTogether works on all the messages at hand at once, and acknowledges each when it is
// applied. With an acknowledgement for all before it as well, that is too early for some.
// With a limit of deliveries, what cannot be applied is given back at once.
func applyTogether(config jetstream.ConsumerConfig) targets.RoleFunc {
	return func(ctx context.Context) error {
		return eachConsumer(func(name string) error {
			c := &together{name: name, hasty: config.MaxDeliver > 0}
			defer c.pool.Close()
			return durable(ctx, name, config, c.consume)
		})
	}
}

// ackWait is how long the durable consumers of these tests have the broker wait for an
// acknowledgement: longer than a trial waits without need.
const ackWait = 3 * time.Second

// durable has a durable consumer consume until ctx ends, each time anew when it returns.
func durable(ctx context.Context, name string, config jetstream.ConsumerConfig, consume func(context.Context, jetstream.Consumer)) error {
	conn, js, err := dialJetStream()
	if err != nil {
		return err
	}
	defer conn.Close()
	config.Durable, config.AckWait = name, ackWait
	for ctx.Err() == nil {
		if from, err := js.CreateOrUpdateConsumer(ctx, os.Getenv(targets.EnvStream), config); err == nil {
			consume(ctx, from)
		}
	}
	return nil
}

type together struct {
	name  string
	hasty bool
	pool  parts.Pool
}

// consume returns when it cannot be given anything.
func (c *together) consume(ctx context.Context, from jetstream.Consumer) {
	for ctx.Err() == nil {
		batch, err := from.Fetch(10, jetstream.FetchMaxWait(300*time.Millisecond))
		if err != nil {
			return
		}
		var working sync.WaitGroup
		for msg := range batch.Messages() {
			working.Go(func() {
				if c.apply(ctx, msg) == nil {
					_ = msg.Ack()
				} else if c.hasty {
					_ = msg.Nak()
				}
			})
		}
		working.Wait()
	}
}

func (c *together) apply(ctx context.Context, msg jetstream.Msg) error {
	order, err := parts.OrderOf(msg.Data())
	if err != nil {
		return err
	}
	return c.pool.With(ctx, func(ctx context.Context, db *pgx.Conn) error {
		_, err := db.Exec(ctx, `WITH fresh AS (INSERT INTO deduplication VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING event_id)
			INSERT INTO effects (event_id, consumer, order_ref) SELECT event_id, $2, $3 FROM fresh`, msg.Headers().Get(parts.EventIDHeader), c.name, order)
		return err
	})
}
