package facts

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Expected tells how many events an order must have, if orders have more than one.
//
// Fewer events than in the fault-free run are not always a loss. A later state may replace an
// earlier one, or the business logic may take another path. The log of Postgres shows which events
// are due.
type Expected struct {
	view    *history.View
	traffic *Traffic
	orders  *Orders
	log     *Log
}

// Missing returns how many of the order's events are missing from the log, and how many are
// expected in all. It returns zeros unless the log has some events of the order, but fewer than
// in the fault-free run.
func (e Expected) Missing(order string) (missing, expected int) {
	found := e.log.CountIDs()[order]
	if baseline := e.view.Trial.Baseline; baseline == nil || found == 0 || found >= baseline.Each {
		return 0, 0
	}
	expected = e.count(order)
	return max(0, expected-found), expected
}

func (e Expected) count(order string) int {
	trial := e.view.Trial
	if trial.Baseline.Whole {
		return trial.Baseline.Each
	}
	if rows, known := outboxRows(e.view.Commits(), e.view.Tables(trial.OrderTable, ""), e.view.Publisher(), order); known {
		return min(trial.Baseline.Each, rows)
	}
	if !e.appDied() && e.wroteRowForEachEvent(order) {
		return trial.Baseline.Each
	}
	return 1
}

// outboxRows counts the order's rows in the outbox, without those that the business logic may have
// replaced or withdrawn. If the publisher uses several tables, the smallest count wins. Known is
// false if none of these tables names the order.
func outboxRows(commits []history.Transaction, tables history.Tables, publisher faults.Role, order string) (rows int, known bool) {
	byTable := map[string]int{}
	for _, tx := range commits {
		added := map[string]int{}
		for _, r := range tx.Rows {
			if r.Adds() && slices.Contains(r.Orders, order) {
				added[r.Table]++
			}
		}
		for _, r := range tx.Changes() {
			mayBeOfOrder := len(r.Orders) == 0 || slices.Contains(r.Orders, order) // the log has only the key of a deleted row
			if byTable[r.Table] > 0 && !r.Adds() && mayBeOfOrder && (tx.By.Role() != publisher || added[r.Table] > 0) {
				byTable[r.Table] = 0
			}
		}
		for table, n := range added {
			if row := (history.Changed{Table: table}); tables.UsedByPublisher(row) && !tables.InOrdersTable(row) {
				byTable[table] += n
			}
		}
	}
	if len(byTable) == 0 {
		return 0, false
	}
	return slices.Min(slices.Collect(maps.Values(byTable))), true
}

// appDied reports whether an app died, and so may have left part of its work undone.
func (e Expected) appDied() bool {
	return slices.ContainsFunc(e.view.Processes, func(change *history.Event) bool {
		return history.RoleOf(change.Process.Instance) == faults.App && change.Process.Ended() && !After(change, e.view.Drain)
	})
}

// wroteRowForEachEvent reports whether the wire shows that the app wrote a row for each event, in
// addition to the order's own row.
func (e Expected) wroteRowForEachEvent(order string) bool {
	var written int64
	for _, x := range e.traffic.Where(e.orders.Window(order).HasRequest) {
		if x.Answer != nil && x.Answer.Wire.Write && x.On(faults.App, faults.Postgres) {
			written += x.Answer.Wire.Rows
		}
	}
	return written > int64(e.view.Trial.Baseline.Each*(1+e.orders.concurrent(order)))
}

// Baseline returns what a passing, fault-free run tells the trials with faults.
func (f *Facts) Baseline() *history.Baseline {
	events := f.Log.CountIDs()
	orders := slices.Sorted(maps.Keys(events))
	hasSeveralEvents := slices.ContainsFunc(orders, func(order string) bool { return events[order] > 1 })
	return &history.Baseline{
		Events:      events,
		OrderWrites: f.Orders.WrittenByStatements(),
		Told:        f.Commits.ShowAllOrders(),
		Later:       f.Deliveries.longestWriteAfterAck(),
		Whole:       hasSeveralEvents && f.Commits.ShowAllOrders() && oneCommitPerOrder(f.History.Commits(), f.Trial.OrderTable, f.History.Publisher(), orders),
		Apart:       len(events) > 1 && !slices.ContainsFunc(f.Log.Events(), func(e LoggedEvent) bool { return len(e.Orders) > 1 }),
	}
}

// oneCommitPerOrder reports whether each order is written by one commit, and all later commits only
// publish or consume its events.
func oneCommitPerOrder(commits []history.Transaction, orderTable string, publisher faults.Role, orders []string) bool {
	placed, writtenWithOrder := map[string]bool{}, map[string]bool{} // by order, and by table
	for _, tx := range commits {
		rows, role := tx.Changes(), tx.By.Role()
		newOrders := filter(orders, func(order string) bool { return writesRow(tx.Commit, orderTable, order) })
		for _, order := range newOrders {
			if placed[order] || slices.ContainsFunc(tx.Rows, func(r history.Changed) bool { return r.Kind == history.ChangeUpdate }) {
				return false
			}
			placed[order] = true
		}
		changesState := func(r history.Changed) bool {
			if role != publisher {
				return role == faults.App || writtenWithOrder[r.Table]
			}
			// An app that publishes also marks its events as sent. Such a commit changes just one
			// table, which was written together with the order.
			return r.Table == orderTable || r.Adds() && writtenWithOrder[r.Table] ||
				role == faults.App && (!writtenWithOrder[r.Table] || r.Table != rows[0].Table)
		}
		if len(newOrders) > 0 {
			for _, r := range rows {
				writtenWithOrder[r.Table] = true
			}
		} else if len(placed) > 0 && slices.ContainsFunc(rows, changesState) {
			return false
		}
	}
	return len(placed) > 0
}
