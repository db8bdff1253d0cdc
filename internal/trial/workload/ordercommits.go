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
	view    *history.View
	commits []history.Transaction
	outbox  eventpath.Outbox
	// loopWritesEvents is true if a loop of the app writes the outbox rows. Its commit falls into an order's call
	// only by chance, so no hold on the call can rely on it.
	loopWritesEvents bool
}

func (h *commitHolder) readOrderCommits(view *history.View, commits []history.Transaction) orderCommits {
	outbox := eventpath.OutboxOf(view, eventpath.Hints{CommittedQuery: h.Commits.OrderTable, PendingQuery: h.PendingQuery})
	c := orderCommits{view: view, commits: commits, outbox: outbox}
	// A fault can move or prevent a call's own commit, so only a trial without faults shows a loop.
	c.loopWritesEvents = h.CommitStyle.loopWritesEvents || !h.Limits.HasFaults && c.isAnyEventWrittenByLoop()
	return c
}

// findTransactionToHold returns the call's transaction that wrote the order's event, or else the transaction that
// wrote the order. The event's transaction is preferred because the relay reads the event. The result is nil if the
// order does not appear in PostgreSQL's write-ahead log.
func (c orderCommits) findTransactionToHold(order string) *history.Transaction {
	own := c.ownCommits(order)
	at, _, sure := c.outbox.FindRow(own)
	isEventOfCall := sure && !c.loopWritesEvents
	placed := slices.IndexFunc(own, func(commit properties.Commit) bool { return slices.ContainsFunc(commit.Rows, c.outbox.IsOrderRow) })
	if !isEventOfCall && placed >= 0 {
		at = placed
	} else if at < 0 {
		at = slices.IndexFunc(own, func(commit properties.Commit) bool { return commit.Names(order) })
	}
	if at < 0 {
		return nil
	}
	return &c.commits[at]
}

// ownCommits returns the commits of the order's call that name the order, or else those of the whole app.
func (c orderCommits) ownCommits(order string) []properties.Commit {
	isOwn := func(tx history.Transaction) bool { return tx.Names(order) && isOfCall(c.view, tx, order) }
	if !slices.ContainsFunc(c.commits, isOwn) {
		return c.appCommits(order)
	}
	return c.commitsWhere(isOwn)
}

// appCommits returns the commits of all instances of the app that name the order.
func (c orderCommits) appCommits(order string) []properties.Commit {
	return c.commitsWhere(func(tx history.Transaction) bool { return tx.Names(order) && tx.CommittedBy.ArrivedFrom(faults.App) })
}

// commitsWhere returns each matching commit at its index in c.commits. All other entries are empty.
func (c orderCommits) commitsWhere(matches func(history.Transaction) bool) []properties.Commit {
	matching := make([]properties.Commit, len(c.commits))
	for i, tx := range c.commits {
		if matches(tx) {
			matching[i] = tx.Commit
		}
	}
	return matching
}

// isAnyEventWrittenByLoop reports whether the app has written an order's event outside the order's call, or with a
// commit that it also sends without any call.
func (c orderCommits) isAnyEventWrittenByLoop() bool {
	withoutCall := c.accessesWithoutCall()
	return slices.ContainsFunc(c.view.Events, func(e properties.Event) bool {
		if e.Call == nil || e.Call.Op != history.OpPlace {
			return false
		}
		if at, _, sure := c.outbox.FindRow(c.ownCommits(e.Call.Order)); sure {
			return containsAccesses(withoutCall, c.commits[at].CommittedBy.Accesses())
		}
		_, _, isWrittenElsewhere := c.outbox.FindRow(c.appCommits(e.Call.Order))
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
func isOfCall(view *history.View, tx history.Transaction, order string) bool {
	call, answer, request := view.Call(order), view.Answer(order), tx.CommittedBy.Request
	return call != nil && request != nil && history.InstanceOf(request.Wire.Link) == call.Call.Instance && (answer == nil || request.Seq < answer.Seq)
}
