package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// This file has the parts of [NoLostEvent] and [NoGhostEvent] that differ for an operation.

// whyTypesMayBeWrong returns a reason if a call without any fault has an event of a type that the manifest does not list.
// The missing type is then more likely misspelled than lost.
func whyTypesMayBeWrong(f *facts.Facts, token string) string {
	operation := f.History.OperationOf(token)
	if operation == nil || operation.Rival != "" || len(f.Trial.Faults) > 0 || slices.Contains(operation.Events, history.AnyType) {
		return ""
	}
	calls := f.History.CallsOn(operation.Order) // an event that no call lacks may have gone to a later one
	for _, call := range calls {
		for _, found := range f.Operations.EventTypes(call.Call.Order) {
			isListed := slices.ContainsFunc(calls, func(e *history.Event) bool { return slices.Contains(e.Call.Operation.Events, found) })
			if !isListed && (call.Call.Order == token || call.Seq > f.History.Call(token).Seq && len(f.Operations.EventTypes(call.Call.Order)) > len(call.Call.Operation.Events)) {
				return fmt.Sprintf("its order has an event of the type %q, which operations.%s.events does not list: correct that list, or add the type", found, operation.Name)
			}
		}
	}
	return ""
}

// describeMissingTypes returns the end of a sentence about the call's lost events, or "" if their types are not known.
func describeMissingTypes(f *facts.Facts, token string) string {
	if f.History.OperationOf(token) == nil {
		return ""
	}
	return inBrackets(f.Operations.MissingEvents(token))
}

func inBrackets(types []string) string {
	if !slices.ContainsFunc(types, func(name string) bool { return name != history.AnyType }) {
		return ""
	}
	return " (" + history.DescribeEvents(types) + ")"
}

// judgeUncommittedOperation judges the events of a call that its query has never shown as committed.
func (r *Finding) judgeUncommittedOperation(f *facts.Facts, token string) {
	operation, entries := f.History.OperationOf(token), f.Log.EntriesByOrder[token]
	// One change with two events belongs to one-event-per-change.
	if len(entries) == 0 || slices.ContainsFunc(f.Operations.Copies(token), f.Orders.IsCommitted) {
		return
	}
	event := f.Noun.LogHolds() + " an event of " + token + inBrackets(f.Operations.EventTypes(token))
	if f.Trial.HasHandlers() {
		event = "the handler " + entries[0].Handler + " left an effect for " + token
	}
	switch unread := f.History.LatestReading(history.LedgerCommits).Unread; {
	case unread != "":
		r.addUnknownReason(fmt.Sprintf("%s and the query of %s never showed that operation, but %s", event, operation.Name, unread))
	case !f.Operations.WroteEvent(token): // a background task has made the event, and its type is the same
	case f.Operations.ChangedTableOfQuery(token) && (operation.Rival != "" || f.Operations.WasOverwritten(token)):
	case !operation.IsQueryProven && slices.ContainsFunc(f.Operations.Copies(token), f.Operations.ChangedBusinessRow): // a repeat may change nothing
		r.addUnknownReason(fmt.Sprintf("%s and the query of %s never showed that operation, but the app changed rows for it: correct that query", event, operation.Name))
	default:
		r.addViolation(Violation{Summary: event + ", which never committed", Order: token, EventID: entries[0].EventID, Handler: entries[0].Handler}, func() []string {
			notes := slices.Concat([]string{"the query of " + operation.Name + " never showed " + token}, transactionNotes(f, token), positionNotes(token, entries))
			if operation.Rival != "" {
				notes = append(notes, transactionNotes(f, operation.Rival)...)
			}
			return evidence.Lines(f, token, "", notes)
		})
	}
}

// transactionNotes say what the app committed for a call.
func transactionNotes(f *facts.Facts, token string) (notes []string) {
	for _, tx := range f.History.TransactionsOf(token) {
		notes = append(notes, fmt.Sprintf("%s committed for %s: %s", tx.CommittedBy.Name(), token, history.DescribeChanges(tx.Commit)))
	}
	if len(notes) == 0 {
		return []string{"the log of " + f.Database.Noun + " has no transaction of " + token}
	}
	return notes
}

func positionNotes(token string, entries []facts.LogEntry) (notes []string) {
	for _, entry := range entries {
		notes = append(notes, evidence.LogPositionNote("the event "+entry.EventID+" of "+token, entry))
	}
	return notes
}
