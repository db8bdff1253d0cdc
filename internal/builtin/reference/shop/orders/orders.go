// Package orders has the statements that the shop shares with its mutants.
package orders

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
)

// SetStatus gives a placed order its next status, and returns its version. An order that has the status already stays as it
// is, and an order with any other status is an error.
func SetStatus(ctx context.Context, tx pgx.Tx, req parts.Request, status string) (version int, hasChanged bool, err error) {
	var current string
	if err := tx.QueryRow(ctx, `SELECT status, version FROM orders WHERE ref = $1 FOR UPDATE`, req.Order).Scan(&current, &version); err != nil {
		return 0, false, fmt.Errorf("lock the order: %w", err)
	}
	if current == status {
		return version, false, nil
	}
	if current != "placed" {
		return version, false, fmt.Errorf("the order is %s", current)
	}
	_, err = tx.Exec(ctx, `UPDATE orders SET status = $2, version = version + 1 WHERE ref = $1`, req.Order, status)
	return version + 1, err == nil, err
}

// NewEvent returns an event with a new id.
func NewEvent(req parts.Request, eventType string, version int) parts.Event {
	event := req.Event()
	event.Payload, _ = json.Marshal(map[string]any{ // strings and a number can always be encoded
		"type": eventType, "order": req.Order, "customer": req.Customer, "version": version, "padding": req.Padding,
	})
	return event
}

// Announce writes an event to the outbox.
func Announce(ctx context.Context, tx pgx.Tx, req parts.Request, eventType string, version int) error {
	event := NewEvent(req, eventType, version)
	if _, err := tx.Exec(ctx, `INSERT INTO outbox (event_id, payload) VALUES ($1, $2)`, event.ID, event.Payload); err != nil {
		return fmt.Errorf("insert the event: %w", err)
	}
	return nil
}
