package simulator

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// placeOrder is the app's handler. It reports whether the order has committed.
func placeOrder(t *thread, order string) bool {
	db := t.newConn(faults.Postgres)
	defer db.close()
	orderRow, eventRow := change(history.ChangeInsert, "orders", order), change(history.ChangeInsert, "outbox", order)
	if t.Bug == OutboxRowApart {
		return insert(db, orderRow) && insert(db, eventRow)
	}
	isCommitted := insert(db, orderRow, eventRow)
	if isCommitted && t.Bug == JobAfterCommit {
		t.jobs = append(t.jobs, order)
	}
	return isCommitted
}

// insert adds the rows in one transaction.
func insert(db *conn, rows ...history.Changed) bool {
	ok := db.query(statement{label: "begin"}, func() int { return 0 })
	for _, row := range rows {
		ok = ok && db.query(statement{label: "insert " + row.Table, isInTransaction: true}, func() int { return 1 })
	}
	return ok && db.query(statement{label: "commit"}, func() int {
		for _, row := range rows {
			if row.Table == "orders" {
				db.orders = append(db.orders, history.Row{Order: row.Orders[0]})
			} else {
				db.store(&outboxRow{order: row.Orders[0]})
			}
		}
		db.commit(ordersLedger|pendingLedger, rows...)
		return 0
	})
}
