package e2e

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

// giveUpOnEvent writes an event under a per-customer lock with a short timeout. Its bug: after a timeout it
// commits the order without the event.
func giveUpOnEvent(ctx context.Context) error {
	var db parts.ConnPool
	defer db.Close()
	return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
		event := parts.NewEvent(req.Order, req.Customer)
		return db.WithConn(ctx, func(ctx context.Context, conn parts.Conn) error {
			return inTransaction(ctx, conn, req, func() error {
				if _, err := conn.Exec(ctx, `INSERT INTO orders (ref, customer) VALUES ($1, $2)`, req.Order, req.Customer); err != nil {
					return err
				}
				if _, err := conn.Exec(ctx, `SAVEPOINT event; SET LOCAL lock_timeout = '300ms'`); err != nil {
					return err
				}
				_, err := conn.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtext($1))`, req.Customer)
				if err == nil {
					_, err = conn.Exec(ctx, `INSERT INTO outbox (event_id, payload) VALUES ($1, $2)`, event.ID, event.Payload)
				}
				if err != nil {
					_, err = conn.Exec(ctx, `ROLLBACK TO SAVEPOINT event`)
				}
				return err
			})
		})
	})
}

// stageEvents commits only the order, and answers after the delay. A loop in each instance moves the order's event
// into the outbox, in one transaction.
func stageEvents(answerDelay time.Duration) func(context.Context) error {
	return func(ctx context.Context) error {
		var db parts.ConnPool
		defer db.Close()
		go moveStagedEvents(ctx, &db)
		return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
			defer time.Sleep(answerDelay)
			return db.WithConn(ctx, func(ctx context.Context, conn parts.Conn) error {
				return inTransaction(ctx, conn, req, func() error {
					_, err := conn.Exec(ctx, `INSERT INTO orders (ref, customer) VALUES ($1, $2)`, req.Order, req.Customer)
					return err
				})
			})
		})
	}
}

func moveStagedEvents(ctx context.Context, db *parts.ConnPool) {
	for range time.Tick(200 * time.Millisecond) {
		_ = db.WithConn(ctx, func(ctx context.Context, conn parts.Conn) error {
			return inTransaction(ctx, conn, parts.Request{}, func() error {
				_, err := conn.Exec(ctx, `WITH taken AS (UPDATE orders SET is_staged = false WHERE is_staged RETURNING ref, customer)
					INSERT INTO outbox (event_id, payload) SELECT gen_random_uuid(), json_build_object('order', ref, 'customer', customer) FROM taken`)
				return err
			})
		})
	}
}

const lookBackSchema = pausesSchema + `, ADD COLUMN created timestamptz NOT NULL DEFAULT now()`

// lookBack has a bug: it ignores rows that are over a second older than the newest published row.
func lookBack(ctx context.Context) error {
	return publishWithRetries(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL
		AND created > (SELECT coalesce(max(created), 'epoch') FROM outbox WHERE published_at IS NOT NULL) - interval '1 second' ORDER BY id`)
}

// The point that releases a hold may come after a pause in the workload. Here the pause is over ten times the
// target's delivery deadline.
func TestAHoldLastsThroughAPause(t *testing.T) {
	sc := parseScenario(t, `workload: [{overlap: [{order: o1}, {order: o2}], open: 2.5s}]
faults: [{at: 'app.0/postgres "commit" #1 before', do: hold, until: 'app.1/postgres "commit" #1 after'}]
`)
	v := runTrials(t, borrowSession(t), findBuiltin(t, "polling").Target, sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass || !v.AllFaultsFired() {
		t.Errorf("%s, want pass: %s", v.Judgement.Verdict, judgementText(v))
	}
}
