package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func everyChangeHasEvent() Rule {
	return Rule{
		Name: EveryChangeHasEvent,
		Description: "An operation that commits has an event. The rule applies without any fault, to the operations whose events the manifest " +
			"does not list. If the manifest lists them, a missing one belongs to no-lost-event, and an empty list says that the operation has " +
			"no event by design. An event that the publisher drops after a later operation on its order, such as a cancellation, violates this rule " +
			"too, with or without a fault. The violation is a warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,

		Judge: judgeChangesWithoutEvent,
	}
}

func judgeChangesWithoutEvent(f *facts.Facts) (r Finding) {
	isReported, isAnyChecked := map[string]bool{}, false
	for _, call := range f.History.Calls {
		token, operation := call.Call.Order, call.Call.Operation
		if operation == nil || !operation.AreEventsUnlisted || !operation.MustCommit || isReported[operation.Name] || len(f.Trial.Faults) > 0 {
			continue
		}
		isAnyChecked = true
		if f.Orders.IsCommitted(token) && f.Operations.OwesNoEvent(token) && len(f.Log.EntriesByOrder[token]) == 0 {
			isReported[operation.Name] = true
			r.addViolation(Violation{Summary: token + " changed rows and has no event", Order: token}, func() []string {
				return evidence.Lines(f, token, "", append(transactionNotes(f, token), evidence.FinalLogNote(f)))
			})
		}
	}
	r.judgeEventsTakenBack(f)
	r.NotApplicable = len(r.Violations) == 0 && (!isAnyChecked || !slices.Contains(f.Trial.Claims, EveryChangeHasEvent))
	return r
}

// judgeEventsTakenBack reports one dropped event for each operation.
func (r *Finding) judgeEventsTakenBack(f *facts.Facts) {
	isReported := map[string]bool{}
	for _, call := range f.History.Calls {
		token, operation := call.Call.Order, call.Call.Operation
		if operation == nil || isReported[operation.Name] || len(f.Operations.MissingEvents(token)) == 0 {
			continue
		}
		if later := f.Operations.TakenBackBy(token); later != "" && f.Orders.IsCommitted(token) {
			isReported[operation.Name] = true
			summary := fmt.Sprintf("the event of %s was dropped after %s had committed", token, later)
			r.addViolation(Violation{Summary: summary, Order: token}, func() []string {
				return evidence.Lines(f, token, "", slices.Concat(transactionNotes(f, token), transactionNotes(f, later), []string{evidence.FinalLogNote(f)}))
			})
		}
	}
}
