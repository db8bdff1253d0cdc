package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func eventInTransaction() Rule {
	return Rule{
		Name: EventInTransaction,
		Description: "A request commits its change and its outbox row together. Without any fault, it is a violation if every order's request commits " +
			"a change of the order without an outbox row, and an outbox row without anything else. It is also a violation if the write of an " +
			"outbox row fails or is rolled back alone. A transaction that hands an event from one table to the next does not count. The " +
			"same holds for a consumer's effect and its own outbox row, between a delivery and its acknowledgement. The " +
			"violation is a warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,
		NeedsProbes: true,
		Judge:       judgeEventTransactions,
	}
}

func judgeEventTransactions(f *facts.Facts) (r Finding) {
	if len(f.Trial.Faults)+len(f.Trial.Poison) > 0 {
		return Finding{NotApplicable: true} // a fault may break any transaction
	}
	finder := eventpath.NewFinder(f.History)
	for _, split := range finder.Splits() {
		r.addViolation(Violation{Summary: split.String(), Order: split.Order}, func() []string {
			var notes []string
			for _, tx := range split.Commits {
				notes = append(notes, fmt.Sprintf("%s committed: %s", tx.CommittedBy.Name(), history.DescribeChanges(tx.Commit)))
			}
			return evidence.Lines(f, split.Order, "", notes, split.Exchanges...)
		})
	}
	r.NotApplicable = len(r.Violations) == 0
	if slices.Contains(f.Trial.Claims, EventInTransaction) && r.NotApplicable {
		r.addUnknownReason(whySplitsAreHidden(f, finder))
	}
	return r
}

// whySplitsAreHidden says why the rule could not have failed.
func whySplitsAreHidden(f *facts.Facts, finder *eventpath.Finder) string {
	switch {
	case f.History.LatestReading(history.LedgerCommits).Unread != "":
		return "the transactions could not be read: " + f.History.LatestReading(history.LedgerCommits).Unread
	case len(finder.Tables()) == 0:
		return "the publisher changes no row of an order, so the history does not show which table is the outbox"
	case f.Trial.OrderTable == "":
		return "the committed query reads several tables, so the history does not show which change is the order"
	}
	return ""
}
