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
		{properties.NoLostEvent, c.movedCursorWithoutEvent, Cause{"cursor-moved-without-event", "The publisher moves its cursor after the order's commit, although the event is not out.",
			"Save the position only when the destination has acknowledged every event up to it."}},
	}
}

// lacksOutboxRow reports whether no transaction has added a row to the outbox that could be the order's. A row that names
// no order could be, unless it came before the order's call, or with or after another order.
func (c pathChecks) lacksOutboxRow() bool {
	t := c.publisher.trace
	outbox, nextCall := t.view.Trial.KnownOutbox(), slices.IndexFunc(t.view.Calls, func(e *history.Event) bool { return e.At > t.orderCommit.At })
	return len(outbox) > 0 && len(t.publishes) == 0 && !t.anyCommit(func(tx history.Transaction) bool {
		isOfOtherOrder := len(tx.Rows) > 0 && !tx.Names(t.order) || tx.At < t.orderRequestedAt || nextCall >= 0 && tx.At > t.view.Calls[nextCall].At
		return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
			return r.Adds() && slices.Contains(outbox, r.Table) && (slices.Contains(r.Orders, t.order) || len(r.Orders) == 0 && !isOfOtherOrder)
		})
	})
}

func (c pathChecks) movedCursorWithoutEvent() bool {
	t := c.publisher.trace
	baseline := t.view.Trial.Baseline
	return baseline != nil && baseline.Cursor != "" && len(t.faults) > 0 && t.otherOrderCommittedEarlier() == "" && t.anyCommit(func(tx history.Transaction) bool {
		return tx.At > t.orderCommit.At && tx.CommittedBy.ArrivedFrom(c.publisher.role) &&
			slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return r.Table == baseline.Cursor })
	})
}

// isBackground reports whether a transaction is known to have nothing to do with any order or event.
func (t *orderTrace) isBackground(tx history.Transaction) bool {
	path := t.view.Trial.KnownOutbox()
	if baseline := t.view.Trial.Baseline; baseline != nil && baseline.Cursor != "" {
		path = append(slices.Clone(path), baseline.Cursor)
	}
	return len(path) > 0 && !tx.CommittedBy.ArrivedFrom(faults.Consumer) && tx.CommittedBy.ReplyDelivered() && !slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
		return slices.Contains(path, r.Table) || r.Table == t.view.Trial.OrderTable || len(r.Orders)+len(r.AddedWith) > 0
	})
}

// otherLossesSentence names the other committed orders that have no event in the end.
func (n narrator) otherLossesSentence() string {
	const maxNamed = 10
	t := n.trace
	if t.property != properties.NoLostEvent || t.cameInTheEnd || t.handler != "" {
		return ""
	}
	whole := history.NewView(t.wholeHistory)
	final := readLedgers(whole)
	others := slices.DeleteFunc(slices.Clone(whole.Trial.Orders), func(order string) bool {
		return order == t.order || !final.isCommitted[order] || final.hasEvent(order) || whole.IsProbeOrder(order) || whole.Excuses.Cover(order)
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
