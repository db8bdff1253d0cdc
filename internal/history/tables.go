package history

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Tables distinguishes the orders table and the outbox table from other tables that an app writes, such as an
// audit trail.
type Tables struct {
	// OrdersText contains the names of the tables that hold orders. PublisherText contains the names of the tables
	// that the publisher uses.
	OrdersText, PublisherText string
}

// Tables takes the orders from the manifest's committed query. If the outbox is not known, every table in the pending
// query and in the requests of the publisher may be a part of it.
func (v *View) Tables(committedQuery, pendingQuery string) Tables {
	if v.Trial != nil && len(v.Trial.KnownOutbox()) > 0 {
		return Tables{committedQuery, strings.Join(v.Trial.KnownOutbox(), " ")}
	}
	asked, publisher := []string{pendingQuery}, v.Publisher()
	for _, e := range v.Events {
		w := e.Wire
		if w != nil && w.What == WireRequest && IsLinkBetween(w.Link, publisher, faults.Postgres) &&
			label.KindOf(w.Label) != label.KindInsert && !slices.Contains(asked, w.Label) {
			asked = append(asked, w.Label)
		}
	}
	return Tables{committedQuery, strings.Join(asked, " ")}
}

// InOrdersTable reports whether the row is in a table of the orders.
func (t Tables) InOrdersTable(r Changed) bool { return containsWord(t.OrdersText, r.Table) }

// UsedByPublisher reports whether the publisher uses the row's table.
func (t Tables) UsedByPublisher(r Changed) bool { return containsWord(t.PublisherText, r.Table) }

// FindOutboxRow finds the new row that holds an order's event, and the index of its commit. The index is -1 if there
// is no such row.
//
// OutboxRow prefers a row in a table that the publisher uses. Its second choice is a row that names an order, and
// its third choice is a row in the order's own transaction. If the row was chosen only because it names an order,
// isCertain is false, because an audit table may name the order too.
func (t Tables) FindOutboxRow(commits []Commit) (commitIndex int, row Changed, isCertain bool) {
	const withOrderRow, namesOrder, usedByPublisher = 1, 2, 4
	commitIndex, best := -1, -1
	for i, c := range commits {
		for _, r := range c.changes() {
			score := namesOrder * min(1, len(r.Orders))
			if slices.ContainsFunc(c.Rows, t.InOrdersTable) {
				score += withOrderRow
			}
			if r.Table == "" || t.UsedByPublisher(r) {
				score += usedByPublisher
			}
			if r.Adds() && !t.InOrdersTable(r) && score > best {
				commitIndex, row, best = i, r, score
			}
		}
	}
	return commitIndex, row, best > 0 && best != namesOrder
}

// IsEffect reports whether the row is in one of [Ledger.EffectTables].
func (v *View) IsEffect(r Changed) bool {
	return slices.Contains(v.LatestReading(LedgerCommits).EffectTables, r.Table)
}

// NamesTable reports whether a query, a label or a footprint mentions the table.
func NamesTable(text, table string) bool { return containsWord(text, table) }

// containsWord reports whether the name is one of the words of the text.
func containsWord(text, name string) bool {
	return slices.Contains(strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" \t\r\n\".,;()[]", r) }), strings.ToLower(name))
}
