package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Commits holds what the Postgres write-ahead log (WAL) says about the orders. The WAL is more reliable than the
// traffic at the proxies, which shows only statements. For example, a function, a trigger or COMMIT PREPARED can
// also commit an order.
type Commits struct {
	view    *history.View
	traffic *Traffic
	orders  *Orders
	// transactions holds the commits of the Postgres WAL. The list is empty if the WAL could not be read.
	transactions []history.Transaction
	// indexesByOrder lists, for each order, the transactions that name it. lastDeleteIndex is the last transaction that
	// deleted from the orders table, or -1.
	indexesByOrder      map[string][]int
	lastDeleteIndex     int
	containAllOrderRows bool
	// isAddedByApp is true for each order for which the app inserted a row. isChangedByOthers is true for each
	// order whose row in the orders table was changed by a client other than the app.
	isAddedByApp, isChangedByOthers map[string]bool
}

func newCommits(view *history.View, traffic *Traffic, orders *Orders) *Commits {
	c := &Commits{
		view: view, traffic: traffic, orders: orders, transactions: view.Commits(),
		indexesByOrder: map[string][]int{}, lastDeleteIndex: -1, isAddedByApp: map[string]bool{}, isChangedByOthers: map[string]bool{},
	}
	for i, tx := range c.transactions {
		if slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
			return r.Table == view.Trial.OrderTable && (r.Kind == history.ChangeDelete || r.Kind == history.ChangeTruncate)
		}) {
			c.lastDeleteIndex = i
		}
		for _, row := range tx.Rows {
			for _, order := range row.Orders {
				c.indexesByOrder[order] = appendOnce(c.indexesByOrder[order], i)
				if tx.CommittedBy.ArrivedFrom(faults.App) {
					c.isAddedByApp[order] = c.isAddedByApp[order] || row.Adds()
				} else if row.Table == view.Trial.OrderTable {
					c.isChangedByOthers[order] = true
				}
			}
		}
	}
	c.containAllOrderRows = c.findAllOrderRows()
	return c
}

// ContainAllOrderRows reports whether the Postgres WAL shows every committed order as a row of the orders table. For a
// trial with faults, the result comes from the fault-free run.
func (c *Commits) ContainAllOrderRows() bool { return c.containAllOrderRows }

func (c *Commits) findAllOrderRows() bool {
	trial, reading := c.view.Trial, c.view.LatestReading(history.LedgerCommits)
	if reading.Name == "" || reading.Unread != "" || trial.OrderTable == "" {
		return false
	}
	if len(trial.Faults) > 0 {
		return trial.Baseline != nil && trial.Baseline.Told
	}
	return len(c.orders.Committed) > 0 && c.allCommittedOrdersMatch(c.WroteOrderRow)
}

// AppInsertedAllOrders reports whether the Postgres WAL shows that the app inserted every committed order through its
// proxy.
func (c *Commits) AppInsertedAllOrders() bool {
	return c.allCommittedOrdersMatch(func(order string) bool { return c.isAddedByApp[order] })
}

func (c *Commits) allCommittedOrdersMatch(matches func(order string) bool) bool {
	for order := range c.orders.Committed {
		if !c.view.ChangesOrder(order) && !matches(order) {
			return false
		}
	}
	return true
}

// WroteOrderRow reports whether a committed transaction wrote the order's row.
func (c *Commits) WroteOrderRow(order string) bool { return len(c.indexesThatWriteRow(order)) > 0 }

// indexesThatWriteRow returns the indexes of the transactions that wrote the order's row.
func (c *Commits) indexesThatWriteRow(order string) []int {
	return filter(c.indexesByOrder[order], func(i int) bool { return writesRow(c.transactions[i].Commit, c.view.Trial.OrderTable, order) })
}

// NameOrder reports whether a committed transaction changed a row that names the order, in any table.
func (c *Commits) NameOrder(order string) bool { return len(c.indexesByOrder[order]) > 0 }

// ThatName returns those transactions.
func (c *Commits) ThatName(order string) (list []history.Transaction) {
	for _, i := range c.indexesByOrder[order] {
		list = append(list, c.transactions[i])
	}
	return list
}

// writesRow reports whether the commit inserts or updates a row of the table that names the order.
func writesRow(commit history.Commit, table, order string) bool {
	return slices.ContainsFunc(commit.Rows, func(r history.Changed) bool {
		return r.Table == table && r.Kind != history.ChangeDelete && slices.Contains(r.Orders, order)
	})
}

// MayHaveRemovedOrderRow reports whether a later transaction may have deleted the order's row, or hidden it from the
// manifest's committed query. Every delete on the orders table counts, because the Postgres WAL has at most the
// key of a deleted row.
func (c *Commits) MayHaveRemovedOrderRow(order string) bool {
	writes := c.indexesThatWriteRow(order)
	return len(writes) > 0 && c.lastDeleteIndex > writes[0] || len(writes) > 1 && (c.orders.HasDisappearedRows || c.isChangedByOthers[order])
}

// PossibleCommitsOf returns the transactions that may have committed the order. Such a transaction wrote the order's
// row before the harness first saw the order in a ledger or a publish. If no transaction wrote the order's own
// row, any row that names the order counts.
func (c *Commits) PossibleCommitsOf(order string) (list []history.Commit) {
	firstSeen := c.orders.Committed[order].FirstReading.At
	if publishes := c.traffic.PublishesOf(order); len(publishes) > 0 {
		firstSeen = min(firstSeen, publishes[0].First.At)
	}
	indexes := c.indexesThatWriteRow(order)
	if len(indexes) == 0 {
		indexes = c.indexesByOrder[order]
	}
	for _, i := range indexes {
		if commit := c.transactions[i].Commit; commit.At <= firstSeen {
			list = append(list, commit)
		}
	}
	return list
}
