package workload

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

// orderCommits finds the transaction of an order that an overlap has to hold.
type orderCommits struct {
	view *history.View
	// commitsByOrder holds the transactions that name each order, in the order of their commits.
	commitsByOrder map[string]transactions
	outbox         eventpath.Outbox
	// loopWritesEvents is true if a loop of the app writes the outbox rows. Its commit falls into an order's call
	// only by chance, so no hold on the call can rely on it.
	loopWritesEvents bool
}

func (h *commitHolder) readOrderCommits(view *history.View, commits []history.Transaction) orderCommits {
	outbox := eventpath.OutboxOf(view, eventpath.Hints{CommittedQuery: h.Commits.OrderTable, PendingQuery: h.PendingQuery})
	c := orderCommits{view: view, commitsByOrder: groupByOrder(commits), outbox: outbox}
	// A fault can move or prevent a call's own commit, so only a trial without faults shows a loop.
	c.loopWritesEvents = h.CommitStyle.loopWritesEvents || !h.Limits.HasFaults && c.isAnyEventWrittenByLoop()
	return c
}

func groupByOrder(commits []history.Transaction) map[string]transactions {
	byOrder := map[string]transactions{}
	for i := range commits {
		tx := &commits[i]
		for _, row := range tx.Rows {
			for _, order := range row.Orders {
				if list := byOrder[order]; len(list) == 0 || list[len(list)-1] != tx {
					byOrder[order] = append(list, tx)
				}
			}
		}
	}
	return byOrder
}

// findTransactionToHold returns the call's transaction that wrote the order's event, because the relay reads the event.
// If that transaction is not known, or if a loop writes the events, it returns the transaction that wrote the order.
// The result is nil if the order does not appear in PostgreSQL's write-ahead log.
func (c orderCommits) findTransactionToHold(order string) *history.Transaction {
	own := c.ownCommits(order)
	event, sure := c.findEvent(own)
	if sure && !c.loopWritesEvents {
		return event
	}
	for _, tx := range own {
		if slices.ContainsFunc(tx.Rows, c.outbox.IsOrderRow) {
			return tx
		}
	}
	if event == nil && len(own) > 0 {
		return own[0]
	}
	return event
}

// findEvent is [eventpath.Outbox.FindRow] for transactions. It returns nil if none of them has such a row.
func (c orderCommits) findEvent(list transactions) (tx *history.Transaction, isCertain bool) {
	commits := make([]properties.Commit, len(list))
	for i, tx := range list {
		commits[i] = tx.Commit
	}
	at, _, isCertain := c.outbox.FindRow(commits)
	if at < 0 {
		return nil, false
	}
	return list[at], isCertain
}

// ownCommits returns the commits of the order's call that name the order, or else those of the whole app.
func (c orderCommits) ownCommits(order string) transactions {
	own := c.commitsByOrder[order].where(func(tx *history.Transaction) bool { return isOfCall(c.view, tx, order) })
	if len(own) == 0 {
		return c.appCommits(order)
	}
	return own
}

// appCommits returns the commits of all instances of the app that name the order.
func (c orderCommits) appCommits(order string) transactions {
	return c.commitsByOrder[order].where(func(tx *history.Transaction) bool { return tx.CommittedBy.ArrivedFrom(faults.App) })
}

type transactions []*history.Transaction

func (list transactions) where(matches func(*history.Transaction) bool) transactions {
	return slices.DeleteFunc(slices.Clone(list), func(tx *history.Transaction) bool { return !matches(tx) })
}

// isAnyEventWrittenByLoop reports whether the app has written an order's event outside the order's call, or with a
// commit that it also sends without any call.
func (c orderCommits) isAnyEventWrittenByLoop() bool {
	withoutCall := c.accessesWithoutCall()
	return slices.ContainsFunc(c.view.Events, func(e properties.Event) bool {
		if e.Call == nil || e.Call.Op != history.OpPlace {
			return false
		}
		if event, sure := c.findEvent(c.ownCommits(e.Call.Order)); sure {
			return containsAccesses(withoutCall, event.CommittedBy.Accesses())
		}
		_, isWrittenElsewhere := c.findEvent(c.appCommits(e.Call.Order))
		return isWrittenElsewhere
	})
}

// accessesWithoutCall returns the accesses of each kind of transaction that an instance of the app has ended while it
// had no call. It leaves out the time before the instance's first call, in which the app is set up.
func (c orderCommits) accessesWithoutCall() (all [][]faults.Access) {
	instanceByOrder, openCallsByInstance := map[string]string{}, map[string]int{}
	for _, e := range c.view.Events {
		switch {
		case e.Call != nil:
			instanceByOrder[e.Call.Order] = e.Call.Instance
			openCallsByInstance[e.Call.Instance]++
		case e.Answer != nil:
			openCallsByInstance[instanceByOrder[e.Answer.Order]]--
		case e.Wire != nil && len(e.Wire.Accesses) > 0:
			open, wasCalled := openCallsByInstance[history.InstanceOf(e.Wire.Link)]
			if wasCalled && open == 0 && !containsAccesses(all, e.Wire.Accesses) {
				all = append(all, e.Wire.Accesses)
			}
		}
	}
	return all
}

func containsAccesses(all [][]faults.Access, accesses []faults.Access) bool {
	return slices.ContainsFunc(all, func(other []faults.Access) bool { return slices.Equal(other, accesses) })
}

// isOfCall reports whether the instance that got the order sent the transaction's commit before it answered.
func isOfCall(view *history.View, tx *history.Transaction, order string) bool {
	call, answer, request := view.Call(order), view.Answer(order), tx.CommittedBy.Request
	return call != nil && request != nil && history.InstanceOf(request.Wire.Link) == call.Call.Instance && (answer == nil || request.Seq < answer.Seq)
}
