package eventpath

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Learn returns what a fault-free trial shows about its operations. For each operation, the trial needs one order that ends
// with it, and one that ends just before it. The operation's events are those that only the first of the two has, so it does
// not matter when they arrive.
func Learn(v *history.View) history.Learned {
	f := NewFinder(v)
	learned := history.Learned{EventsByOperation: map[string][]string{}, Outbox: f.Tables()}
	rowByToken := map[string]history.Row{}
	for _, row := range v.LatestReading(history.LedgerCommitted).Committed {
		rowByToken[row.Order] = row
	}
	typesByOrder, typesBySteps := eventTypesByOrder(v), map[string][]string{}
	stepsOf := func(calls []*history.Event) string {
		var names []string
		for _, call := range calls {
			names = append(names, call.Call.Operation.Name)
		}
		return strings.Join(names, " ")
	}
	for _, call := range v.CreatingCalls() {
		typesBySteps[stepsOf(v.CallsOn(call.Call.Order))] = typesByOrder[call.Call.Order]
	}
	for _, call := range v.CreatingCalls() {
		calls := v.CallsOn(call.Call.Order)
		if len(calls) == 0 {
			continue
		}
		last := calls[len(calls)-1].Call
		row, isCommitted := rowByToken[last.Order]
		if !isCommitted {
			continue
		}
		types := without(typesByOrder[call.Call.Order], typesBySteps[stepsOf(calls[:len(calls)-1])])
		// A further event may come from a background task, which need not make it once the order has changed again.
		if !v.Trial.HasHandlers() { // one row has an effect for each handler
			types = types[:min(len(types), max(1, f.countWrittenEvents(last.Order)))]
		}
		if len(types) == 0 && !row.HasNoEvent {
			types = []string{history.AnyType}
		}
		learned.EventsByOperation[last.Operation.Name] = types
	}
	return learned
}

// eventTypesByOrder returns the type of each event of each order, whichever call it belongs to, in the order of the log.
func eventTypesByOrder(v *history.View) map[string][]string {
	typesByOrder, isSeen := map[string][]string{}, map[history.Message]bool{}
	for _, m := range v.LatestReading(history.LedgerLog).Log {
		_, order := manifest.SplitToken(m.Order)
		if event := (history.Message{Order: order, EventID: m.EventID, Type: m.Type}); !isSeen[event] {
			typesByOrder[order], isSeen[event] = append(typesByOrder[order], m.Type), true
		}
	}
	return typesByOrder
}

// without returns the list without one element for each of the others.
func without(list, others []string) []string {
	list = slices.Clone(list)
	for _, other := range others {
		if i := slices.Index(list, other); i >= 0 {
			list = slices.Delete(list, i, i+1)
		}
	}
	return list
}

// countWrittenEvents returns how many outbox rows a call has added, and how many events it has published past the relay.
func (f *Finder) countWrittenEvents(token string) (n int) {
	for _, tx := range f.view.TransactionsOf(token) {
		for _, r := range tx.Rows {
			if r.Adds() && (f.IsOutbox(r.Table) || r.Kind == history.ChangeMessage) {
				n++
			}
		}
	}
	for _, x := range f.view.Exchanges() {
		if x.IsPublish() && x.Role() == faults.App && f.view.Publisher() != faults.App && x.HasOrder(token) {
			n++
		}
	}
	return n
}
