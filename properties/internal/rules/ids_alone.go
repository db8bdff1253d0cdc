package rules

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// IDOnlyNote says how little applied-once has checked if the events end at their destination. Otherwise it returns "".
func IDOnlyNote(f *facts.Facts) string {
	if !f.Trial.EndsAtDestination() || f.Trial.HasHandlers() || f.Trial.Route != "" {
		return ""
	}
	return fmt.Sprintf("applied-once has checked only that each event keeps an id of its own: the events end at the %s, and the manifest has no consumer whose effects could be read", f.Noun)
}

// judgeIDsAlone judges an id that the events of several orders share, in a trial that has no consumer. A receiver that
// detects duplicates by that id would skip all of these events but one.
func (r *Finding) judgeIDsAlone(f *facts.Facts, event facts.LoggedEvent, areOrdersToldApart bool) {
	switch order := event.Orders[len(event.Orders)-1]; {
	case len(event.Orders) == 1:
	case !areOrdersToldApart:
		r.addUnknownReason(idsTellNoEventsApart)
	default:
		summary := fmt.Sprintf("the events of %s have the same id, so a receiver takes one for a duplicate of the other", strings.Join(event.Orders, " and "))
		r.addViolation(Violation{Summary: summary, Order: order, EventID: event.EventID}, func() []string {
			return evidence.Lines(f, order, "", []string{"the shared id is " + event.EventID})
		})
	}
}
