package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// jobChecks holds the checks for a worker that ends a job without its output.
type jobChecks struct {
	publisher publisherChecks
	consumer  consumerChecks
}

// rulesFirst go before all others. No earlier release had a delayed stop, so no violation changes its cause.
func (c jobChecks) rulesFirst() []causeRule {
	givenUp := Cause{"given-up-at-shutdown", "After SIGTERM the worker ends its interrupted job without the output, and no worker takes that job again.",
		"A shutdown is no failure of the job. Finish the job, put it back into its queue, or leave it until its claim expires."}
	return []causeRule{{properties.NoLostEvent, c.changedRowAfterSignal, givenUp}, {properties.AppliedOnce, c.settledMessageAfterSignal, givenUp}}
}

func (c jobChecks) changedRowAfterSignal() bool {
	t, last := c.publisher.trace, c.publisher.lastUpdate
	if updates := updatesByJob(t); len(c.publisher.outboxRowUpdates) == 0 && len(updates) > 0 {
		last = updates[len(updates)-1]
	}
	if last.CommittedBy == nil || last.CommittedBy.Request == nil {
		return false
	}
	write := last.CommittedBy.SoFarOnConn().Last(func(x *history.Exchange) bool { return !x.SentLabel().IsReadOnly() })
	return t.wasSentDuringShutdown(write)
}

func (c jobChecks) settledMessageAfterSignal() bool {
	checks := settlementChecks{c.consumer}
	isEnded := checks.isGone() || len(checks.deadLetterQueues()) > 0
	return checks.lacksOutput && isEnded && c.consumer.trace.wasSentDuringShutdown(checks.settlement())
}

// wasSentDuringShutdown reports whether a process sent the request between the signal of a delayed stop and its end. The proxies
// also hold back earlier requests until then, which are no reaction to the signal.
func (t *orderTrace) wasSentDuringShutdown(x *history.Exchange) bool {
	if x == nil || t.cameInTheEnd {
		return false
	}
	return slices.ContainsFunc(t.view.Faults, func(f history.FaultRecord) bool {
		if f.Fired == nil || !isDelayedStop(f.Fired.Fault) || history.InstanceOf(f.On) != x.Instance() {
			return false
		}
		isBeforeRestart := f.Healed == nil || x.First.Seq < f.Healed.Seq
		return isBeforeRestart && x.First.At > f.Fired.At+parseFault(f.Fired.Fault).Later
	})
}

func isDelayedStop(f *history.Fault) bool {
	return faults.Kind(f.Do) == faults.Stop && parseFault(f).Later > 0
}

func jobWithoutEvent() Cause {
	return Cause{"job-ends-without-event", "A background job takes the order's row, and ends after the fault without writing its outbox row.",
		"Try the job again after an error or a crash. Write the outbox row in each transaction that ends the job, even in one that records a failure."}
}

func (c jobChecks) rulesLast() []causeRule {
	return []causeRule{{properties.NoLostEvent, c.endedWithoutOutboxRow, jobWithoutEvent()}}
}

// endedWithoutOutboxRow reports whether the order's row has passed from the request to a job, which then owes the outbox row.
func (c jobChecks) endedWithoutOutboxRow() bool {
	t := c.publisher.trace
	if len(t.faults) == 0 || t.cameInTheEnd || t.view.ChangesOrder(t.order) {
		return false
	}
	return pathChecks{c.publisher}.lacksOutboxRow() && len(updatesByJob(t)) > 0
}

// updatesByJob returns the later commits to the order's row of a process that polls that table. What the app sends during a call may
// be the request's own.
func updatesByJob(t *orderTrace) (updates []history.Transaction) {
	table, isPartOfCall := t.view.Trial.OrderTable, appChecks{t}.sentDuringCalls()
	isPolledBy := map[faults.Role]bool{}
	for _, x := range t.exchanges {
		if poll, mayBePoll := x.Poll(); mayBePoll && poll.FoundNothing && !isPartOfCall[x.First] {
			isPolledBy[x.Role()] = isPolledBy[x.Role()] || poll.ReadsOrClaimsRows() && poll.Label.NamesTable(table)
		}
	}
	updatesOrder := func(r history.Changed) bool { return r.Table == table && !r.Adds() }
	for _, tx := range t.orderCommits {
		by := tx.CommittedBy
		if by.Request == nil || isPartOfCall[by.First] {
			continue
		}
		if isPolledBy[by.Role()] && slices.ContainsFunc(tx.Changes(), updatesOrder) {
			updates = append(updates, tx)
		}
	}
	return updates
}
