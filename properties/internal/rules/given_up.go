package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// GivenUpNotes says that the sender has given up an event by design. The note has no number, so that a sweep shows it once.
func GivenUpNotes(f *facts.Facts) []string {
	if !slices.ContainsFunc(f.Orders.All, func(order string) bool {
		return f.IsGivenUp[order] && len(f.Log.EntriesByOrder[order]) == 0 && !f.History.IsProbeOrder(order)
	}) {
		return nil
	}
	return []string{fmt.Sprintf("The %s gave up on an event that it could not deliver. The query limits.gives-up shows it, so it is not lost.", f.History.Publisher())}
}

// whyNotGivenUpNotes says why the query limits.gives-up does not excuse a missing event.
func whyNotGivenUpNotes(f *facts.Facts, order string) []string {
	switch stray := f.GiveUps.StrayValues(); {
	case !f.Trial.GivesUp:
		return nil
	case f.GiveUps.HasTrace(order):
		return []string{"the query limits.gives-up returns " + order + ", but no attempt to publish its event had failed"}
	case len(stray) > 0:
		return []string{fmt.Sprintf("the query limits.gives-up does not return %s; it returns %q, which names no order of the trial", order, stray[0])}
	}
	return []string{"the query limits.gives-up does not return " + order}
}

// ParkedNotes says that a consumer has given up an event by design.
func ParkedNotes(f *facts.Facts) (notes []string) {
	for _, queue := range f.Parking.AcceptedQueues() {
		notes = append(notes, fmt.Sprintf("A consumer parked an event in %s after a fault. limits.dead-letters names that queue, so the event is not lost.", queue))
	}
	return notes
}

// deadLetterQueues returns where the consumer has parked the event instead of applying it.
func (a expectedEffect) deadLetterQueues() []string {
	return a.facts.Parking.QueuesOf(a.event.EventID, a.consumer, func(consumer string) bool {
		return a.facts.Trial.Applies(consumer, a.event.Type) && a.countEffectsOf(consumer) == 0
	})
}
