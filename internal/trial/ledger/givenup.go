package ledger

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// readGivenUpOrders runs the manifest's query limits.gives-up. The committed rows must have been read, because the query
// may name an order by its row's id.
func (r *Reader) readGivenUpOrders(ctx context.Context) error {
	if r.GivesUpQuery == "" {
		return nil
	}
	q := query{target.StageGivesUp, r.GivesUpQuery, 1, 1, "one column: the order's token, its UUID or its row's id"}
	values, err := r.givenUpCache.read(ctx, r.OldRows.Hide(r.DB), q, func(values []any) (string, error) { return database.Text(values[0]), nil })
	orders := make([]string, 0, len(values))
	for _, value := range values {
		order := r.OrderToken(value)
		orders = append(append(orders, order), r.Operations.Tokens(order)...) // the query does not say which of the order's events it means
	}
	slices.Sort(orders)
	r.LastSnapshot.givenUpOrders = slices.Compact(orders)
	return err
}
