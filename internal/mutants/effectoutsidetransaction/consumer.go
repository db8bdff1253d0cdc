// Package effectoutsidetransaction is the polling outbox with one bug: the effect
// is not in the transaction that records the event. A crash in between leaves an
// event that counts as applied and was not.
package effectoutsidetransaction

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
)

// Consumer applies events under two names, each with its own connections and
// its own durable consumer, until ctx ends.
func Consumer(ctx context.Context) error { return parts.Consume(ctx, next) }

// next waits for one delivery, applies it, and acknowledges it. What is not
// acknowledged comes again.
func next(ctx context.Context, conn *pgx.Conn, inbox *parts.Inbox) (bool, error) {
	msg, order, err := inbox.NextOrder(ctx)
	if err != nil || msg == nil {
		return true, err
	}
	eventID := msg.EventID()
	if err := apply(ctx, conn, inbox.Name, eventID, order); err != nil {
		_ = msg.Nak() // if it does not arrive, the acknowledgement's time runs out
		return true, fmt.Errorf("apply event %s: %w", eventID, err)
	}
	return true, msg.Ack()
}

// apply records the event and its effect in one transaction: both are there or
// neither, and a repeat finds the record.
func apply(ctx context.Context, conn *pgx.Conn, consumer, eventID, order string) error {
	ctx, cancel := context.WithTimeout(ctx, parts.Patience)
	defer cancel()

	tx, err := conn.Begin(ctx)
	if err != nil {
		return fmt.Errorf("begin: %w", err)
	}
	defer func() { _ = tx.Rollback(ctx) }()

	const remember = `INSERT INTO deduplication (event_id, consumer) VALUES ($1, $2) ON CONFLICT DO NOTHING`
	recorded, err := tx.Exec(ctx, remember, eventID, consumer)
	if err != nil {
		return fmt.Errorf("record the event: %w", err)
	}
	if recorded.RowsAffected() == 0 {
		return tx.Rollback(ctx)
	}
	if err := tx.Commit(ctx); err != nil {
		return err
	}
	const effect = `INSERT INTO effects (event_id, consumer, order_ref) VALUES ($1, $2, $3)`
	if _, err := conn.Exec(ctx, effect, eventID, consumer, order); err != nil {
		return fmt.Errorf("insert the effect: %w", err)
	}
	return nil
}
