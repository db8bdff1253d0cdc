package rules

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func noDeadlock() Rule {
	return Rule{
		Name: NoDeadlock,
		Description: "No request fails by a deadlock that the database has found by itself, for example with the outbox's clean-up. A request " +
			"that the app retries with success does not count, and neither does one that races another for the same order. The violation is a " +
			"warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,
		Judge:       judgeDeadlocks,
	}
}

func judgeDeadlocks(f *facts.Facts) (r Finding) {
	// The victim may also be a relay or a clean-up inside the app.
	isOfRequest := func(x *history.Exchange) bool {
		return x.Kind == label.KindInsert || x.Label.LastWord() == f.Trial.OrderTable
	}
	for _, call := range f.History.Calls {
		order := call.Call.Order
		isInRace := call.Call.Operation != nil && call.Call.Operation.Rival != ""
		if f.Orders.IsCommitted(order) || call.Call.Op == history.OpAbort || isInRace {
			continue
		}
		victim := history.Exchanges(f.Orders.AppRequestsDuring(order)).First(func(x *history.Exchange) bool {
			return x.ErrorMeans(databases.Deadlock) && x.Answer.Wire.RefusedWith == "" && x.TransactionSoFar().Any(isOfRequest)
		})
		if victim != nil {
			r.addViolation(Violation{Summary: fmt.Sprintf("the request for %s failed, after the database had found a deadlock at %q", order, victim.Label.WithoutIdle()), Order: order}, func() []string {
				return evidence.Lines(f, order, "", nil, victim)
			})
		}
	}
	r.NotApplicable = len(r.Violations) == 0
	return r
}
