package ledger

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// source fills the ledger of requests, and counts the events that wait. It is the manifest's queries, or the commit log of a route.
type source interface {
	beginReading(context.Context) error
	committed(context.Context) (Rows, error)
	countsPending() bool
	pending(context.Context) (*int64, error)
}

func (r *Reader) source() source {
	if r.isOfRoute() {
		return routeSource{r}
	}
	return querySource{r}
}

// CountsPending reports whether [Reader.PendingCount] says something about the trial's events.
func (r *Reader) CountsPending() bool { return r.source().countsPending() }

// PendingCount returns how many events wait in the outbox, or nil if that is not known.
func (r *Reader) PendingCount(ctx context.Context) (*int64, error) { return r.source().pending(ctx) }

type querySource struct{ *Reader }

func (querySource) beginReading(context.Context) error { return nil }

func (r querySource) committed(ctx context.Context) (Rows, error) {
	rows, err := r.queryOrders(ctx, r.CommittedQuery)
	for _, sql := range r.Operations.creationQueries() {
		more, moreErr := r.queryOrders(ctx, sql)
		rows, err = append(rows, slices.DeleteFunc(more, func(row properties.Row) bool { return rows.HasOrder(row.Order) })...), cmp.Or(err, moreErr)
	}
	return rows, err
}

func (r *Reader) queryOrders(ctx context.Context, sql string) (Rows, error) {
	q := query{target.StageCommitted, sql, 1, 2, "the order's token and optionally the row's own id"}
	rows, err := r.rowCache.read(ctx, r.OldRows.Hide(r.DB), q, func(values []any) (row properties.Row, err error) {
		token, err := r.orders.findOrderToken(database.Text(values[0]))
		if err != nil {
			return row, &target.TargetError{Stage: target.StageCommitted, What: "the first column of the committed query: " + err.Error()}
		}
		if row.Order = cmp.Or(token, database.Text(values[0])); len(values) == 2 {
			row.ID = database.Text(values[1])
		}
		return row, nil
	})
	return r.setup.withoutRows(sql, rows), err
}

// countsPending reports whether the pending query says something about the trial's events. It does not while it counts old rows:
// one of them may leave at any time, and a new one would then go unnoticed.
func (r querySource) countsPending() bool {
	return r.PendingQuery != "" && (r.StuckCount == 0 || r.IsBeforeHistory)
}

// pending runs the manifest's `pending` query. The result is nil unless [Reader.CountsPending], or the final
// reading finds more rows than can be old ones.
func (r querySource) pending(ctx context.Context) (*int64, error) {
	if r.PendingQuery == "" || !r.CountsPending() && !r.isFinalReading() {
		return nil, nil
	}
	db := r.DB
	if !r.IsBeforeHistory && r.StuckCount == 0 {
		db = r.OldRows.Hide(db)
	}
	value, err := database.QueryValue(ctx, db, r.PendingQuery)
	if err != nil {
		return nil, r.Notes.CollectErrorInDryRun(&target.TargetError{Stage: target.StagePending, What: "the pending query fails: " + err.Error(), Mend: "correct the key pending, so that its query returns one number"})
	}
	n, ok := database.Count(value)
	if !ok {
		return nil, r.Notes.CollectErrorInDryRun(&target.TargetError{Stage: target.StagePending, What: fmt.Sprintf("the pending query returns %v, not a number", value)})
	}
	if n <= r.StuckCount && !r.CountsPending() {
		return nil, nil
	}
	return new(max(0, n-r.StuckCount)), nil
}
