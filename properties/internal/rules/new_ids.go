package rules

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// judgeDifferentContents is for an order with more events than usual, of which no two have the same body. A count of attempts may be all
// that differs, and only the owner can tell that from news.
func (r *Finding) judgeDifferentContents(f *facts.Facts, order string) (isRepeat bool) {
	if !hasUnexplainedID(f, order) {
		return false
	}
	if differOnlyInID(f.Log.EntriesByOrder[order]) {
		return true
	}
	r.addUnknownReason(order + " has more event ids than outbox rows, and than without faults, but the bodies differ: " +
		"if one event was sent again, keep its id; otherwise tell the events apart with event.type")
	return false
}

// hasUnexplainedID reports whether the publisher has sent more events of an order than its outbox has got, and two are of one kind.
func hasUnexplainedID(f *facts.Facts, order string) bool {
	const firstRulesVersion = 2 // an older history keeps its verdict
	if f.Trial.Waits == nil || f.Trial.Waits.Rules < firstRulesVersion {
		return false
	}
	type kind struct{ route, eventType string }
	kindByID, isSeen := map[string]kind{}, map[kind]bool{}
	for _, x := range f.Traffic.PublishesOf(order) {
		for _, e := range x.CarriedEvents {
			if entries := f.Log.EntriesWithID(e.EventID); e.Order == order && len(entries) > 0 && x.Role() == f.History.Publisher() {
				k := kind{x.Sent().Wire.Route, entries[0].Type}
				kindByID[e.EventID], isSeen[k] = k, true
			}
		}
	}
	rows := countRowsOfOnlyWrite(f, order)
	return rows > 0 && len(kindByID) > max(rows, len(isSeen))
}

// countRowsOfOnlyWrite returns 0 unless a single transaction has put events of the order into the outbox.
func countRowsOfOnlyWrite(f *facts.Facts, order string) (rows int) {
	for _, tx := range f.Commits.ThatName(order) {
		inOutbox := lists.Keep(tx.Rows, func(r history.Changed) bool {
			return f.Outbox.HoldsEvents(r.Table) && slices.Contains(r.Orders, order)
		})
		mayReplaceEvent := len(inOutbox) > 0 && len(inOutbox) < len(tx.Changes()) && tx.CommittedBy.Role() != faults.Relay
		if !mayReplaceEvent && !slices.ContainsFunc(inOutbox, history.Changed.Adds) {
			continue
		}
		if rows > 0 {
			return 0
		}
		rows = len(inOutbox)
	}
	return rows
}

// differOnlyInID reports whether two events are equal but for an id in their bodies, such as a serial number.
func differOnlyInID(entries []facts.LogEntry) bool {
	entries = slices.Clone(entries)
	for i, e := range entries {
		if e.ContentWithoutID != "" {
			entries[i].Content = e.ContentWithoutID
		}
	}
	return !contentsDiffer(entries)
}
