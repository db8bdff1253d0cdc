package e2e

import (
	"cmp"
	"context"
	"errors"
	"os/signal"
	"syscall"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/handlers"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/targets"
)

// handlerVariations returns two pairs of job queues. The first differs only in whether a handler recognizes an event that it has
// handled, and the second in what becomes of a job at SIGTERM.
func handlerVariations() (list []targets.Target) {
	for name, recordsEvent := range map[string]bool{"handler-runs-again-after-its-lease": false, "handler-remembers-its-events": true} {
		t := handlers.Target()
		t.Name, t.Relay.Replicas, t.Go[targets.RoleRelay] = name, 1, handleUnderLease(recordsEvent)
		t.SchemaSQL = append(t.SchemaSQL, leaseSchema, `CREATE TABLE handled (event_id text, handler text, PRIMARY KEY (event_id, handler))`)
		list = append(list, t)
	}
	for name, change := range map[string]string{"worker-fails-an-interrupted-job": "handled_at = now()", "worker-returns-an-interrupted-job": "leased_until = NULL"} {
		t := handlers.Target()
		t.Name, t.Relay.Replicas, t.Go[targets.RoleRelay] = name, 1, handleUntilStopped(change)
		t.SchemaSQL = append(t.SchemaSQL, leaseSchema)
		list = append(list, t)
	}
	return list
}

const claimForAnHour = `UPDATE outbox SET leased_until = now() + interval '1 hour' WHERE id = (
	SELECT id FROM outbox WHERE handled_at IS NULL AND (leased_until IS NULL OR leased_until < now())
	ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id, event_id, payload`

// handleUntilStopped rolls back a job that SIGTERM interrupts, and then makes the given change to its row.
func handleUntilStopped(change string) targets.RoleFunc {
	return func(ctx context.Context) error {
		running, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
		defer stop()
		work := func(tx pgx.Tx, row outboxRow) (err error) {
			for _, handler := range parts.HandlerNames() {
				err = cmp.Or(err, parts.RunHandler(ctx, tx, handler, row.Payload))
			}
			_, markErr := tx.Exec(ctx, `UPDATE outbox SET handled_at = now() WHERE id = $1`, row.ID)
			return cmp.Or(err, markErr, running.Err())
		}
		return parts.Loop(running, func(_ context.Context, conn parts.Conn) (bool, error) {
			rows, err := rowsOf(ctx, conn, claimForAnHour)
			if err != nil || len(rows) == 0 {
				return false, err
			}
			if err = pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error { return work(tx, rows[0]) }); errors.Is(err, context.Canceled) {
				_, err = conn.Exec(ctx, `UPDATE outbox SET `+change+` WHERE id = $1`, rows[0].ID)
			}
			return true, err
		})
	}
}

// handleUnderLease claims a row for an hour, commits each handler's effect by itself, and then marks the row.
func handleUnderLease(recordsEvent bool) targets.RoleFunc {
	handle := func(ctx context.Context, tx pgx.Tx, handler string, row outboxRow) error {
		if recordsEvent {
			if tag, err := tx.Exec(ctx, `INSERT INTO handled VALUES ($1, $2) ON CONFLICT DO NOTHING`, row.EventID, handler); err != nil || tag.RowsAffected() == 0 {
				return err
			}
		}
		return parts.RunHandler(ctx, tx, handler, row.Payload)
	}
	return func(ctx context.Context) error {
		return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (bool, error) {
			rows, err := rowsOf(ctx, conn, claimForAnHour)
			if err != nil || len(rows) == 0 {
				return false, err
			}
			for _, handler := range parts.HandlerNames() {
				if err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error { return handle(ctx, tx, handler, rows[0]) }); err != nil {
					return false, err
				}
			}
			_, err = conn.Exec(ctx, `UPDATE outbox SET handled_at = now() WHERE id = $1`, rows[0].ID)
			return true, err
		})
	}
}
