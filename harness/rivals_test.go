package harness

import (
	"context"
	"os"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
	"github.com/outboxtest/outboxtest/properties"
)

// giveUpOnEvent numbers the events of a customer under a lock, for which it waits no longer
// than a moment: "the order must not fail for its event".
func giveUpOnEvent(ctx context.Context) error {
	var db parts.Pool
	defer db.Close()
	return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
		event := parts.NewEvent(req.Order, req.Customer)
		return db.With(ctx, func(ctx context.Context, conn *pgx.Conn) error {
			return finishWith(ctx, conn, req, func() error {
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

const lookBackSchema = pausesSchema + `, ADD COLUMN created timestamptz NOT NULL DEFAULT now()`

// lookBack takes what is no more than a second older than what was sent.
func lookBack(ctx context.Context) error {
	return tryAgain(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL
		AND created > (SELECT coalesce(max(created), 'epoch') FROM outbox WHERE published_at IS NOT NULL) - interval '1 second' ORDER BY id`)
}

// The point that ends a hold may come behind a pause of the workload, which takes longer here
// than ten times the target's promise.
func TestAHoldLastsThroughAPause(t *testing.T) {
	sc := parse(t, `workload: [{overlap: [{order: o1}, {order: o2}], open: 2.5s}]
faults: [{at: 'app.0/postgres "commit" #1 before', do: hold, until: 'app.1/postgres "commit" #1 after'}]
`)
	v := attempt(t, borrow(t), find(t, "polling").Target, sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass || !v.AllFired() {
		t.Errorf("%s, want pass: %s", v.Judgement.Verdict, toldOf(v))
	}
}
