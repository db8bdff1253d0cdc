package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// pathChecks compares what became of an order's event with the path that the events had in the fault-free run. It knows no
// library and no statement, so its rules come after all others.
type pathChecks struct{ publisher publisherChecks }

func (c pathChecks) causeRules(noRow Cause) []causeRule {
	return []causeRule{
		{properties.NoLostEvent, c.lacksOutboxRow, noRow},
		{properties.NoLostEvent, c.endsBetweenStages, Cause{"marked-before-handover", "The event's row is marked in one table of the outbox, and the next table never gets its row.",
			"Mark the one row and write the next in one transaction."}},
		{properties.NoLostEvent, c.movedCursorWithoutEvent, Cause{"cursor-moved-without-event", "The publisher moves its cursor after the order's commit, although the event is not out.",
			"Save the position only when the destination has acknowledged every event up to it."}},
		c.retriesRunOutRule(),
		{properties.NoLostEvent, c.leavesRowAfterFault, Cause{"row-not-taken-up", "The event's row is still in the outbox, but after the fault the publisher does not try to publish it.",
			"Look for unfinished rows at startup and on a timer, whatever state they were left in. Do not rely on a retry in memory."}},
	}
}

// lacksOutboxRow reports whether the order has no row in the outbox. If somebody has changed another row of the order, that
// row may be an earlier stage of the outbox which is not known.
func (c pathChecks) lacksOutboxRow() bool {
	t := c.publisher.trace
	outbox := t.hop.tables
	return len(outbox) > 0 && !slices.ContainsFunc(outbox, c.mayHaveRowIn) && !t.anyCommit(func(tx history.Transaction) bool {
		return tx.At > t.orderCommit.At && slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
			return !r.Adds() && r.Table != t.view.Trial.OrderTable && slices.Contains(slices.Concat(r.Orders, r.AddedWith), t.order)
		})
	})
}

// endsBetweenStages reports whether the order's row was changed in one table of the outbox, and another table got no row for it.
func (c pathChecks) endsBetweenStages() bool {
	lacksRow := func(table string) bool { return !c.mayHaveRowIn(table) }
	hop := c.publisher.trace.hop
	return len(c.publisher.outboxRowUpdates) > 0 && (hop.owesRow || slices.ContainsFunc(hop.tables, lacksRow))
}

func (c pathChecks) mayHaveRowIn(table string) bool {
	return c.publisher.trace.mayHaveRowSince(c.publisher.trace.orderRequestedAt, table)
}

// leavesRowAfterFault reports whether the order's row stays pending, and no publish of its event follows the last fault.
func (c pathChecks) leavesRowAfterFault() bool {
	t := c.publisher.trace
	// An app that publishes after its commit polls no table, so only the route's lesson shows its outbox.
	hasLearnedRow := slices.ContainsFunc(t.view.Trial.LearnedOutbox, func(table string) bool { return addsRowTo(t.orderCommit, table) })
	hasRow := hasLearnedRow || len(t.hop.tables) > 0 && !c.lacksOutboxRow()
	if !hasRow || c.publisher.firstFault == nil || t.cameInTheEnd {
		return false
	}
	isPending := t.ledgers.pendingCount != nil && *t.ledgers.pendingCount > 0
	lastFault := t.faults[len(t.faults)-1]
	return isPending && !t.publishes.Any(func(x *history.Exchange) bool { return x.First.Seq > lastFault.Seq && x.Arrival() != nil })
}

func (c pathChecks) movedCursorWithoutEvent() bool {
	t := c.publisher.trace
	baseline := t.view.Trial.Baseline
	return baseline != nil && baseline.Cursor != "" && len(t.faults) > 0 && t.otherOrderCommittedEarlier() == "" && t.anyCommit(func(tx history.Transaction) bool {
		return tx.At > t.orderCommit.At && tx.CommittedBy.ArrivedFrom(c.publisher.role) &&
			slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return r.Table == baseline.Cursor })
	})
}

// tablesOfPath returns the tables that an event passes, with that of its order. It returns nil if they are not known.
func (t *orderTrace) tablesOfPath() []string {
	tables := slices.Concat(t.view.Trial.KnownOutbox(), t.hop.tables)
	if baseline := t.view.Trial.Baseline; baseline != nil && baseline.Cursor != "" {
		tables = append(tables, baseline.Cursor)
	}
	if len(tables) == 0 {
		return nil
	}
	return append(tables, t.view.Trial.OrderTable)
}

// isBackground reports whether a transaction is known to have nothing to do with any order or event.
func (t *orderTrace) isBackground(tx history.Transaction) bool {
	path := t.tablesOfPath()
	return path != nil && !tx.CommittedBy.ArrivedFrom(faults.Consumer) && tx.CommittedBy.ReplyDelivered() && !slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
		return slices.Contains(path, r.Table) || len(r.Orders)+len(r.AddedWith) > 0
	})
}

// isBackgroundInsert reports whether an insert that added no row is known to have nothing to do with any event.
func (t *orderTrace) isBackgroundInsert(x *history.Exchange) bool {
	path := t.tablesOfPath()
	return path != nil && x.InsertsNothing() && x.ReplyDelivered() && x.Role() != faults.Consumer && !slices.ContainsFunc(path, x.Label.NamesTable)
}

// describeChanges says what a transaction did. Of a long list it names only the changes on the path.
func (t *orderTrace) describeChanges(c history.Commit) string {
	const maxListed = 4
	count := func(list string) int { return strings.Count(list, ",") + 1 }
	isOffPath := func(r history.Changed) bool {
		return r.Table != t.view.Trial.OrderTable && !slices.Contains(t.tablesOfPath(), r.Table)
	}
	all := history.DescribeChanges(c)
	onPath := history.DescribeChanges(history.Commit{Rows: slices.DeleteFunc(slices.Concat(c.Rows, c.Others), isOffPath)})
	if count(all) <= maxListed || onPath == "" || t.tablesOfPath() == nil || count(all)-count(onPath) < 2 {
		return all
	}
	return fmt.Sprintf("%s and %d other changes", onPath, count(all)-count(onPath))
}

// otherLossesSentence names the other committed orders that have no event in the end.
func (n narrator) otherLossesSentence() string {
	const maxNamed = 10
	t := n.trace
	if t.property != properties.NoLostEvent || t.cameInTheEnd || t.handler != "" {
		return ""
	}
	whole := t.whole
	final := readLedgers(whole)
	others := slices.DeleteFunc(slices.Clone(whole.Trial.Orders), func(order string) bool {
		return order == t.order || !final.isCommitted[order] || final.hasEvent(order) || owesNoEvent(whole, order) || whole.IsProbeOrder(order) || whole.Excuses.Cover(order)
	})
	switch {
	case len(others) == 0:
		return ""
	case len(others) == 1:
		return others[0] + " was committed too, and has no event either."
	case len(others) > maxNamed:
		others = append(others[:maxNamed-1], fmt.Sprintf("%d more", len(others)-maxNamed+1))
	}
	return fmt.Sprintf("%s and %s were committed too, and have no event either.", strings.Join(others[:len(others)-1], ", "), others[len(others)-1])
}
