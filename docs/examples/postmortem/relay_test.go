package postmortem_test

import (
	"context"
	"errors"
	"log"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// isClosed is the bug. Like most pools, it trusts every connection that is open.
func isClosed(conn *pgx.Conn, _ error) bool { return conn.IsClosed() }

// isClosedOrReadOnly is the fix.
func isClosedOrReadOnly(conn *pgx.Conn, err error) bool {
	pgErr, isFromServer := errors.AsType[*pgconn.PgError](err)
	return conn.IsClosed() || isFromServer && pgErr.Code == "25006"
}

// relay returns a relay that connects again whenever isUnusable says so after an error.
func relay(isUnusable func(*pgx.Conn, error) bool) func(context.Context) error {
	return func(ctx context.Context) error {
		broker, err := nats.Connect(os.Getenv("OUTBOXTEST_BROKER_URL"), nats.MaxReconnects(-1))
		if err != nil {
			return err
		}
		defer broker.Close()
		stream, err := jetstream.New(broker)
		if err != nil {
			return err
		}
		for ctx.Err() == nil {
			conn, err := pgx.Connect(ctx, os.Getenv("OUTBOXTEST_POSTGRES_URL"))
			if err != nil {
				return err
			}
			for ; ctx.Err() == nil && !isUnusable(conn, err); time.Sleep(50 * time.Millisecond) {
				if err = publishOldest(ctx, conn, stream); err != nil {
					log.Print(err)
				}
			}
			_ = conn.Close(ctx) // the connection is given up anyway
		}
		return nil
	}
}

// publishOldest publishes the oldest waiting row, and marks it in the same transaction in which it has locked it.
func publishOldest(ctx context.Context, conn *pgx.Conn, stream jetstream.JetStream) error {
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		var eventID string
		message := nats.NewMsg(os.Getenv("OUTBOXTEST_TOPIC"))
		const oldest = `SELECT event_id, payload FROM outbox WHERE published_at IS NULL ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED`
		if err := tx.QueryRow(ctx, oldest).Scan(&eventID, &message.Data); errors.Is(err, pgx.ErrNoRows) {
			return nil
		} else if err != nil {
			return err
		}
		message.Header.Set("Event-Id", eventID)
		if _, err := stream.PublishMsg(ctx, message); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `UPDATE outbox SET published_at = now() WHERE event_id = $1`, eventID)
		return err
	})
}
