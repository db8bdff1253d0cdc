package check

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// furtherDestinationReasons says why the facts of a destination after the first earn no pass. The rules report what is missing there.
func furtherDestinationReasons(f *facts.Facts) (list reasons) {
	if list.add(f.Log.WhyIncomplete()); len(f.Trial.Faults) > 0 {
		return list
	}
	list.add(f.Log.WhyUnreadable(), f.Traffic.WhyUnreadable("", faults.Broker))
	for _, order := range f.Trial.Orders {
		due, count := history.DestinationAt(f.Trial, f.Trial.Focus).Due(f.History.OperationOf(order)), len(f.Operations.FirstArrivals(order))
		if count > len(due.Events) && !mayHaveExtraEvents(f, due.Order) {
			list.addf("%s sends more events to %s than the manifest lists (%d, and not %d), so a loss could go unnoticed: correct %s.events",
				due.Name, f.Noun.The(), count, len(due.Events), f.Trial.Focus)
		}
	}
	return list
}

// mayHaveExtraEvents reports whether the trial has provoked a second event for the order, by a race or a repeated request.
func mayHaveExtraEvents(f *facts.Facts, order string) bool {
	return f.Trial.Contest || len(f.Trial.Poison) > 0 || slices.ContainsFunc(f.History.CallsOn(order), func(call *history.Event) bool {
		return !call.Call.Operation.MustCommit || call.Call.Operation.Rival != ""
	})
}
