// Package transactions is the relay of the polling outbox that publishes in transactions of
// Kafka. Rows are marked when Kafka has committed theirs: before that it may abort it, though
// it has acknowledged every event.
package transactions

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
	defer r.kafka.Close()
	return parts.Loop(ctx, r.poll)
}

type relay struct {
	kafka  parts.KafkaTransaction
	chores parts.Housekeeping
}

// poll publishes one batch and tells whether there was one. The rows stay
// locked until they are marked, so that no other relay publishes them meanwhile.
func (r *relay) poll(ctx context.Context, conn *pgx.Conn) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*parts.Patience)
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

	if err := r.kafka.Publish(ctx, batch); err != nil {
		return false, err
	}
	if err := r.kafka.Commit(ctx); err != nil {
		return false, err
	}
	if err := finish(ctx, tx, batch); err != nil {
		return false, err
	}
	return true, nil
}

// finish marks rows as published, which nobody sees before the commit.
func finish(ctx context.Context, tx pgx.Tx, batch []parts.Event) error {
	var done []string
	for _, event := range batch {
		done = append(done, event.ID)
	}
	const mark = `UPDATE outbox SET published_at = now() WHERE event_id = ANY($1)`
	return parts.MarkAndCommit(ctx, tx, mark, done)
}
