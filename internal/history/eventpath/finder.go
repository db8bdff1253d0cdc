package eventpath

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// maxOrders is how many of a history's first orders a [Finder] follows. Each takes a pass over the history.
const maxOrders = 10

// Finder knows which tables of one history hold the events.
type Finder struct {
	view         *history.View
	traces       []*trace
	traceByOrder map[string]*trace
	// tables are the outbox's tables, with those of the stages before it.
	tables []string
	// setsOrderStatus means that the publisher also changes the order's own row, although it takes no event from there.
	setsOrderStatus bool
	// isUnnamed means that the outbox's rows name no order, and are not added together with a row that does.
	isUnnamed bool
	// cursor is the table that holds the publisher's position, if the outbox is a log.
	cursor string
	// whyNamesAreWrong is explained at [Finder.WhyNamedTablesAreWrong].
	whyNamesAreWrong string
}

// NewFinder reads a fault-free history.
func NewFinder(v *history.View) *Finder {
	f := &Finder{view: v, traceByOrder: map[string]*trace{}}
	// An operation changes business rows together with its outbox row, which would look like an earlier stage of the outbox.
	calls := v.CreatingCalls()
	for _, call := range calls[:min(len(calls), maxOrders)] {
		if t := newTrace(v, slices.Index(v.Calls, call)); t.publish != nil {
			f.traces, f.traceByOrder[call.Call.Order] = append(f.traces, t), t
		}
	}
	f.tables = f.tablesOfChangedRows((*trace).mayBeMark)
	if f.whyNamesAreWrong = f.checkNamedTables(); len(v.Trial.Outbox) > 0 && f.whyNamesAreWrong == "" {
		f.takeNamedTables()
		return f
	}
	if other := f.withoutOrderTable(); other != nil {
		return other
	}
	f.addUnmarkedTables()
	return f
}

// withoutOrderTable returns nil unless the publisher marks the order's own row, but looks for its work only in another table.
func (f *Finder) withoutOrderTable() *Finder {
	orders := f.view.Trial.OrderTable
	isPolled := func(table string) bool { return f.isPolledBy(f.view.Publisher(), table) }
	if !f.IsOutbox(orders) || isPolled(orders) {
		return nil
	}
	isOther := func(table string) bool { return table != orders }
	other := *f
	other.tables, other.setsOrderStatus = keep(f.tables, isOther), true
	other.addUnmarkedTables()
	if other.tables = keep(other.tables, isOther); !slices.ContainsFunc(other.tables, isPolled) {
		return nil
	}
	return &other
}

// addUnmarkedTables completes the tables in which the publisher marks an order's rows after the publish.
func (f *Finder) addUnmarkedTables() {
	if len(f.tables) == 0 {
		f.tables = f.tablesOfChangedRows((*trace).mayBeClaim) // a relay may be done with the row before it publishes
	}
	if len(f.tables) == 0 {
		f.findTableWithoutOrders()
	}
	f.addLog()
	f.addEarlierStages()
}

// findTableWithoutOrders looks for a cursor, or for an outbox whose rows name no order. A replication slot needs neither.
func (f *Finder) findTableWithoutOrders() {
	switch {
	case !f.view.Exchanges().UseReplication():
		f.findUnnamedTable()
	case !f.view.Database.HasSlots:
		f.cursor = f.tableOfLogPosition()
	}
}

// tableOfLogPosition returns the table in which a reader of the log keeps its position, or "". The reader looks into that
// table before it starts to stream, and changes it for every order, whether before or after the publish.
func (f *Finder) tableOfLogPosition() string {
	all := f.view.ExchangesAsSent()
	start := slices.IndexFunc(all, func(x *history.Exchange) bool { return x.Kind == label.KindStartReplication })
	if start < 0 {
		return ""
	}
	countByTable := map[string]int{}
	for _, t := range f.traces {
		for _, table := range t.tablesWhere(func(tx history.Transaction, _ history.Changed) bool {
			return tx.CommittedBy.ArrivedFrom(all[start].Role())
		}) {
			countByTable[table]++
			if countByTable[table] == len(f.traces) && all[:start].Any(func(x *history.Exchange) bool {
				return x.Role() == all[start].Role() && x.IsStatement(label.KindSelect) && x.Label.NamesTable(table)
			}) {
				return table
			}
		}
	}
	return ""
}

// WhyNamedTablesAreWrong returns a reason if the history contradicts the manifest's key outbox. The finder then ignores that key.
func (f *Finder) WhyNamedTablesAreWrong() string { return f.whyNamesAreWrong }

// checkNamedTables must be called while f.tables holds the tables in which the publisher marks rows.
func (f *Finder) checkNamedTables() string {
	for _, table := range f.view.Trial.Outbox {
		getsRows, isRead := len(f.traces) == 0 || len(f.view.Commits()) == 0, f.view.Exchanges().UseReplication()
		for _, t := range f.traces {
			getsRows = getsRows || slices.ContainsFunc(t.commits, func(tx history.Transaction) bool {
				return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return r.Adds() && r.Table == table })
			})
			isRead = isRead || t.exchanges.Any(func(x *history.Exchange) bool {
				return x.Role() == f.view.Publisher() && x.Kind != label.KindInsert && x.Label.NamesTable(table)
			})
		}
		why := ""
		if !getsRows {
			why = "no order added a row to it"
		} else if len(f.tables) > 0 && !f.IsOutbox(table) && !isRead {
			why = "the publisher never reads it"
		}
		if why != "" && len(f.tables) > 0 {
			why += ", and the publisher marks the rows of " + strings.Join(f.tables, " and ")
		}
		if why != "" {
			return fmt.Sprintf("outbox in the manifest names the table %s, but %s: correct that key, or remove it", table, why)
		}
	}
	return ""
}

// takeNamedTables takes the outbox from the manifest. The history still has to show whether it has a cursor.
func (f *Finder) takeNamedTables() {
	named := f.view.Trial.Outbox
	isMarked := slices.ContainsFunc(f.tables, func(table string) bool { return slices.Contains(named, table) })
	if !isMarked {
		f.findTableWithoutOrders()
	}
	f.tables = named
	f.isUnnamed = !slices.ContainsFunc(f.traces, func(t *trace) bool {
		return slices.ContainsFunc(t.commits, func(tx history.Transaction) bool {
			return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return f.IsOutbox(r.Table) && t.owns(tx, r) })
		})
	})
}

// Cursor returns the table that holds the publisher's position, or "" if the outbox is no log.
func (f *Finder) Cursor() string { return f.cursor }

// IsOutbox reports whether the table records an event's way to the destination. Besides [Finder.Tables], that may be the table
// of the orders: the commit of their status is a step of the path, and a rare sweep may go by that status.
func (f *Finder) IsOutbox(table string) bool {
	return slices.Contains(f.tables, table) || f.setsOrderStatus && table == f.view.Trial.OrderTable
}

// Tables returns the tables that hold the events, if the history shows them.
func (f *Finder) Tables() []string { return slices.Clone(f.tables) }

// Orders returns the orders that have a path.
func (f *Finder) Orders() (orders []string) {
	for _, t := range f.traces {
		orders = append(orders, t.order)
	}
	return orders
}

// tablesOfChangedRows returns the tables in which an order got a row before its publish, and in which one of the selected
// transactions then changed a row of that order.
func (f *Finder) tablesOfChangedRows(selects func(*trace, history.Transaction) bool) []string {
	isFound := map[string]bool{}
	for _, t := range f.traces {
		wasAdded := map[string]bool{}
		for _, tx := range f.view.Commits() {
			changes := slices.DeleteFunc(tx.Changes(), func(r history.Changed) bool { return !t.owns(tx, r) })
			for _, r := range changes {
				if wasAdded[r.Table] && !r.Adds() && selects(t, tx) {
					isFound[r.Table] = true
				}
			}
			for _, r := range changes {
				wasAdded[r.Table] = wasAdded[r.Table] || r.Adds() && !t.isAfterPublish(tx)
			}
		}
	}
	return slices.Sorted(maps.Keys(isFound))
}

// findUnnamedTable looks for a table that the publisher changes after every publish, in rows of no known order. That is an
// outbox if it also gets a row before every publish, and otherwise a cursor. A heartbeat may change its table after every
// publish too. But it is seldom the first change, and otherwise the table with the fewest changes wins.
func (f *Finder) findUnnamedTable() {
	var candidates []string
	markCount, addCount, firstCount := map[string]int{}, map[string]int{}, map[string]int{}
	for _, t := range f.traces {
		for i, table := range t.tablesWhere(func(tx history.Transaction, r history.Changed) bool { return t.mayBeMark(tx) && !r.Adds() }) {
			if i == 0 {
				firstCount[table]++
			}
			if markCount[table]++; markCount[table] == len(f.traces) {
				candidates = append(candidates, table)
			}
		}
		for _, table := range t.tablesWhere(func(tx history.Transaction, r history.Changed) bool { return !t.isAfterPublish(tx) && r.Adds() }) {
			addCount[table]++
		}
	}
	changeCount := map[string]int{}
	for _, tx := range f.view.Commits() {
		for _, r := range tx.Others {
			changeCount[r.Table]++
		}
	}
	slices.SortStableFunc(candidates, func(a, b string) int { return cmp.Or(firstCount[b]-firstCount[a], changeCount[a]-changeCount[b]) })
	if i := slices.IndexFunc(candidates, func(table string) bool { return addCount[table] == len(f.traces) }); i >= 0 {
		f.tables, f.isUnnamed = candidates[i:i+1], true
	} else if len(candidates) > 0 {
		f.cursor = candidates[0]
	}
}

// addLog adds the table that a cursor runs over: it gets a row for an order, and the publisher polls it.
func (f *Finder) addLog() {
	for _, t := range f.traces {
		for _, tx := range t.commits {
			for _, r := range tx.Changes() {
				if f.cursor != "" && r.Adds() && !t.isAfterPublish(tx) && f.mayBeStage(t, tx, r) && f.isPolledBy(t.publish.Role(), r.Table) {
					f.tables = append(f.tables, r.Table)
				}
			}
		}
	}
}

// addEarlierStages adds the tables from which a role hands an event over to the outbox. It changes the order's row in the
// one, and adds a row to the other. It does both in one transaction, or else it is seen to poll the earlier table.
func (f *Finder) addEarlierStages() {
	for i := 0; i < len(f.tables); i++ {
		for _, t := range f.traces {
			write := slices.IndexFunc(t.commits, func(tx history.Transaction) bool {
				return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
					return r.Adds() && r.Table == f.tables[i] && (f.isUnnamed || t.owns(tx, r))
				})
			})
			if write < 0 {
				continue
			}
			writer := t.commits[write].CommittedBy.Role()
			for j, tx := range t.commits {
				for _, r := range tx.Changes() {
					if !r.Adds() && f.mayBeStage(t, tx, r) && !t.isAfterPublish(tx) && (j == write || write > 0 && tx.CommittedBy.Role() == writer && f.isPolledBy(writer, r.Table)) {
						f.tables = append(f.tables, r.Table)
					}
				}
			}
		}
	}
}

// mayBeStage reports whether the row belongs to the order, in a table that is not known to be on the path yet.
func (f *Finder) mayBeStage(t *trace, tx history.Transaction, r history.Changed) bool {
	return t.owns(tx, r) && r.Table != f.view.Trial.OrderTable && !f.IsOutbox(r.Table)
}

// isPolledBy reports whether the role has looked into the table and found nothing, while the app had no call to answer.
func (f *Finder) isPolledBy(role faults.Role, table string) bool {
	return f.view.Exchanges().Any(func(x *history.Exchange) bool {
		poll, mayBePoll := x.Poll()
		return mayBePoll && x.Role() == role && poll.FoundNothing && poll.ReadsOrClaimsRows() && poll.Label.NamesTable(table) && (role != faults.App || !f.isDuringCall(x))
	})
}

func (f *Finder) isDuringCall(x *history.Exchange) bool {
	return slices.ContainsFunc(f.view.Calls, func(call *history.Event) bool {
		answer := f.view.Answer(call.Call.Order)
		return call.Seq < x.First.Seq && (answer == nil || x.First.Seq < answer.Seq)
	})
}

// trace is what happened from the call for one order until the next call.
type trace struct {
	order     string
	view      *history.View
	exchanges history.Exchanges
	// commits holds only the transactions that went through a proxy.
	commits []history.Transaction
	// publish is the order's first publish at any time, or the first write of an effect if there is no broker. It may be nil.
	publish *history.Exchange
}

func newTrace(v *history.View, callIndex int) *trace {
	call, end := v.Calls[callIndex], time.Duration(math.MaxInt64)
	if callIndex+1 < len(v.Calls) {
		end = v.Calls[callIndex+1].At
	}
	t := &trace{order: call.Call.Order, view: v}
	for _, x := range v.ExchangesAsSent() {
		if x.Arrival() != nil && x.SentAt() >= call.At && x.SentAt() < end {
			t.exchanges = append(t.exchanges, x)
		}
	}
	for _, tx := range v.Commits() {
		if tx.CommittedBy.Request != nil && tx.At >= call.At && tx.At < end {
			t.commits = append(t.commits, tx)
		}
	}
	if v.Trial.HasHandlers() && call.Call.Op == history.OpPlace {
		t.publish = t.exchanges.First(v.FindEffectWrites().IsWrite)
	} else {
		t.publish = v.ExchangesAsSent().First(t.isPublishedBy)
	}
	return t
}

func (t *trace) isPublishedBy(x *history.Exchange) bool {
	isPublish := x.SentKind() == label.KindPublish && x.Role() != faults.Consumer
	return isPublish && x.Arrival() != nil && t.isCarriedBy(x)
}

func (t *trace) isCarriedBy(x *history.Exchange) bool {
	return slices.ContainsFunc(x.CarriedEvents, func(c history.Carried) bool { return c.Order == t.order })
}

// owns reports whether the row names the order, or was added together with a row that does.
func (t *trace) owns(tx history.Transaction, r history.Changed) bool {
	return slices.Contains(r.Orders, t.order) || slices.Contains(r.AddedWith, t.order) || r.Adds() && len(r.Orders) == 0 && tx.Names(t.order)
}

// isAfterPublish compares the places in the history, because the server's clock and the harness's may differ a little.
func (t *trace) isAfterPublish(tx history.Transaction) bool {
	return tx.CommittedBy.Request != nil && tx.CommittedBy.Request.Seq >= t.publish.Sent().Seq
}

// mayBeMark reports whether a relay, or the role that has published the event, commits after the publish.
func (t *trace) mayBeMark(tx history.Transaction) bool {
	return t.isAfterPublish(tx) && (tx.CommittedBy.ArrivedFrom(t.publish.Role()) || tx.CommittedBy.ArrivedFrom(faults.Relay))
}

// mayBeClaim reports whether the role that publishes the event commits before that, and leaves the order's own row alone.
func (t *trace) mayBeClaim(tx history.Transaction) bool {
	return !t.isAfterPublish(tx) && tx.CommittedBy.ArrivedFrom(t.publish.Role()) && !slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
		return r.Adds() || r.Table == t.view.Trial.OrderTable && t.publish.Role() == faults.App
	})
}

// tablesWhere returns the tables of the changes that match and name no order, each once, in the order of the commits.
func (t *trace) tablesWhere(matches func(history.Transaction, history.Changed) bool) (tables []string) {
	for _, tx := range t.commits {
		for _, r := range tx.Others {
			if matches(tx, r) && !slices.Contains(tables, r.Table) {
				tables = append(tables, r.Table)
			}
		}
	}
	return tables
}
