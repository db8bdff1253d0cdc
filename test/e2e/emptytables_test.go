package e2e

import (
	"context"
	"os"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
)

const startsSchema = `CREATE TABLE starts (id bigserial PRIMARY KEY)`

// countStarts is a correct relay that stores something when it starts.
func countStarts(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	isCounted := false
	return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
		if !isCounted {
			if _, err := conn.Exec(ctx, `INSERT INTO starts DEFAULT VALUES`); err != nil {
				return false, err
			}
			isCounted = true
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id LIMIT 100`)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// beginAtTheEnd has a bug: if it reconnects before it has published anything, it skips the existing rows.
func beginAtTheEnd(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	var session parts.Conn
	return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
		if conn != session {
			_, err := conn.Exec(ctx, `DELETE FROM outbox WHERE EXISTS (SELECT FROM starts) AND NOT EXISTS (SELECT FROM outbox WHERE published_at IS NOT NULL);
				INSERT INTO starts DEFAULT VALUES`)
			session = conn
			return false, err
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id`)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}

// cacheCustomer has a bug: it caches that a customer's row exists before the row is committed. After a rollback
// the row is missing, and the customer's orders get no events.
func cacheCustomer(ctx context.Context) error {
	var db parts.ConnPool
	defer db.Close()
	written := map[string]bool{}
	return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
		return db.WithConn(ctx, func(ctx context.Context, conn parts.Conn) error {
			return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
				if !written[req.Customer] {
					if _, err := tx.Exec(ctx, `INSERT INTO customers VALUES ($1) ON CONFLICT DO NOTHING`, req.Customer); err != nil {
						return err
					}
					written[req.Customer] = true
				}
				if _, err := tx.Exec(ctx, `INSERT INTO orders (ref, customer) VALUES ($1, $2)`, req.Order, req.Customer); err != nil {
					return err
				}
				event := parts.NewEvent(req.Order, req.Customer)
				_, err := tx.Exec(ctx, `INSERT INTO outbox (event_id, payload) SELECT $1, $2 FROM customers WHERE name = $3`, event.ID, event.Payload, req.Customer)
				return err
			})
		})
	})
}

// snapshotFirst publishes the existing rows as one batch if nothing was published yet. Its bug: it moves its
// cursor past the batch before the batch is published.
func snapshotFirst(ctx context.Context) error {
	var broker parts.Broker
	defer broker.Close()
	var past int64
	return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
		from := past
		if err := conn.QueryRow(ctx, `SELECT CASE WHEN count(published_at) = 0 AND count(*) > 1 THEN max(id) ELSE $1 END FROM outbox`, past).Scan(&past); err != nil {
			return false, err
		}
		rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM outbox WHERE published_at IS NULL AND id > $1 ORDER BY id`, from)
		if err != nil {
			return false, err
		}
		return publishAndMark(ctx, conn, &broker, rows)
	})
}
