package story

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

const consumerDualWrite = "consumer-dual-write"

// sagaChecks holds the checks for bugs in how a consumer makes an event of its own.
type sagaChecks struct{ trace *orderTrace }

func (c sagaChecks) causeRules() []causeRule {
	return []causeRule{{properties.NoLostEvent, func() bool { return c.consumerWithoutEvent() != "" }, Cause{consumerDualWrite,
		"A consumer commits its effect without an outbox row for the event that follows from it, and does not make that event again after a fault.",
		"Write an outbox row in the transaction of the consumer's effect, and publish from that row."}}}
}

// consumerWithoutEvent returns the program that makes an event in the fault-free run, and that after a fault has finished
// its work on the order without one. It returns "" if there is none.
func (c sagaChecks) consumerWithoutEvent() faults.Role {
	t := c.trace
	if t.view.Trial.Baseline == nil || t.cameInTheEnd {
		return ""
	}
	for _, program := range t.view.Trial.ConsumerPrograms() {
		outbox, makesEvents := t.view.Trial.Baseline.ConsumerOutboxes[program]
		if makesEvents && (sagaChecks{t.withoutOtherConsumers(program, "")}).finishedWithoutEvent(outbox) {
			return program
		}
	}
	return ""
}

// finishedWithoutEvent needs the trace of a single consumer.
func (c sagaChecks) finishedWithoutEvent(outbox string) bool {
	t := c.trace
	hasPublished := t.exchanges.Any(func(x *history.Exchange) bool {
		return x.ArrivedFrom(faults.Consumer) && x.IsPublish() && c.isInLog(x)
	})
	if hasPublished || t.firstFault(faults.Consumer) == nil {
		return false
	}
	delivery, commits := c.firstDelivery(), c.consumerCommits()
	hasRow := slices.ContainsFunc(commits, func(tx history.Transaction) bool { return addsRowTo(tx, outbox) })
	hasEffect := slices.ContainsFunc(commits, func(tx history.Transaction) bool { return slices.ContainsFunc(tx.Changes(), t.view.IsEffect) })
	if hasRow || !hasEffect {
		return false
	}
	return t.exchanges.Any(func(x *history.Exchange) bool {
		return x.ArrivedFrom(faults.Consumer) && x.SentKind() == label.KindAck && x.SentIndex > delivery.SentIndex
	})
}

// isInLog reports whether the broker has taken an event of the order from the publish.
func (c sagaChecks) isInLog(publish *history.Exchange) bool {
	arrived, _ := c.trace.ledgers.eventIDs(c.trace.order)
	return slices.ContainsFunc(publish.CarriedEvents, func(e history.Carried) bool {
		return e.Order == c.trace.order && (arrived[e.EventID] || publish.Acknowledged())
	})
}

func (c sagaChecks) firstDelivery() *history.Exchange {
	return c.trace.exchanges.First(func(x *history.Exchange) bool {
		return x.ArrivedFrom(faults.Consumer) && x.SentKind() == label.KindDeliver && x.MentionsOrder(c.trace.order)
	})
}

// consumerCommits returns the consumer's transactions since it first got an event of the order, without those of other orders.
func (c sagaChecks) consumerCommits() []history.Transaction {
	delivery := c.firstDelivery()
	if delivery == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.trace.commits), func(tx history.Transaction) bool {
		isOfOtherOrder := len(tx.Rows) > 0 && !tx.Names(c.trace.order)
		return isOfOtherOrder || !tx.CommittedBy.ArrivedFrom(faults.Consumer) || tx.At < delivery.SentAt()
	})
}

// nameConsumerIn says which consumer has lost its event, and how.
func (c sagaChecks) nameConsumerIn(cause *Cause) {
	program := c.consumerWithoutEvent()
	who, outbox := eventpath.DescribeConsumer(program), c.trace.view.Trial.Baseline.ConsumerOutboxes[program]
	if outbox == "" {
		cause.What = fmt.Sprintf("The %s commits its effect, and publishes its own event without an outbox row. After the fault it takes its work for done, so that event never goes out.", who)
		cause.Mend = fmt.Sprintf("Let the %s write an outbox row in the transaction of its effect, and publish from that row.", who)
		return
	}
	cause.What = fmt.Sprintf("The %s commits its effect without its row in %s. After the fault it takes its work for done, so that row is never written.", who, outbox)
	cause.Mend = fmt.Sprintf("Let the %s write its row in %s in the transaction of its effect, and roll back if that write fails.", who, outbox)
}
