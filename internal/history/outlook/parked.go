package outlook

import "time"

// excuseParked ends the debt for each effect whose event is in a dead-letter queue that the manifest accepts, and renews it
// for an event that has left that queue.
func (l *ledgers) excuseParked(at time.Duration) {
	for item := range l.isParked {
		if !l.isAcceptedAsParked(item) {
			delete(l.isParked, item)
			l.updateEffects(at, item.EventID)
		}
	}
	if len(l.parking.AcceptedQueues()) == 0 {
		return
	}
	for item := range l.effects.missing {
		if l.isAcceptedAsParked(item) {
			delete(l.effects.missing, item)
			l.isParked[item], l.effects.changedAt = true, at
		}
	}
}

func (l *ledgers) isAcceptedAsParked(item Item) bool {
	return l.parking.Accepts(l.parking.QueuesOf(item.EventID, item.Consumer, func(consumer string) bool {
		return l.applies(consumer, l.typeByEventID[item.EventID]) && l.effectCounts[Item{EventID: item.EventID, Consumer: consumer}] == 0
	})...)
}
