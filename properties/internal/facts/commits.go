package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Commits is what the log of Postgres says about the orders. It outranks the wire, which shows only
// statements: a function, a trigger or the second phase of a commit can commit an order, too.
type Commits struct {
	view    *history.View
	traffic *Traffic
	orders  *Orders
	// list comes from the last reading that succeeded. It is empty if none did.
	list []history.Commit
	read bool
	// addedByApp are the orders for which the app inserted a row. changedByOthers are the orders
	// whose row in the orders table was changed by anyone else.
	addedByApp, changedByOthers map[string]bool
}

// newCommits also sets [Exchange.CommitsOrder].
func newCommits(view *history.View, traffic *Traffic, orders *Orders) *Commits {
	c := &Commits{view: view, traffic: traffic, orders: orders, addedByApp: map[string]bool{}, changedByOthers: map[string]bool{}}
	for _, reading := range view.Readings(history.LedgerCommits) {
		if reading.Ledger.Unread == "" {
			c.list, c.read = reading.Ledger.Commits, true
		}
	}
	for _, tx := range view.Attribute(c.list) {
		for _, row := range tx.Rows {
			for _, order := range row.Orders {
				if tx.By.ArrivedFrom(faults.App) {
					c.addedByApp[order] = c.addedByApp[order] || row.Adds()
					traffic.byKey[history.KeyOf(tx.By.Request.Wire)].CommitsOrder = true
				} else if row.Table == view.Trial.OrderTable {
					c.changedByOthers[order] = true
				}
			}
		}
	}
	return c
}

// ShowAllOrders reports whether the log shows every committed order as a row of the orders table.
// A trial with faults takes the answer from its baseline.
func (c *Commits) ShowAllOrders() bool {
	trial := c.view.Trial
	if !c.read || trial.OrderTable == "" {
		return false
	}
	if len(trial.Faults) > 0 {
		return trial.Baseline != nil && trial.Baseline.Told
	}
	return len(c.orders.Committed) > 0 && c.everyCommitted(c.WroteRow)
}

// AllAddedByApp reports whether the log shows that every committed order came through the app's links.
func (c *Commits) AllAddedByApp() bool {
	return c.everyCommitted(func(order string) bool { return c.addedByApp[order] })
}

func (c *Commits) everyCommitted(matches func(order string) bool) bool {
	for order := range c.orders.Committed {
		if !matches(order) {
			return false
		}
	}
	return true
}

// WroteRow reports whether a committed transaction wrote the order's row.
func (c *Commits) WroteRow(order string) bool {
	return slices.ContainsFunc(c.list, func(commit history.Commit) bool { return writesRow(commit, c.view.Trial.OrderTable, order) })
}

// writesRow reports whether the commit inserts or updates a row of the table that names the order.
func writesRow(commit history.Commit, table, order string) bool {
	return slices.ContainsFunc(commit.Rows, func(r history.Changed) bool {
		return r.Table == table && r.Kind != history.ChangeDelete && slices.Contains(r.Orders, order)
	})
}

// MayHaveRemoved reports whether a later transaction may have taken the order's row out of the
// committed query. Any delete counts, because the log has at most the key of a deleted row.
func (c *Commits) MayHaveRemoved(order string) bool {
	table, written := c.view.Trial.OrderTable, false
	for _, commit := range c.list {
		deletes := slices.ContainsFunc(slices.Concat(commit.Rows, commit.Others), func(r history.Changed) bool {
			return r.Table == table && (r.Kind == history.ChangeDelete || r.Kind == history.ChangeTruncate)
		})
		writes := writesRow(commit, table, order)
		if written && (deletes || writes && (c.orders.RowsDisappear || c.changedByOthers[order])) {
			return true
		}
		written = written || writes
	}
	return false
}

// CandidatesFor returns the transactions that may have committed a committed order. They wrote
// its row, or else any row that names it, before a reading or a publish showed the order.
func (c *Commits) CandidatesFor(order string) []history.Commit {
	firstSeen := c.orders.Committed[order].FirstRead.At
	if publishes := c.traffic.PublishesOf(order); len(publishes) > 0 {
		firstSeen = min(firstSeen, publishes[0].First.At)
	}
	hasRow := c.WroteRow(order)
	return filter(c.view.Latest(history.LedgerCommits).Commits, func(commit history.Commit) bool {
		return commit.At <= firstSeen && commit.Names(order) && (!hasRow || writesRow(commit, c.view.Trial.OrderTable, order))
	})
}
