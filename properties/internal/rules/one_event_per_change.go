package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func oneEventPerChange() Rule {
	return Rule{
		Name: OneEventPerChange,
		Description: "A request that changes no business row makes no event with a new id. The rule looks at a request that is sent twice, " +
			"as a client does when an answer is lost, and at two copies that race. It is a violation if one copy writes or publishes an event and " +
			"commits nothing outside the outbox, and the order ends up with more event ids than one change has. An update that changes only " +
			"timestamps is no change. The copies of a route's request also break this rule, and not applied-once, if their effects are repeated or " +
			"missing and that finding rests on a guess, such as which field is the request's key. The violation is a warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,

		Judge: judgeEventsPerChange,
	}
}

func judgeEventsPerChange(f *facts.Facts) (r Finding) {
	if f.History.Resent() != nil {
		return judgeResent(f, false)
	}
	r.NotApplicable = true
	for _, call := range f.History.Calls {
		token := call.Call.Order
		if call.Call.Operation == nil {
			continue
		}
		copies := f.Operations.Copies(token)
		if len(copies) < 2 || copies[0] != token || !slices.ContainsFunc(copies, f.Orders.IsCommitted) {
			continue
		}
		r.NotApplicable = false
		if unread := f.History.LatestReading(history.LedgerCommits).Unread; unread != "" {
			r.addUnknownReason("the transactions could not be read: " + unread)
			continue
		}
		r.judgeCopies(f, copies)
	}
	return r
}

// judgeCopies judges the calls that ask for the same change.
func (r *Finding) judgeCopies(f *facts.Facts, copies []string) {
	var arrivals []facts.LogEntry
	dueCount := 0
	for _, token := range copies {
		arrivals = append(arrivals, f.Operations.FirstArrivals(token)...)
		if f.Operations.ChangedBusinessRow(token) {
			dueCount += max(1, len(f.History.OperationOf(token).Events))
		}
	}
	idle := slices.IndexFunc(copies, func(token string) bool {
		return f.Operations.WroteEvent(token) && !f.Operations.ChangedBusinessRow(token)
	})
	if idle < 0 || dueCount == 0 || len(arrivals) <= dueCount {
		return
	}
	token := copies[idle]
	summary := fmt.Sprintf("%s changed nothing but the outbox and timestamps, and made an event with a new id%s", token, inBrackets(f.History.OperationOf(token).Events))
	r.addViolation(Violation{Summary: summary, Order: token}, func() []string {
		var notes []string
		for _, one := range copies {
			notes = slices.Concat(notes, transactionNotes(f, one), positionNotes(one, f.Operations.FirstArrivals(one)))
		}
		return evidence.Lines(f, token, "", notes)
	})
}
