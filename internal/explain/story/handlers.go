package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// handlerChecks holds the checks for bugs in a target without a broker.
type handlerChecks struct {
	trace     *orderTrace
	publisher publisherChecks
	writes    history.EffectWrites
}

// handlerOf returns the handler that a violation is about. For a stall, it is the first one whose effect was missing.
func handlerOf(v *history.View, violation properties.Violation) string {
	if violation.Handler != "" || violation.Outcome == "" {
		return violation.Handler
	}
	log := v.LatestReading(history.LedgerLog).Log
	for _, handler := range v.Trial.Handlers {
		if !slices.ContainsFunc(log, func(m history.Message) bool { return m.Order == violation.Order && m.Handler == handler }) {
			return handler
		}
	}
	return ""
}

func (c handlerChecks) rulesForLoss() []causeRule {
	const lost = properties.NoLostEvent
	return []causeRule{
		{lost, c.markedAfterFailure, Cause{"marked-after-handler-failed", "A handler fails, and the event is still marked as finished, so that handler never runs again.",
			"Keep the event pending until every handler has succeeded. Roll all of them back, or keep a mark or a job for each handler."}},
		{lost, c.markedBeforeHandler, Cause{"marked-before-handler", "The event is marked as handled before the handler has committed its effect.",
			"Mark the event in the transaction that writes the effect. A claim on a row must expire."}},
	}
}

func (c handlerChecks) rulesForWrongEffects() []causeRule {
	const ghost, once = properties.NoGhostEvent, properties.AppliedOnce
	return []causeRule{
		{ghost, c.committedRowBeforeEffect, rowWithoutOrder()},
		{ghost, c.handledBeforeCommit, Cause{"handled-uncommitted", "The app runs a handler before the order has committed, and the handler commits its effect by itself.",
			"Write an outbox row or a job in the order's transaction, and run the handler from that row."}},
		{once, c.effectIsOutsideMark, Cause{"effect-outside-mark", "The handler commits its effect in one transaction, and the event is marked in another. After a failure between the two, the handler runs again.",
			"Write the effect in the transaction that marks the event. Or insert the event's id and the handler's name under a unique key, in the same transaction as the effect."}},
		{once, c.ranInTwoWorkers, Cause{"handled-by-two-workers", "Two workers run the handler for the same event, and both commit their effects.",
			"Claim the row with FOR UPDATE SKIP LOCKED. If the claim is a lease, commit the effect only if the worker still holds it."}},
		{once, c.reopenedRowAfterLostReply, Cause{"success-overwritten", "The effect and its mark commit, but the reply is lost. The worker then updates the row again, and the handler runs a second time.",
			"A commit that returns an error may have succeeded. Record a failure only in a row that is not marked as finished."}},
	}
}

// rulesFor returns the rules that fit the target. Without a broker, no publish is ever seen, so the causes that are
// recognized by the absence of one would match wrongly.
func (c handlerChecks) rulesFor(general []causeRule) []causeRule {
	if !c.trace.view.Trial.HasHandlers() {
		return general
	}
	needsPublish := []string{
		markedBeforePublish, markedWithoutAck, gaveUpAfterError, "position-before-publish", "publishing-stopped", "deleted-unpublished", "id-not-exact", "new-id-for-a-repeat",
	}
	general = slices.DeleteFunc(general, func(r causeRule) bool { return slices.Contains(needsPublish, r.Name) })
	// A wrong mark explains a loss at the same place in the order of the rules as it does with a broker.
	place := slices.IndexFunc(general, func(r causeRule) bool { return r.Name == "claim-never-ends" })
	return append(slices.Insert(general, place, c.rulesForLoss()...), c.rulesForWrongEffects()...)
}

// hasFailedBeforeMark reports whether the process that marked the row had tried to write an effect since the order's commit,
// and has not succeeded.
func (c handlerChecks) hasFailedBeforeMark() bool {
	t, mark := c.trace, c.publisher.lastUpdate.CommittedBy
	since, isWritingByConn := t.orderCommit.At, map[int]bool{}
	for _, run := range t.view.ProcessRuns {
		if run.Instance == mark.Instance() && run.Started.Seq < mark.First.Seq {
			since = max(since, run.Started.At)
		}
	}
	return t.exchanges.Any(func(x *history.Exchange) bool {
		if x.Instance() != mark.Instance() || x.SentAt() < since || x.First.Seq > mark.First.Seq {
			return false
		}
		isOfEffect := isWritingByConn[x.Conn] || c.writes.IsWrite(x)
		isWritingByConn[x.Conn] = isOfEffect && x.Succeeded() && x.Answer.Wire.Ended == ""
		return isOfEffect && (x.Refused() || x.Arrival() == nil || !x.ReplyDelivered() && x.SentKind() != label.KindCommit)
	})
}

func (c handlerChecks) markedAfterFailure() bool {
	return c.publisher.lostOutputToFault() && c.hasFailedBeforeMark()
}

func (c handlerChecks) markedBeforeHandler() bool { return c.publisher.markedSentBeforeFault() }

// effectCommits returns the transactions with an effect for the order. If the rows of effects name no order, as when they
// hold only the id of its row, it returns all transactions with an effect since the order was requested.
func (c handlerChecks) effectCommits() (commits []history.Transaction, nameOrder bool) {
	t := c.trace
	lacksEffect := func(tx history.Transaction) bool { return !c.writes.AreIn(tx) || tx.At < t.orderRequestedAt }
	if commits = slices.DeleteFunc(slices.Clone(t.orderCommits), lacksEffect); len(commits) > 0 {
		return commits, true
	}
	return slices.DeleteFunc(slices.Clone(t.view.Commits()), lacksEffect), false
}

// committedRowBeforeEffect reports whether the app committed some other row for the order before its first effect.
func (c handlerChecks) committedRowBeforeEffect() bool {
	all := c.trace.orderCommits
	return len(all) > 0 && all[0].CommittedBy.ArrivedFrom(faults.App) && !c.writes.AreIn(all[0])
}

// handledBeforeCommit reports whether the first thing that the app committed for the order was an effect.
func (c handlerChecks) handledBeforeCommit() bool {
	t := c.trace
	commits, nameOrder := c.effectCommits()
	if len(commits) == 0 || !commits[0].CommittedBy.ArrivedFrom(faults.App) {
		return false
	}
	if nameOrder {
		return commits[0].Position == t.orderCommits[0].Position
	}
	return len(t.orderCommits) == 0
}

// effectIsOutsideMark reports whether a fault has fired, and none of the order's effects was committed with a mark.
func (c handlerChecks) effectIsOutsideMark() bool {
	commits, _ := c.effectCommits()
	return len(c.trace.faults) > 0 && len(commits) > 1 && !slices.ContainsFunc(commits, func(tx history.Transaction) bool { return !c.writes.AreUnmarkedIn(tx) })
}

// ranInTwoWorkers reports whether two instances committed effects for the order, and no process has died.
func (c handlerChecks) ranInTwoWorkers() bool {
	commits, nameOrder := c.effectCommits()
	return nameOrder && !slices.ContainsFunc(c.trace.faults, func(e *history.Event) bool { return endsProcess(e.Fault) }) &&
		slices.ContainsFunc(commits, func(tx history.Transaction) bool {
			return tx.CommittedBy.Request != nil && commits[0].CommittedBy.Request != nil && tx.CommittedBy.Instance() != commits[0].CommittedBy.Instance()
		})
}

// reopenedRowAfterLostReply reports whether an effect committed with its mark and without a reply, and the worker's next
// update of the order's row had no effect.
func (c handlerChecks) reopenedRowAfterLostReply() bool {
	commits, nameOrder := c.effectCommits()
	i := slices.IndexFunc(commits, func(tx history.Transaction) bool {
		return tx.CommittedBy.Request != nil && !tx.CommittedBy.ReplyDelivered() && !c.writes.AreUnmarkedIn(tx)
	})
	if !nameOrder || i < 0 || c.trace.survivedCut(c.publisher.role, faults.Postgres) == nil {
		return false
	}
	updates := c.publisher.outboxRowUpdates
	next := slices.IndexFunc(updates, func(tx history.Transaction) bool { return tx.At > commits[i].At })
	return next >= 0 && !c.writes.AreIn(updates[next]) && updates[next].At < commits[len(commits)-1].At
}
