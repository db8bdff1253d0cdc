package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Record is the evidence from which the outbox is learned. A trial makes it from a fault-free history. Init has no rules yet that
// would name the orders in a history, and makes it from the values of rows and messages.
type Record struct {
	OrderTable string
	// Publisher is the role that is meant to take the events from the outbox.
	Publisher faults.Role
	Entries   []Entry
	Trails    []Trail
	// IsPolledBy reports whether the role has looked into the table and found nothing, while it had no call to answer.
	IsPolledBy func(role faults.Role, table string) bool

	// readsLog means that the publisher streams the server's log. It may keep its position in the table logCursor.
	readsLog  bool
	logCursor string
}

// Entry is a transaction of a [Record].
type Entry struct {
	history.Commit
	// By is empty if the transaction bypassed the proxies.
	By faults.Role
	// Place says when it committed, on the scale of [Trail.PublishedAt].
	Place int64
}

func (e Entry) changes() []history.Changed { return slices.Concat(e.Rows, e.Others) }

// Trail is the way of one order to a publish.
type Trail struct {
	Order       string
	Publisher   faults.Role
	PublishedAt int64
	// Entries are those that no other order can have caused.
	Entries []Entry
}

// owns reports whether the row names the order, or was added together with a row that does.
func owns(order string, c history.Commit, r history.Changed) bool {
	if slices.Contains(r.Orders, order) || slices.Contains(r.AddedWith, order) {
		return true
	}
	return r.Adds() && len(r.Orders) == 0 && c.Names(order)
}

func (t Trail) ownRows(e Entry) []history.Changed {
	return lists.Keep(e.changes(), func(r history.Changed) bool { return owns(t.Order, e.Commit, r) })
}

func (t Trail) isAfterPublish(e Entry) bool { return e.Place >= t.PublishedAt }

// MayBeMark reports whether a relay, or the role that has published the event, commits after the publish.
func (t Trail) MayBeMark(e Entry) bool {
	return t.isAfterPublish(e) && (e.By == t.Publisher || e.By == faults.Relay)
}

// mayBeClaim reports whether the role that publishes the event commits before that, and leaves the order's own row alone.
func (r Record) mayBeClaim(t Trail, e Entry) bool {
	isWorkOfRequest := func(c history.Changed) bool { return c.Adds() || c.Table == r.OrderTable && t.Publisher == faults.App }
	return !t.isAfterPublish(e) && e.By == t.Publisher && !slices.ContainsFunc(e.changes(), isWorkOfRequest)
}

// tablesOfChangedRows returns the tables in which the order got a row before its publish, and in which one of the selected
// transactions then changed a row of that order.
func (r Record) tablesOfChangedRows(t Trail, selects func(Trail, Entry) bool) (tables []string) {
	wasAdded := map[string]bool{}
	for _, e := range r.Entries {
		rows := t.ownRows(e)
		for _, c := range rows {
			if wasAdded[c.Table] && !c.Adds() && selects(t, e) {
				tables = append(tables, c.Table)
			}
		}
		for _, c := range rows {
			wasAdded[c.Table] = wasAdded[c.Table] || c.Adds() && !t.isAfterPublish(e)
		}
	}
	return tables
}

// tablesWhere returns the tables of the changes that match and name no order, each once, in the order of the commits.
func (t Trail) tablesWhere(matches func(Trail, Entry, history.Changed) bool) (tables []string) {
	for _, e := range t.Entries {
		for _, r := range e.Others {
			if matches(t, e, r) && !slices.Contains(tables, r.Table) {
				tables = append(tables, r.Table)
			}
		}
	}
	return tables
}

// MayBeOf reports whether the transaction names the order, or none.
func MayBeOf(order string, tx history.Transaction) bool { return len(tx.Rows) == 0 || tx.Names(order) }

// RowMayBeOf is [MayBeOf] for one row.
func RowMayBeOf(order string, r history.Changed) bool {
	return len(r.Orders) == 0 || slices.Contains(r.Orders, order)
}
