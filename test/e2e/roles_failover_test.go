package e2e

import (
	"context"
	"os"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// pollOnOneConnection polls with the query. It replaces a closed connection, and also one that has given an error if
// dropsAfterError is true.
func pollOnOneConnection(query string, dropsAfterError bool) targets.RoleFunc {
	return func(ctx context.Context) error {
		var broker parts.Broker
		defer broker.Close()
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
			for ; err == nil && !conn.IsClosed(); time.Sleep(20 * time.Millisecond) {
				if _, err := publishQueriedRows(ctx, conn, &broker, query); err != nil && dropsAfterError {
					_ = conn.Close(ctx)
				}
			}
		}
		return nil
	}
}

// placeOnOneConnection writes all orders on the connection that it opens at its start.
func placeOnOneConnection(ctx context.Context) error {
	conn, err := pgx.Connect(ctx, os.Getenv(targets.EnvPostgresURL))
	if err != nil {
		return err
	}
	return parts.Serve(ctx, os.Stdin, os.Stdout, func(ctx context.Context, req parts.Request) error {
		event := parts.NewEvent(req.Order, req.Customer)
		_, err := conn.Exec(ctx, `WITH placed AS (INSERT INTO orders (ref, customer) VALUES ($1, $2)) INSERT INTO outbox (event_id, payload) VALUES ($3, $4)`,
			req.Order, req.Customer, event.ID, event.Payload)
		return err
	})
}
