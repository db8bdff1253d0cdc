package story

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

// repeatChecks holds the checks for endless copies, and for a copy that neither a fault nor a race explains.
// No earlier release reported either, so their rules may come before the others.
type repeatChecks struct{ rows rowChecks }

func (c repeatChecks) causeRules() []causeRule {
	rewritten := Cause{"sent-row-written-again", "A job keeps writing a new outbox row for a message that was already sent, so each copy has a new id.",
		"Keep a record that the message was sent, such as the marked row, for as long as any job looks for unsent ones. Let that job check the record."}
	return []causeRule{
		{properties.ComesToRest, c.isRowWrittenAgain, rewritten},
		{properties.AppliedOnce, func() bool { return c.summaryHas("under another id") && c.isRowWrittenAgain() }, rewritten},
		{properties.ComesToRest, func() bool { return c.summaryHas("under new ids") }, Cause{"resent-with-new-ids",
			"The same message is sent again and again, each time with a new id.",
			"Record that the message was sent, and check that before you send it. Create its id once, when the row is written."}},
		{properties.OneOwner, func() bool { return c.isUnprovoked() && c.followsDatabaseError() }, Cause{"resent-after-database-error",
			"A statement of the sender fails after the publish, and the row is sent again.",
			"Remove the reason for the error, such as a conflict between two senders. Retry only the mark, and not the publish."}},
		{properties.OneOwner, c.isUnprovoked, Cause{"sent-row-taken-again", "A retry or a later reading sends a row again whose first delivery succeeds.",
			"Lock the row during its delivery, and mark it right afterwards. Let timeouts and sweeps wait longer than a delivery can take."}},
	}
}

const rowNeverMarked = "row-never-marked"

// rulesLast come after the rules that say why a mark fails.
func (c repeatChecks) rulesLast() []causeRule {
	return []causeRule{
		{properties.ComesToRest, c.isNeverMarked, Cause{rowNeverMarked, "The relay never marks the row as sent, so it publishes the event again and again.",
			"After the publish, mark or delete the row, or save the relay's position. Commit that change, and check that it has succeeded."}},
	}
}

func (c repeatChecks) summaryHas(text string) bool {
	return strings.Contains(c.rows.violationSummary, text)
}

// isNeverMarked reports whether the copies never ended, and no later commit has changed any row of the outbox.
func (c repeatChecks) isNeverMarked() bool {
	p := c.rows.publisher
	changesOutbox := func(r history.Changed) bool { return !r.Adds() && slices.Contains(p.outboxTables, r.Table) }
	hasMark := func(tx history.Transaction) bool {
		return tx.At > p.trace.orderCommit.At && slices.ContainsFunc(tx.Changes(), changesOutbox)
	}
	return p.trace.drain.Restless != "" && len(p.outboxTables) > 0 && !slices.ContainsFunc(p.trace.view.Commits(), hasMark)
}

func (c repeatChecks) isUnprovoked() bool { return c.summaryHas("no fault was injected") }

func (c repeatChecks) followsDatabaseError() bool {
	t := c.rows.publisher.trace
	return len(t.publishes) > 1 && t.exchanges.OwnDatabaseErrorBetween(t.publishes[0], t.publishes[len(t.publishes)-1]) != nil
}

// isRowWrittenAgain reports whether the copies never ended, and the outbox kept getting rows although no request came any more.
func (c repeatChecks) isRowWrittenAgain() bool {
	t := c.rows.publisher.trace
	if t.drain.Restless == "" || len(history.IDsOfRepeats(t.ledgers.brokerLog, t.drain.Restless)) < history.MinFailedAttempts {
		return false
	}
	addsOutboxRow := func(r history.Changed) bool {
		return r.Adds() && eventpath.RowMayBeOf(t.order, r) && slices.Contains(c.rows.publisher.outboxTables, r.Table)
	}
	count := 0
	for _, tx := range t.commits {
		isAfterCalls := !slices.ContainsFunc(t.view.Calls, func(call *history.Event) bool { return call.At > tx.At })
		if isAfterCalls && slices.ContainsFunc(tx.Changes(), addsOutboxRow) {
			count++
		}
	}
	return count >= history.MinFailedAttempts
}
