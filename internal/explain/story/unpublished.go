package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// unpublishedChecks explains an event that nobody has tried to publish, where no more exact check does.
type unpublishedChecks struct{ publisherChecks }

func (c unpublishedChecks) causeRules(database string) []causeRule {
	const lost = properties.NoLostEvent
	when := func(check func() bool) func() bool {
		return func() bool { return len(c.trace.publishes) == 0 && !c.trace.view.Trial.HasHandlers() && check() }
	}
	return []causeRule{
		{lost, when(c.finishedRowAfterCut), Cause{"dropped-after-broken-connection",
			"After its connection to " + database + " breaks, the publisher marks or deletes the row without any attempt to publish it.",
			"Treat a broken connection as an error that can pass: leave the row pending, and begin its whole transaction again."}},
		{lost, when(c.committedFailedRequest), Cause{"failed-request-committed", "A request that fails halfway commits its order, without the outbox row that other orders have.",
			"Roll back after every kind of error, before the connection is reset or used again."}},
		{lost, when(c.lacksRowThatOthersHave), rowLeftOutCause()},
		{lost, when(c.pollsFindNothing), Cause{"row-never-selected", "The row is pending, but every query of the publisher on its table finds nothing, even without a fault.",
			"Compare the conditions of that query with the row that the app writes, such as its status, its queue or channel, and its time."}},
	}
}

func rowLeftOutCause() Cause {
	return Cause{rowLeftOut, "The order commits without the outbox row that other orders have.",
		"Fail the order if its row is not written, for example after a caught error, an inner rollback, or an insert that adds nothing."}
}

// finishedRowAfterCut reports whether the row left the outbox soon after the only fault. A later change may be a cleanup.
func (c unpublishedChecks) finishedRowAfterCut() bool {
	t := c.trace
	cut := t.firstFault(c.role, faults.Cut)
	if cut == nil || len(t.faults) > 1 || history.ServerOf(cut.Fault.On) != faults.Postgres {
		return false
	}
	return t.ledgers.nothingPending() && c.lastUpdate.At > cut.At && c.lastUpdate.At < t.secondHalfOfWait()
}

// lacksRowThatOthersHave is [appChecks.omittedOutboxRow] for a relay inside the app, and for a row that has a transaction of
// its own. After a fault, the gap between those transactions would be the cause.
func (c unpublishedChecks) lacksRowThatOthersHave() bool {
	t := c.trace
	isOutboxRow := func(r history.Changed) bool {
		isOfPublishedOrder := r.Adds() && r.Table != t.view.Trial.OrderTable && slices.ContainsFunc(r.Orders, t.ledgers.hasEvent)
		return isOfPublishedOrder && t.exchanges.Any(func(x *history.Exchange) bool {
			_, isPoll := x.Poll()
			return isPoll && x.ArrivedFrom(c.role) && x.SentLabel().NamesTable(r.Table)
		})
	}
	return len(t.faults) == 0 && (appChecks{t}).committedOnlyOrderRow() && t.anyCommit(func(tx history.Transaction) bool {
		return tx.CommittedBy.ArrivedFrom(faults.App) && slices.ContainsFunc(tx.Rows, isOutboxRow)
	})
}

func (c unpublishedChecks) committedFailedRequest() bool {
	return slices.Contains(c.trace.view.Trial.Aborts, c.trace.order) && c.lacksRowThatOthersHave()
}

func (c unpublishedChecks) pollsFindNothing() bool {
	t := c.trace
	isPending := t.ledgers.pendingCount != nil && *t.ledgers.pendingCount > 0
	if !isPending || len(t.view.FiredFaults) > 0 || t.outcome != history.Stuck {
		return false
	}
	if t.view.Trial.IsPooled(c.role) || t.exchanges.Any(isOwnError) {
		return false
	}
	polls := slices.DeleteFunc(slices.Clone(t.exchanges), func(x *history.Exchange) bool {
		isOnOutbox := x.ArrivedFrom(c.role) && c.usesOutboxTable(x) && x.SentKind() != label.KindInsert
		return !isOnOutbox || x.SentAt() < t.orderCommit.At || x.Answer == nil
	})
	return len(polls) > 0 && !polls.Any(func(x *history.Exchange) bool { return !x.Label.IsIdle() || x.Answer.Wire.Rows > 0 })
}
