package story

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// lastHop is the furthest part of the outbox that an order's event has reached. What happened to the rows of another
// destination explains nothing.
type lastHop struct {
	// tables is empty if the outbox is not known.
	tables []string
	// owesRow means that the hop has served its own destination, and has not written the row for the one that lacks the event.
	owesRow bool
}

func (t *orderTrace) findLastHop() lastHop {
	trial := t.view.Trial
	source := history.SourceOf(trial, trial.Focus)
	if t.view.ChangesOrder(t.order) { // the sources were learned from new orders
		return lastHop{tables: trial.KnownOutbox()}
	}
	var earlierTables []string
	var servedAt time.Duration
	for _, server := range source.After {
		tables := history.SourceOf(trial, server).Outbox
		publish := t.acceptedElsewhere.First(func(x *history.Exchange) bool { return x.Link.Server == server })
		if publish == nil {
			return lastHop{tables: tables}
		}
		earlierTables, servedAt = append(earlierTables, tables...), max(servedAt, publish.SentAt())
	}
	if len(source.After) == 0 || slices.ContainsFunc(source.Outbox, func(table string) bool { return t.mayHaveRowSince(servedAt, table) }) {
		return lastHop{tables: source.Outbox}
	}
	return lastHop{tables: earlierTables, owesRow: true}
}

// mayHaveRowSince reports whether the table got a row that could be the order's. A row that names no order could be, unless it
// came with another order, or after a call that followed the order's last commit.
func (t *orderTrace) mayHaveRowSince(since time.Duration, table string) bool {
	lastSeenAt := since
	for _, tx := range t.orderCommits {
		lastSeenAt = max(lastSeenAt, tx.At)
	}
	nextCall := slices.IndexFunc(t.view.Calls, func(e *history.Event) bool { return e.At > lastSeenAt })
	return len(t.publishes) > 0 || t.anyCommit(func(tx history.Transaction) bool {
		isAfterNextCall := nextCall >= 0 && tx.At > t.view.Calls[nextCall].At
		isOfOtherOrder := !eventpath.MayBeOf(t.order, tx) || isAfterNextCall
		return tx.At >= since && slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
			mayBeOwn := slices.Contains(r.Orders, t.order) || len(r.Orders) == 0 && !isOfOtherOrder
			return r.Adds() && r.Table == table && mayBeOwn
		})
	})
}
