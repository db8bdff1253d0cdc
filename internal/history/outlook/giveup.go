package outlook

import "time"

// excuseGivenUp ends the debt for each event that the sender has given up by design, and renews it for an event that
// the sender has taken up again.
func (l *ledgers) excuseGivenUp(at time.Duration) {
	before := l.isGivenUp
	l.isGivenUp = l.giveUps.Excused(l.orderNamedBy)
	for order := range l.isGivenUp {
		if item := (Item{Order: order}); l.events.missing[item] {
			delete(l.events.missing, item)
			l.events.changedAt = at // the sender is working its way through the outbox
		}
	}
	for order := range before {
		if !l.isGivenUp[order] && l.committed[order] {
			l.updateEvent(at, order)
		}
	}
}
