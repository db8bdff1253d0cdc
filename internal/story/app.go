package story

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// appChecks recognize bugs in how the app writes an order and its event.
type appChecks struct{ t *trace }

// committedOrderAlone reports whether the order's own row is all that was ever committed for the order.
func (a appChecks) committedOrderAlone() bool {
	return len(a.t.orderCommits) == 1 && history.DescribeChanges(a.t.orderCommit.Commit) == history.ChangeInsert+" "+a.t.view.Trial.OrderTable
}

// hasNoOutbox reports whether a fault hit an app that stores the event nowhere. The event might be stored
// after all if somebody reads the orders' table, a transaction was prepared, or an insert added no row.
func (a appChecks) hasNoOutbox() bool {
	t, table := a.t, label.Of(" "+a.t.view.Trial.OrderTable)
	return t.firstFault(faults.App) != nil && a.committedOrderAlone() && !t.exchanges.usesReplication() &&
		!t.exchanges.any(func(x exchange) bool {
			return x.sentLabel == label.Select+table || x.sentLabel == label.Update+table || x.sentLabel == label.PrepareTransaction ||
				x.ArrivedFrom(faults.App) && x.at > t.calledAt && x.at < t.orderCommit.At && x.insertsNothing()
		})
}

// omittedOutboxRow reports whether this order lacks the row that another order added to a table which the relay reads.
func (a appChecks) omittedOutboxRow() bool {
	orderTable := a.t.view.Trial.OrderTable
	isOutboxRow := func(r history.Changed) bool {
		return r.Adds() && r.Table != orderTable &&
			a.t.exchanges.any(func(x exchange) bool {
				return x.ArrivedFrom(faults.Relay) && strings.HasSuffix(x.sent.Label, " "+r.Table)
			})
	}
	return a.committedOrderAlone() && a.t.anyCommit(func(c history.Transaction) bool {
		return c.By.ArrivedFrom(faults.App) && addsTo(c, orderTable) && slices.ContainsFunc(c.Rows, isOutboxRow)
	})
}

// committedRowBeforePublish reports whether the app committed some row for the order before its event was published.
func (a appChecks) committedRowBeforePublish() bool {
	commits, publishes := a.t.orderCommits, a.t.publishes
	return len(commits) > 0 && commits[0].By.ArrivedFrom(faults.App) && len(publishes) > 0 && commits[0].At < publishes[0].at
}

// publishedBeforeCommit reports whether the app published the event before it committed anything for the call.
func (a appChecks) publishedBeforeCommit() bool {
	t := a.t
	return len(t.publishes) > 0 && t.publishes[0].ArrivedFrom(faults.App) && !t.anyCommit(func(c history.Transaction) bool {
		return c.By.ArrivedFrom(faults.App) && c.At > t.calledAt && c.At < t.publishes[0].at
	})
}

// wroteRowTwice reports whether the app lost the reply to the order's commit, and then added to one of the same tables again.
func (a appChecks) wroteRowTwice() bool {
	first := a.t.orderCommit
	return !first.By.ReplyDelivered() && a.t.firstFault(faults.App) != nil && slices.ContainsFunc(a.t.orderCommits, func(c history.Transaction) bool {
		return c.At > first.At && c.By.ArrivedFrom(faults.App) && slices.ContainsFunc(c.Rows, func(r history.Changed) bool { return r.Adds() && addsTo(first, r.Table) })
	})
}
