package eventpath

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Hints are what a caller knows beyond the history. All are optional.
type Hints struct {
	// Tables replace the known tables, for a caller that looks at one hop.
	Tables []string
	// CommittedQuery and PendingQuery are the manifest's.
	CommittedQuery, PendingQuery string
	// HoldsDocuments reports whether the table's rows have a payload. The history keeps no values.
	HoldsDocuments func(table string) bool
}

// Outbox says which tables hold the app's events, in any history. Only this file guesses them, and only where no path shows
// them: if nothing was published, or if the publisher reads the server's log and marks no row.
type Outbox struct {
	view       *history.View
	hints      Hints
	known      func() []string
	statements func() []statement
}

// OutboxOf costs nothing until a method is called.
func OutboxOf(v *history.View, hints Hints) Outbox {
	return Outbox{
		view: v, hints: hints,
		known:      sync.OnceValue(func() []string { return knownTables(v, hints) }),
		statements: sync.OnceValue(func() []statement { return statementsOf(v) }),
	}
}

func knownTables(v *history.View, hints Hints) []string {
	if len(hints.Tables) > 0 {
		return hints.Tables
	}
	if known := v.Trial.KnownOutbox(); len(known) > 0 || len(v.Trial.Faults) > 0 {
		return known
	}
	return NewFinder(v).Tables()
}

// Known returns the tables that the manifest names, or that the path of a fault-free run shows. It never guesses.
func (o Outbox) Known() []string { return o.known() }

// HoldsOrders reports whether the table is one of those with the orders' own rows.
func (o Outbox) HoldsOrders(table string) bool {
	return history.NamesTable(o.hints.CommittedQuery, table) || history.NamesTable(o.view.Trial.OrderTable, table)
}

// HoldsEvents reports whether the table is a part of the outbox, and does not hold the orders.
func (o Outbox) HoldsEvents(table string) bool {
	switch {
	case o.HoldsOrders(table):
		return false
	case len(o.known()) > 0:
		return o.isKnown(table)
	}
	return o.isCounted(table) || o.isUsedByPublisher(table)
}

// Among tells the outbox from the other tables that got a row with an order, such as its lines or an audit trail. It takes the
// strongest sign that any of them shows. The table of the orders is the outbox only if there is no other.
func (o Outbox) Among(tables []string) []string {
	others := slices.DeleteFunc(slices.Clone(tables), o.HoldsOrders)
	if found := withStrongestSign(others, o.isKnown, o.isCounted, o.isUsedByPublisher, o.holdsDocuments); len(found) > 0 {
		return found
	}
	if len(tables) == 1 {
		return tables
	}
	return nil
}

// withStrongestSign returns the tables that show the first sign which any of them shows.
func withStrongestSign(tables []string, signs ...func(string) bool) []string {
	for _, hasSign := range signs {
		if found := lists.Keep(tables, hasSign); len(found) > 0 {
			return found
		}
	}
	return nil
}

// IsNamedLikeOutbox is a sign for a caller that has no pending query yet.
func IsNamedLikeOutbox(table string) bool { return strings.Contains(strings.ToLower(table), "outbox") }

// Last returns the table from which the events are published, or "". That may be the orders' own table. Until the events are out
// and their rows are marked, it goes by signs as [Outbox.Among] does.
func (s *Stages) Last(holdsDocuments func(table string) bool) string {
	var filled, changed []string
	for _, e := range s.record.Entries {
		for _, r := range e.Rows {
			if r.Adds() {
				filled = append(filled, r.Table)
			} else {
				changed = append(changed, r.Table)
			}
		}
	}
	isOther := func(table string) bool { return table != s.record.OrderTable }
	for _, table := range slices.Backward(lists.Keep(filled, s.IsOutbox)) { // an earlier stage may be cleaned up after the publish too
		if isOther(table) && s.isMarkedForEachOrder(table) {
			return table
		}
	}
	found := withStrongestSign(filled, s.isPolled, IsNamedLikeOutbox, func(table string) bool { return isOther(table) && holdsDocuments(table) })
	isChanged := func(table string) bool { return slices.Contains(changed, table) }
	for _, isBetter := range []func(string) bool{IsNamedLikeOutbox, isChanged, isOther, s.IsOutbox} {
		if better := lists.Keep(found, isBetter); len(better) > 0 {
			found = better
		}
	}
	return cmp.Or(found...)
}

// PossibleTables returns the known tables, or else all in which an order's commit may have left its event.
func (o Outbox) PossibleTables(orderCommit history.Transaction) []string {
	if len(o.known()) > 0 {
		return o.known()
	}
	if added := slices.DeleteFunc(tablesWithNewRows(orderCommit), o.HoldsOrders); len(added) > 0 {
		return added
	}
	return []string{o.view.Trial.OrderTable}
}

// FindRow finds the new row that holds an order's event, and the index of its commit, which is -1 if there is no such row.
//
// It prefers a row in the outbox, then a row that names an order, and then a row in the order's own transaction. If the row
// was chosen only because it names an order, isCertain is false, because an audit table may name the order too.
func (o Outbox) FindRow(commits []history.Commit) (commitIndex int, row history.Changed, isCertain bool) {
	const withOrderRow, namesOrder, inOutbox = 1, 2, 4
	commitIndex, best := -1, -1
	for i, c := range commits {
		for _, r := range slices.Concat(c.Rows, c.Others) {
			score := namesOrder * min(1, len(r.Orders))
			if slices.ContainsFunc(c.Rows, o.IsOrderRow) {
				score += withOrderRow
			}
			if r.Table == "" || o.HoldsEvents(r.Table) {
				score += inOutbox
			}
			if r.Adds() && !o.IsOrderRow(r) && score > best {
				commitIndex, row, best = i, r, score
			}
		}
	}
	return commitIndex, row, best > 0 && best != namesOrder
}

// IsOrderRow is [Outbox.HoldsOrders] for a row.
func (o Outbox) IsOrderRow(r history.Changed) bool { return o.HoldsOrders(r.Table) }

func (o Outbox) isKnown(table string) bool { return slices.Contains(o.known(), table) }

func (o Outbox) isCounted(table string) bool { return history.NamesTable(o.hints.PendingQuery, table) }

// isUsedByPublisher leaves out the inserts, because an app that is also the relay inserts into all of its tables.
func (o Outbox) isUsedByPublisher(table string) bool {
	return slices.ContainsFunc(o.statements(), func(s statement) bool {
		return s.hop == history.RelayHop && label.KindOf(s.label) != label.KindInsert && history.NamesTable(s.label, table)
	})
}

func (o Outbox) holdsDocuments(table string) bool {
	return o.hints.HoldsDocuments != nil && o.hints.HoldsDocuments(table)
}

func tablesWithNewRows(tx history.Transaction) (tables []string) {
	for _, r := range tx.Changes() {
		if r.Adds() && !slices.Contains(tables, r.Table) {
			tables = append(tables, r.Table)
		}
	}
	return tables
}
