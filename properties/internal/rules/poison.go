package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// PoisonNotes says what became of the poison events, and of the events behind them. No rule judges either.
func PoisonNotes(f *facts.Facts) (notes []string) {
	if fates := f.History.PoisonFates(); len(fates) > 0 {
		notes = append(notes, history.DescribeFates(fates, f.Noun))
	}
	heldBack, excuses := 0, &f.History.Excuses
	for _, order := range f.Orders.All {
		if excuses.IsBehindPoison(order) && !excuses.IsPoison(order) && f.Orders.IsCommitted(order) && len(f.Log.EntriesByOrder[order]) == 0 && !f.History.IsProbeOrder(order) {
			heldBack++
		}
	}
	const excuse = " A relay may hold such events back to keep them in order."
	switch {
	case heldBack == 1:
		notes = append(notes, "One event that follows a poison event of its customer did not go out."+excuse)
	case heldBack > 1:
		notes = append(notes, fmt.Sprintf("%d events that follow a poison event of their customer did not go out.", heldBack)+excuse)
	}
	return notes
}

// isRetryingPoison reports whether the publisher may still mean to publish a poison event.
func isRetryingPoison(f *facts.Facts) bool {
	return slices.ContainsFunc(f.History.PoisonFates(), func(p history.PoisonFate) bool {
		return p.Fate == history.FateRetried || p.Fate == history.FateNotRetried
	})
}

// wasReleasedTooLate reports whether an event that was not due went out when the harness had stopped waiting. The
// consumers then had no time to apply it.
func wasReleasedTooLate(f *facts.Facts, event facts.LoggedEvent) bool {
	return (f.History.Excuses.Cover(event.OrderToken) || f.IsGivenUp[event.OrderToken]) && facts.HappenedAfter(event.FirstReading, f.History.Drain)
}
