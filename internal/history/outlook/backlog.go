package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// backlog tracks the work on a large backlog that brings no missing event or effect yet. For example, a restarted relay
// may first repeat thousands of events, and a consumer then has to skip them. Such work counts as progress. Each kind of
// it comes to an end, so a role that goes round in circles gains no time.
type backlog struct {
	// isRepeated holds the orders whose events were published again since the target was last disturbed.
	isRepeated map[string]bool
	// pending is the result of the manifest's pending query, and held is what the broker holds for the consumers.
	pending, held lowWaterMark
	// hasShrunk is true if one of these numbers has counted as progress.
	hasShrunk bool
	// slowReplyAt is when PostgreSQL last answered a relay's request that took longer than the delivery deadline.
	slowReplyAt time.Duration
}

// lowWaterMark is the lowest value of a number so far.
type lowWaterMark struct {
	lowest  int64
	isKnown bool
}

// sinksTo notes a value, and reports whether it is lower than all earlier ones.
func (m *lowWaterMark) sinksTo(n int64) bool {
	sinks := m.isKnown && n < m.lowest
	if sinks || !m.isKnown {
		*m = lowWaterMark{n, true}
	}
	return sinks
}

// observe must see an event after the ledgers have, and before the relays do.
func (b *backlog) observe(e *history.Event, f *Fold) {
	switch l := &f.ledgers; {
	case e.Call != nil && !l.probeOrders[e.Call.Order], e.Fault != nil, e.Probe != nil && e.Probe.Kind == history.ProbeRestart:
		*b = backlog{}
	case e.Wire != nil && f.Limits.HasBulk && history.RoleBehind(e.Wire) == f.health.processRoleOf(f.publisher):
		b.observeWire(e.At, e.Wire, f)
	case e.Ledger == nil:
	case e.Ledger.Name == history.LedgerPending && e.Ledger.Pending != nil && b.pending.sinksTo(*e.Ledger.Pending):
		b.noteProgress(e.At, b.pending.lowest, &l.events, f.Limits)
	case history.BaseNameOf(e.Ledger) == history.LedgerLog && l.events.changedAt == e.At:
		b.held = lowWaterMark{} // the broker has got new messages
	case e.Ledger.Name == history.LedgerBroker && b.held.sinksTo(countHeld(e.Ledger.Broker)):
		b.noteProgress(e.At, b.held.lowest, &l.effects, f.Limits)
	}
}

// noteProgress gives a role more time after its queue has shrunk to the length left. Any trial can meet a backlog, such
// as the duplicates of a long outage or the rows of other traffic. It shows as a queue that is longer than the role's debts.
func (b *backlog) noteProgress(at time.Duration, left int64, d *debts, limits Limits) {
	if owed := int64(len(d.missing)); limits.HasBulk || owed > 0 && left > owed {
		d.changedAt, b.hasShrunk = at, true
	}
}

// hasBacklog reports whether the scenario has made a backlog, or the ledgers have shown one.
func (f *Fold) hasBacklog() bool { return f.Limits.HasBulk || f.backlog.hasShrunk }

func (b *backlog) observeWire(at time.Duration, w *history.Wire, f *Fold) {
	if open := f.relays.openRequestsByConn[w.Conn]; open != nil && w.What == history.WireReply && w.Error == "" && history.ServerOf(w.Link) == faults.Postgres {
		if sentAt, isOpen := open.sentAtBy[w.Exchange]; isOpen && at-sentAt > f.Limits.Deadline.Time {
			b.slowReplyAt = at
		}
	}
	if !label.KindOf(w.Label).IsPublish() {
		return
	}
	for _, event := range w.Carried() {
		if len(f.ledgers.ordersByEventID[event.EventID]) == 0 || b.isRepeated[event.Order] {
			continue
		}
		if b.isRepeated == nil {
			b.isRepeated = map[string]bool{}
		}
		b.isRepeated[event.Order], b.held, f.ledgers.events.changedAt = true, lowWaterMark{}, at
	}
}

func countHeld(consumers []history.Backlog) (n int64) {
	for _, c := range consumers {
		if c.Holds() {
			n += c.Pending + c.Unacked
		}
	}
	return n
}

// backlogEnd returns until when the role counts as working through a backlog, whatever probes have come before.
func (f *Fold) backlogEnd(role faults.Role) time.Duration {
	if !f.hasBacklog() {
		return 0
	}
	return f.ledgers.debtsOf(role).changedAt + f.Limits.deadlines(deadlinesAfterProbe)
}

// hasStalledTooOften reports whether the machine is too busy for a verdict. The stalls before the last progress on a
// backlog do not count, because a long drain may collect any number of them.
func (w waitRules) hasStalledTooOften() bool {
	count := 0
	for _, s := range w.health.stalls {
		if !w.hasBacklog() || s.End() > max(w.ledgers.events.changedAt, w.ledgers.effects.changedAt) {
			count++
		}
	}
	return count > MaxStalls
}

// WorkLeft returns the number of events and effects that are still to come, including the effects of missing events.
func (p Pace) WorkLeft() int {
	l := &p.fold.ledgers
	return len(l.events.missing)*(1+len(l.consumers)) + len(l.effects.missing)
}

// pile follows the messages that the broker holds, if they are more than a few orders make. Only a new low is progress.
type pile struct {
	peak, low int64
	shrankAt  time.Duration
}

func (p *pile) observe(at time.Duration, backlogs []history.Backlog) {
	const minPile = 20
	var count int64
	for _, b := range backlogs {
		count += b.Pending + b.Unacked
	}
	if count > p.peak || count == 0 {
		p.peak, p.low = count, count
	} else if count < p.low && p.peak > minPile {
		p.low, p.shrankAt = count, at
	}
}

// pileShrankAt returns when the consumers last worked off one of the copies that a client has buffered during an outage, or 0. A missing
// effect may lie behind them, and so may an event that a consumer makes. A pile that a relay keeps filling would never end.
func (f *Fold) pileShrankAt() time.Duration {
	l := &f.ledgers
	if f.Limits.HasBulk || len(l.effects.missing) == 0 || l.pile.shrankAt <= f.relays.duplicates.lastAt()+f.Limits.Deadline.Time {
		return 0
	}
	return l.pile.shrankAt
}
