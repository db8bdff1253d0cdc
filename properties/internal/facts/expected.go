package facts

import (
	"maps"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

// ExpectedEvents computes how many events an order must have, for targets that publish several events per order.
//
// An order may have fewer events than in the fault-free run without any loss. For example, a newer event may
// replace an older one, or the business logic may take another path. The Postgres WAL shows which events the
// target must publish.
type ExpectedEvents struct {
	view    *history.View
	orders  *Orders
	commits *Commits
	log     *Log
	health  Health
	outbox  eventpath.Outbox
	// lastBlindChanges is needed only if an order has too few events, so it is computed on first use.
	lastBlindChanges func() []int
}

func newExpectedEvents(view *history.View, orders *Orders, commits *Commits, log *Log, health Health, outbox eventpath.Outbox) ExpectedEvents {
	return ExpectedEvents{
		view: view, orders: orders, commits: commits, log: log, health: health, outbox: outbox,
		lastBlindChanges: sync.OnceValue(func() []int { return findLastBlindChanges(commits.transactions, view.Publisher()) }),
	}
}

// findLastBlindChanges returns, for each table, the index of the last transaction in which a client other than the
// publisher updated or deleted a row that names no order. Such a row may belong to any order.
func findLastBlindChanges(commits []history.Transaction, publisher faults.Role) []int {
	indexByTable := map[string]int{}
	for i, tx := range commits {
		for _, r := range tx.Changes() {
			if !r.Adds() && len(r.Orders) == 0 && tx.CommittedBy.Role() != publisher {
				indexByTable[r.Table] = i
			}
		}
	}
	return slices.Collect(maps.Values(indexByTable))
}

// commitsThatDecideRowCount returns the transactions on which the result of [countOutboxRows] depends. A blind change
// restarts the count of its table, so only the last one matters.
func (e ExpectedEvents) commitsThatDecideRowCount(order string) (list []history.Transaction) {
	indexes := slices.Concat(e.commits.indexesByOrder[order], e.lastBlindChanges())
	slices.Sort(indexes)
	for _, i := range slices.Compact(indexes) {
		list = append(list, e.commits.transactions[i])
	}
	return list
}

// CountMissing returns how many of the order's events are missing from the broker's log, and how many are expected in
// total. Both results are 0 if the log has no event of the order, or has at least as many as in the fault-free
// run.
func (e ExpectedEvents) CountMissing(order string) (missing, expected int) {
	found := e.log.CountEventIDs(order)
	if baseline := e.view.Trial.Baseline; baseline == nil || found == 0 || found >= baseline.Each {
		return 0, 0
	}
	expected = e.countForOrder(order)
	return max(0, expected-found), expected
}

func (e ExpectedEvents) countForOrder(order string) int {
	trial := e.view.Trial
	if trial.Baseline.Whole {
		return trial.Baseline.Each
	}
	if rows, known := countOutboxRows(e.commitsThatDecideRowCount(order), e.outbox.HoldsEvents, e.view.Publisher(), order); known {
		return min(trial.Baseline.Each, rows)
	}
	if !e.health.AppDied() && e.wroteRowForEachEvent(order) {
		return trial.Baseline.Each
	}
	return 1
}

// countOutboxRows counts the order's rows in the outbox. Rows that the business logic may have replaced or deleted do
// not count. If the publisher uses several tables, the result is the smallest of their counts. The result known is
// false if none of these tables names the order.
func countOutboxRows(commits []history.Transaction, holdsEvents func(table string) bool, publisher faults.Role, order string) (rows int, known bool) {
	byTable := map[string]int{}
	for _, tx := range commits {
		added := countAddedRows(tx, order)
		for _, r := range tx.Changes() {
			mayChangeOwnRow := !r.Adds() && eventpath.RowMayBeOf(order, r) // the WAL has only the key of a deleted row
			mayBeMark := tx.CommittedBy.Role() == publisher && added[r.Table] == 0
			if byTable[r.Table] > 0 && mayChangeOwnRow && !mayBeMark {
				byTable[r.Table] = 0
			}
		}
		for table, n := range added {
			if holdsEvents(table) {
				byTable[table] += n
			}
		}
	}
	if len(byTable) == 0 {
		return 0, false
	}
	return slices.Min(slices.Collect(maps.Values(byTable))), true
}

func countAddedRows(tx history.Transaction, order string) (countByTable map[string]int) {
	countByTable = map[string]int{}
	for _, r := range tx.Rows {
		if r.Adds() && slices.Contains(r.Orders, order) {
			countByTable[r.Table]++
		}
	}
	return countByTable
}

// wroteRowForEachEvent reports whether the proxy saw the app write one row for each event, in addition to the
// order's own row.
func (e ExpectedEvents) wroteRowForEachEvent(order string) bool {
	var written int64
	for _, x := range e.orders.AppRequestsDuring(order) {
		if x.Answer != nil && x.Answer.Wire.Write {
			written += x.Answer.Wire.Rows
		}
	}
	return written > int64(e.view.Trial.Baseline.Each*(1+e.orders.countConcurrentOrders(order)))
}

// Baseline summarizes a passing, fault-free run. The rules compare trials with faults against this summary.
func (f *Facts) Baseline() *history.Baseline {
	events := maps.Clone(f.Log.idCountByOrder)
	orders := slices.Sorted(maps.Keys(events))
	for _, order := range orders {
		if f.Trial.HasHandlers() { // the effects of all handlers come from one event
			events[order] = 1
		}
	}
	hasSeveralEvents := slices.ContainsFunc(orders, func(order string) bool { return events[order] > 1 })
	return &history.Baseline{
		Events:      events,
		Delivery:    f.longestDelivery(),
		OrderWrites: f.Orders.AreWrittenByDirectSQL(),
		Told:        f.Commits.ContainAllOrderRows(),
		Altered:     len(f.History.LatestReading(history.LedgerCommits).Mismatches) > 0,
		Later:       f.Deliveries.longestWriteAfterAck(),
		Whole:       hasSeveralEvents && f.Commits.ContainAllOrderRows() && oneCommitPerOrder(f.History.Commits(), f.Trial.OrderTable, f.History.Publisher(), orders),
		Apart:       len(events) > 1 && !slices.ContainsFunc(f.Log.Events(), func(e LoggedEvent) bool { return len(e.Orders) > 1 }),

		PollInterval:  outlook.PollIntervalOf(f.History.Events),
		PollsRarely:   f.Delays.hasAwaitedPoll(),
		Subscriptions: history.CountSubscriptions(f.History.LatestReading(history.LedgerBroker).Broker),
	}
}

// oneCommitPerOrder reports whether each order is written by one commit, and all later commits only publish or
// consume the order's events. The orders must be sorted.
func oneCommitPerOrder(commits []history.Transaction, orderTable string, publisher faults.Role, orders []string) bool {
	placed, writtenWithOrder := map[string]bool{}, map[string]bool{} // by order, and by table
	for _, tx := range commits {
		rows, role := tx.Changes(), tx.CommittedBy.Role()
		var named []string
		for _, r := range tx.Rows {
			named = append(named, r.Orders...)
		}
		newOrders := filter(Unique(named), func(order string) bool {
			_, hasEvents := slices.BinarySearch(orders, order)
			return hasEvents && writesRow(tx.Commit, orderTable, order)
		})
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
