package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// state tracks the manifest's two state queries. While they differ, the role that keeps the state owes one [Item].
type state struct {
	keeper faults.Role
	latest *history.State
	// item stands for the present or the last difference. Each difference is an item of its own, because the probes of an
	// earlier one say nothing about it.
	item         Item
	isDifferent  bool
	changeCount  int
	isAfterOrder bool // the keeper has been probed with an extra order, whose event belongs to the same difference
	// ordersWithoutEvent holds the committed orders that lack an event, also if it is excused. No consumer can have the
	// expected state then. The same holds after a failover that has undone commits.
	ordersWithoutEvent map[string]bool
	hasUndoneCommits   bool
}

// IsState reports whether the item stands for a state that differs from the expected one.
func (i Item) IsState() bool { return i.difference > 0 }

func (s *state) observeOrder(order string, lacksEvent bool) {
	if lacksEvent {
		s.ordersWithoutEvent[order] = true
	} else {
		delete(s.ordersWithoutEvent, order)
	}
}

// observeState must see an event after the rest of the ledgers have.
func (l *ledgers) observeState(e *history.Event) {
	s := &l.state
	switch {
	case s.keeper == "":
		return
	case e.Probe != nil:
		s.isAfterOrder = s.isAfterOrder || e.Probe.Kind == history.ProbeOrder && e.Probe.Role == s.keeper && l.debtsOf(s.keeper).missing[s.item]
		return
	case e.Ledger == nil:
		return
	case e.Ledger.Name == history.LedgerUndone:
		s.hasUndoneCommits = s.hasUndoneCommits || len(e.Ledger.Committed)+len(e.Ledger.Commits) > 0
	case e.Ledger.State != nil:
		if s.latest != nil && s.latest.Digest != e.Ledger.State.Digest {
			l.noteStateChange(e.At)
		}
		s.latest = e.Ledger.State
	}
	l.updateStateDebt(e.At)
}

// noteStateChange gives the keeper its time anew, but only so often. A state that keeps changing would never be probed.
func (l *ledgers) noteStateChange(at time.Duration) {
	const changesPerEvent = 3
	s := &l.state
	if s.changeCount++; s.changeCount <= changesPerEvent*l.eventsPerOrder*len(l.customerByOrder) {
		l.consumersChangedAt, l.debtsOf(s.keeper).changedAt = at, at
	}
}

func (l *ledgers) updateStateDebt(at time.Duration) {
	s, owed := &l.state, l.debtsOf(l.state.keeper)
	switch {
	case !s.latest.Differs():
		if s.isDifferent {
			owed.update(at, s.item, false, false)
		}
		s.isDifferent = false
	case len(s.ordersWithoutEvent) > 0 || s.hasUndoneCommits || len(l.parking.AcceptedQueues()) > 0:
		delete(owed.missing, s.item)
	default:
		if !s.isDifferent && !s.isAfterOrder {
			s.item.difference++
		}
		s.isDifferent = true
		owed.update(at, s.item, true, false)
	}
}

// wasStateOverwritten reports whether the state came right only through the extra order's own event. The keeper had nothing
// left to do by then, so it had not stalled: its state was wrong.
func (v inquiryReview) wasStateOverwritten(item Item, arrivedAt time.Duration) bool {
	order, restart := v.find(history.ProbeOrder), v.find(history.ProbeRestart)
	hasInbox := v.fold.consumers.applyDelay > 0
	return item.IsState() && v.wasNothingOwing && !v.wasSilent && !hasInbox && order != nil && arrivedAt > order.at && (restart == nil || arrivedAt <= restart.at)
}
