package rules

import (
	"slices"

	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func everyChangeHasEvent() Rule {
	return Rule{
		Name: EveryChangeHasEvent,
		Description: "An operation that commits has an event. The rule applies without any fault, to the operations whose events the manifest " +
			"does not list. If the manifest lists them, a missing one belongs to no-lost-event, and an empty list says that the operation has " +
			"no event by design. The violation is a warning, unless the manifest claims the property.",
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
	r.NotApplicable = len(r.Violations) == 0 && (!isAnyChecked || !slices.Contains(f.Trial.Claims, EveryChangeHasEvent))
	return r
}
