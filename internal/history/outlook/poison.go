package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// poison tracks the events that are not due: those that the broker refuses for ever, and those that may wait behind
// them. See [history.Excuses].
type poison struct {
	history.Excuses
	// unpublished holds the committed orders that are excused and have no event. awaited holds those of them that the
	// relay has not tried to publish.
	unpublished, awaited map[string]bool
	wasTried             map[string]bool
	// progressAt is when the relay last tried a poison event for the first time, or took one out of the pending rows.
	progressAt time.Duration
	// mostSettled is the largest number of committed orders that the pending query has not counted.
	mostSettled int64
	// isOnlyRetrying is true if the relays have marked all other events, and have published only poison since.
	isOnlyRetrying bool
}

func newPoison() poison {
	return poison{unpublished: map[string]bool{}, awaited: map[string]bool{}, wasTried: map[string]bool{}}
}

// excuse reports whether the order's event need not come, and remembers that it has not come.
func (p *poison) excuse(order string, isMissing bool) bool {
	if !isMissing || !p.Cover(order) {
		delete(p.unpublished, order)
		delete(p.awaited, order)
		return false
	}
	if p.unpublished[order] = true; !p.wasTried[order] {
		p.awaited[order] = true
	}
	return true
}

// observePoisonAttempt notes that a relay publishes the event, and reports whether the event is poison.
func (l *ledgers) observePoisonAttempt(at time.Duration, event history.Carried) bool {
	p := &l.poison
	if !p.HasPoison() {
		return false
	}
	order := l.orderNamedBy(event.Order)
	if p.IsPoison(order) && !p.wasTried[order] {
		p.wasTried[order] = true
		delete(p.awaited, order)
		l.notePoisonProgress(at)
	}
	return p.IsPoison(order)
}

// notePoisonProgress gives the relay its time anew. A relay that works its way through poison events will reach the
// events behind them by itself, however slowly it does so.
func (l *ledgers) notePoisonProgress(at time.Duration) {
	l.poison.progressAt, l.events.changedAt = at, at
}

func (l *ledgers) observePending(at time.Duration, pending *int64) {
	l.pending, l.pendingChangedAt = pending, at
	if pending == nil || len(l.poison.unpublished) == 0 {
		return
	}
	// Only a new record counts, because the result may go down and up again with each claim.
	if settled := int64(len(l.committed)) - *pending; settled > l.poison.mostSettled {
		l.poison.mostSettled = settled
		l.notePoisonProgress(at)
	}
}

// pendingBesidePoison returns the result of the pending query for a wait in which nothing is missing. It returns nil if
// the excused rows may be all that the query counts, because the result then says nothing about the other rows.
func (l *ledgers) pendingBesidePoison() *int64 {
	if l.isSomethingPending() && *l.pending <= int64(len(l.poison.unpublished)*l.eventsPerOrder) {
		return nil
	}
	return l.pending
}

// awaitPoison gives the relay time to try the poison events, and to show what it does with them and with the events
// behind them. A trial in which the broker never refused anything would have tested nothing.
func (w waitRules) awaitPoison() {
	p := &w.ledgers.poison
	if len(p.unpublished) == 0 {
		return
	}
	if len(p.wasTried) == 0 {
		w.forHop(w.outboxHop()).awaitMissing(deadlinesUntilProbe)
		return
	}
	since := max(w.calmSince(w.now), p.progressAt)
	end := since + w.Limits.deadlines(1)
	if len(p.awaited) > 0 {
		end = max(end, min(w.pollsDoneAt(since, w.Limits.Deadline.Polls), since+w.Limits.deadlines(deadlinesAfterProbe)))
	}
	w.addFor(Poison, w.publisher, end)
}
