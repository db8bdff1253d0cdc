package rules

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func takesOrders() Rule {
	return Rule{
		Name:             TakesOrders,
		IsAlwaysRequired: true,
		MayNotApply:      true,
		Description: "The app still takes orders with large ids, behind a pooler, and after a failover. The rule applies only to such trials. It is a " +
			"violation if an order fails because a sequence has run out, an id does not fit its column, or a prepared statement is on another " +
			"connection of the pooler. If an order with a large id fails for another reason and no fault has fired, the verdict is unknown. " +
			"After a failover, it is a violation if an order fails on a connection that got the error 25006 ten delivery deadlines earlier.",
		Judge: judgeOrdersTaken,
	}
}

func judgeOrdersTaken(f *facts.Facts) (r Finding) {
	if hasFailedOver(f) {
		r.judgeKeptConnection(f)
	} else if f.Trial.Sequences == 0 && !f.Trial.IsPooled(faults.App) {
		return Finding{NotApplicable: true}
	}
	for _, order := range f.Trial.Orders {
		answer := f.History.Answer(order)
		if answer == nil || answer.Answer.Outcome == history.OK || f.History.IsProbeOrder(order) {
			continue
		}
		var why string
		switch requests := f.Orders.AppRequestsDuring(order); {
		case slices.ContainsFunc(requests, func(x *history.Exchange) bool { return x.IsIDOutOfRange(f.Trial) }):
			why = "an id was out of range"
		case slices.ContainsFunc(requests, func(x *history.Exchange) bool { return x.IsStatementLostInPool(f.Trial) }):
			why = "a prepared statement does not work behind the pooler"
		case f.Trial.Sequences != 0 && len(f.History.FiredFaults) == 0 && !f.Operations.MayChangeNothing(order):
			r.addUnknownReason(facts.WithReason("the app did not take "+order+", and the large ids may be the reason", answer.Answer.Error))
			continue
		default:
			continue
		}
		r.addViolation(Violation{Summary: "the app did not take " + order + ", because " + why, Order: order}, func() []string {
			return evidence.Lines(f, order, "", nil)
		})
	}
	return r
}
