package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func eventMatchesRow() Rule {
	return Rule{
		Name: EventMatchesRow,
		Description: "A value that the outbox row and the event's JSON body have under the same key is the same. The row comes from the database's log. " +
			"Values are compared by their meaning, so a number may become a string, and a time may change its format or lose precision. A key such " +
			"as id, type, status or created_at may mean something else in an envelope, so it counts only if its number was rounded or its time was " +
			"shifted by a time zone. After a replica has lagged, the event of a route must not have the value that its request has replaced. " +
			"The violation is a warning, unless the manifest claims the property.",
		MayNotApply: true,
		Warns:       true,
		NeedsBroker: true,
		Judge:       judgeEventsAgainstRows,
	}
}

func judgeEventsAgainstRows(f *facts.Facts) (r Finding) {
	reading, isClaimed := f.History.LatestReading(history.LedgerCommits), slices.Contains(f.Trial.Claims, EventMatchesRow)
	if baseline := f.Trial.Baseline; baseline != nil && baseline.Altered && !isClaimed {
		return Finding{NotApplicable: true} // the fault-free run has the warning, and every cell would only repeat it
	}
	for _, m := range reading.Mismatches {
		summary := fmt.Sprintf("the event of %s has another value for %s than its outbox row", m.Order, m.Key)
		if m.How == history.AlterationStale {
			summary = fmt.Sprintf("the event of %s has the %s that its row had before the request", m.Order, m.Key)
		}
		r.addViolation(Violation{Summary: summary, Order: m.Order, EventID: m.EventID}, func() []string {
			return evidence.Lines(f, m.Order, m.EventID, []string{
				fmt.Sprintf("the row in %s has %s under %s", cmp.Or(m.Table, "the log of "+f.Database.Noun), m.InRow, m.Key),
				"the event in " + f.Noun.The() + "'s log has " + m.InEvent,
			})
		})
	}
	switch r.NotApplicable = len(r.Violations) == 0; {
	case reading.Compared > 0 || len(f.Trial.Faults) > 0: // a fault may leave nothing to compare
	case reading.Unread != "":
		r.addUnknownReason("the outbox rows could not be read: " + reading.Unread)
	default:
		r.addUnknownReason("no event has a key in common with its outbox row, so nothing was compared: the event's body must be JSON")
	}
	return r
}
