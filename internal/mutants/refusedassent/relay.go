// Package refusedassent is the polling outbox that publishes in batches with one bug: the
// relay takes a batch that could be sent for one of which all was taken, and marks what the
// broker refused, or never confirmed.
package refusedassent

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/reference/polling/parts"
)

// Relay publishes what is in the outbox until ctx ends. It survives the loss
// of either server and never exits for it.
func Relay(ctx context.Context) error {
	r := &relay{}
	return parts.Relay(ctx, &r.broker, r.poll)
}

type relay struct {
	broker parts.Broker
	chores parts.Housekeeping
}

// poll publishes one batch and tells whether there was one. The rows stay
// locked until they are marked, so that no other relay publishes them meanwhile.
func (r *relay) poll(ctx context.Context, conn *pgx.Conn) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, parts.Patience)
	defer cancel()

	if err := r.chores.Do(ctx, conn); err != nil {
		return false, err
	}
	tx, err := conn.Begin(ctx)
	if err != nil {
		return false, fmt.Errorf("begin: %w", err)
	}
	defer func() { _ = tx.Rollback(ctx) }()

	const claim = `SELECT event_id, payload FROM outbox
		WHERE published_at IS NULL ORDER BY id LIMIT 10 FOR UPDATE SKIP LOCKED`
	batch, err := parts.Claim[parts.Event](ctx, tx, claim)
	if err != nil {
		return false, err
	}
	if len(batch) == 0 {
		return false, nil
	}

	if _, err := r.broker.PublishAll(ctx, batch); err != nil {
		return false, err
	}
	var done []string
	for _, event := range batch {
		done = append(done, event.ID)
	}

	const mark = `UPDATE outbox SET published_at = now() WHERE event_id = ANY($1)`
	if err := parts.MarkAndCommit(ctx, tx, mark, done); err != nil {
		return false, err
	}
	return true, nil
}
