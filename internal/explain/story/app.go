package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// appChecks holds the checks for bugs in how the app writes an order and its event.
type appChecks struct{ trace *orderTrace }

const useOneTransaction = "Write the order and its outbox row in one transaction, and publish from that row."

func noRowCause() Cause {
	return Cause{noOutboxRow, "The order commits without an outbox row, so the unsent event exists only in the app's memory.", useOneTransaction}
}

// rulesOfRoutes come first, because no retry and no acknowledgement could save an event that is stored nowhere.
func (a appChecks) rulesOfRoutes() []causeRule {
	return []causeRule{{properties.NoLostEvent, a.lacksUnstoredEvent, noRowCause()}}
}

// lacksUnstoredEvent reports whether a fault has cost an event that the app sends from its memory.
func (a appChecks) lacksUnstoredEvent() bool {
	t := a.trace
	if t.firstFault(faults.App) == nil || t.cameInTheEnd || t.exchanges.UseReplication() {
		return false
	}
	if len(updatesByJob(t)) > 0 { // the order's own row stands for its job
		return false
	}
	return slices.ContainsFunc(t.view.Trial.Unstored, func(eventType string) bool {
		countIn := func(types []string) int {
			return len(lists.Keep(types, func(other string) bool { return other == eventType }))
		}
		arrived := lists.Keep(t.ledgers.brokerLog, func(m history.Message) bool { return m.Order == t.order && m.Type == eventType })
		call := t.view.OperationOf(t.order)
		return call != nil && len(arrived) < countIn(call.Events)-countIn(call.NotDue)
	})
}

// directSendRules need no knowledge of the order's table, so they come last.
func (a appChecks) directSendRules() []causeRule {
	return []causeRule{
		{properties.NoLostEvent, a.sendsBesideOutbox, Cause{"sent-beside-outbox", "The app publishes an event by itself, beside the one that the relay takes from the outbox.",
			"Remove the direct publish if it repeats the outbox's event, and otherwise give it an outbox row of its own."}},
		{properties.NoLostEvent, a.wroteNothingThatIsRead, noRowCause()},
	}
}

// sendsBesideOutbox reports whether the app's own publish has failed, and the relay has sent only other events of the order.
func (a appChecks) sendsBesideOutbox() bool {
	t := a.trace
	arrived, _ := t.ledgers.eventIDs(t.order)
	own := t.publishes.First(func(x *history.Exchange) bool { return x.Role() == faults.App && !arrived[x.Message().EventID] })
	if own == nil || t.view.Publisher() != faults.Relay || !t.ledgers.nothingPending() {
		return false
	}
	return len(arrived) > 0 && !t.publishes.Any(func(x *history.Exchange) bool { return x.Role() == faults.Relay && x.HasEvent(own.Message().EventID) })
}

// wroteNothingThatIsRead reports whether a fault has hit an app that publishes by itself, and no background task ever uses a table
// that the order has written.
func (a appChecks) wroteNothingThatIsRead() bool {
	t := a.trace
	mayHaveOutbox := len(t.view.Trial.KnownOutbox()) > 0 || history.HasPendingEvents(t.view.Events) || t.exchanges.UseReplication()
	if mayHaveOutbox || t.firstFault(faults.App) == nil || t.view.Trial.Baseline == nil {
		return false
	}
	if t.cameInTheEnd || t.publishes.Any((*history.Exchange).Succeeded) || len(t.orderCommits) == 0 {
		return false
	}
	hasPublished := t.whole.ExchangesAsSent().Any(func(x *history.Exchange) bool { return x.Role() == faults.App && isPublish(x) })
	isPartOfCall := a.sentDuringCalls()
	return hasPublished && !t.exchanges.Any(func(x *history.Exchange) bool {
		isInBackground := x.Role() != faults.Consumer && !isPartOfCall[x.First] && !x.IsStatement(label.KindInsert)
		return isInBackground && slices.ContainsFunc(t.orderCommit.Changes(), func(r history.Changed) bool { return x.SentLabel().NamesTable(r.Table) })
	})
}

// committedOnlyOrderRow reports whether the transaction that inserted the order's row wrote nothing else, and no later
// transaction did more for the order than to update that row.
func (a appChecks) committedOnlyOrderRow() bool {
	commits, table := a.trace.orderCommits, " "+a.trace.view.Trial.OrderTable
	return len(commits) > 0 && history.DescribeChanges(commits[0].Commit) == history.ChangeInsert+table &&
		!slices.ContainsFunc(commits[1:], func(c history.Transaction) bool {
			return history.DescribeChanges(c.Commit) != history.ChangeUpdate+table || !c.CommittedBy.ArrivedFrom(faults.App) || a.trace.view.Publisher() == faults.App
		})
}

// hasNoOutbox reports whether a fault hit an app that does not store the event in any table. The result is false
// if the event may be stored in another way. That is possible if a client reads the orders table, a transaction
// was prepared, or an insert added no row. What the app does with the orders table during a call is part of placing
// the order, and is no search for unsent events.
func (a appChecks) hasNoOutbox() bool {
	t, table := a.trace, a.trace.view.Trial.OrderTable
	isPartOfCall := a.sentDuringCalls()
	return t.firstFault(faults.App) != nil && a.committedOnlyOrderRow() && !t.exchanges.UseReplication() &&
		!t.exchanges.Any(func(x *history.Exchange) bool {
			readsOrders := (x.IsStatement(label.KindSelect) || x.IsStatement(label.KindUpdate)) && x.SentLabel().WordsAfterVerb() == table
			return readsOrders && !isPartOfCall[x.First] || x.SentKind() == label.KindPrepareTransaction && x.SentLabel().IsOneStatement() ||
				x.ArrivedFrom(faults.App) && x.SentAt() > t.orderRequestedAt && x.SentAt() < t.orderCommit.At && x.InsertsNothing()
		})
}

// sentDuringCalls returns the wire events of each app instance that came while the instance was working on a call.
func (a appChecks) sentDuringCalls() map[*history.Event]bool {
	v, openCalls, found := a.trace.view, map[string]int{}, map[*history.Event]bool{}
	for i := range v.Events {
		switch e := &v.Events[i]; {
		case e.Call != nil:
			openCalls[e.Call.Instance]++
		case e.Answer != nil && v.Call(e.Answer.Order) != nil:
			openCalls[v.Call(e.Answer.Order).Call.Instance]--
		case e.Wire != nil && openCalls[history.InstanceOf(e.Wire.Link)] > 0:
			found[e] = true
		}
	}
	return found
}

// omittedOutboxRow reports whether this order has no outbox row although another order has one. An outbox row is a
// new row in a table that the relay reads.
func (a appChecks) omittedOutboxRow() bool {
	orderTable := a.trace.view.Trial.OrderTable
	isOutboxRow := func(r history.Changed) bool {
		return r.Adds() && r.Table != orderTable &&
			a.trace.exchanges.Any(func(x *history.Exchange) bool {
				return x.ArrivedFrom(faults.Relay) && x.SentLabel().HasObject() && x.SentLabel().LastWord() == r.Table
			})
	}
	return a.committedOnlyOrderRow() && a.trace.anyCommit(func(c history.Transaction) bool {
		return c.CommittedBy.ArrivedFrom(faults.App) && addsRowTo(c, orderTable) && slices.ContainsFunc(c.Rows, isOutboxRow)
	})
}

// isGhostOfLaterChange reports whether a request has a ghost although its first change has committed.
func (t *orderTrace) isGhostOfLaterChange() bool {
	return t.property == properties.NoGhostEvent && t.view.Trial.Route != "" && t.ledgers.isCommitted[t.order]
}

// sentGhostOfRoute reports whether the request itself has sent an event. Its earlier commits then have no part in the ghost.
func (a appChecks) sentGhostOfRoute() bool {
	t, isPartOfCall := a.trace, a.sentDuringCalls()
	mayBeOfOwnRelay := t.view.Publisher() == faults.App && a.hasRowForEachEvent()
	return t.view.Trial.Route != "" && !mayBeOfOwnRelay && t.publishes.Any(func(x *history.Exchange) bool { return isPartOfCall[x.First] })
}

// hasRowForEachEvent is false for a request that sends one event itself, and leaves another to the relay.
func (a appChecks) hasRowForEachEvent() bool {
	t, rowCount, isPublished := a.trace, 0, map[history.Carried]bool{}
	for _, c := range t.orderCommits {
		rowCount += len(lists.Keep(c.Rows, func(r history.Changed) bool { return r.Adds() && slices.Contains(t.view.Trial.KnownOutbox(), r.Table) }))
	}
	for _, x := range t.publishes {
		for _, e := range x.CarriedEvents {
			isPublished[e] = true
		}
	}
	return rowCount > 0 && rowCount >= len(isPublished)
}

// committedRowBeforePublish reports whether the app committed some row for the order before its event was published.
func (a appChecks) committedRowBeforePublish() bool {
	if a.sentGhostOfRoute() {
		return false
	}
	commits, publishes := a.trace.orderCommits, a.trace.publishes
	return len(commits) > 0 && commits[0].CommittedBy.ArrivedFrom(faults.App) && len(publishes) > 0 && commits[0].At < publishes[0].SentAt()
}

// publishedBeforeCommit reports whether the app published the event before it committed anything for the call.
func (a appChecks) publishedBeforeCommit() bool {
	if a.sentGhostOfRoute() {
		return true
	}
	t := a.trace
	return len(t.publishes) > 0 && t.publishes[0].ArrivedFrom(faults.App) && !t.anyCommit(func(c history.Transaction) bool {
		return c.CommittedBy.ArrivedFrom(faults.App) && c.At > t.orderRequestedAt && c.At < t.publishes[0].SentAt()
	})
}

// wroteRowTwice reports whether the app lost the reply to the order's commit, and then inserted another row into
// one of the same tables.
func (a appChecks) wroteRowTwice() bool {
	first := a.trace.orderCommit
	return len(a.trace.orderCommits) > 0 && !first.CommittedBy.ReplyDelivered() && a.trace.firstFault(faults.App) != nil && slices.ContainsFunc(a.trace.orderCommits, func(c history.Transaction) bool {
		return c.At > first.At && c.CommittedBy.ArrivedFrom(faults.App) && slices.ContainsFunc(c.Rows, func(r history.Changed) bool { return r.Adds() && addsRowTo(first, r.Table) })
	})
}
