package outlook

import (
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Move describes the time probes of one inquiry that have changed values in the target's rows. Real time changes no
// value, so the target may afterwards do what it never does in production.
type Move struct {
	Role faults.Role
	// Seq is the first event that the move may have influenced.
	Seq     int
	Columns []string
	// Missing holds the events and effects that were missing before the move.
	Missing map[Item]bool
	// WaitUntilDue is the [history.RealWait] in which the nearest time in a row passes by itself. It is 0 if no row
	// is due within [LongestRealWait].
	WaitUntilDue time.Duration
	// WaitUntilArrival is the [history.RealWait] in which the role's items may come without the move. It is 0 if one
	// of them has needed more than [LongestRealWait].
	WaitUntilArrival time.Duration
}

// Missing returns a new set of the events and effects that are missing.
func (f *Fold) Missing() map[Item]bool {
	missing := maps.Clone(f.ledgers.events.missing)
	maps.Copy(missing, f.ledgers.effects.missing)
	return missing
}

// OrdersOf returns the orders whose event or effect the item is.
func (f *Fold) OrdersOf(item Item) []string {
	if item.Order != "" {
		return []string{item.Order}
	}
	return slices.Collect(maps.Keys(f.ledgers.ordersByEventID[item.EventID]))
}

// describeMove returns false if no probe of the inquiry has changed a value.
func (v inquiryReview) describeMove() (m Move, hasMoved bool) {
	margin := deadlinesAfterProbe * v.fold.Limits.Deadline.Time
	for _, p := range v.probes {
		if len(p.Columns) > 0 && !hasMoved {
			waited := p.at - v.beganAt + margin
			m, hasMoved = Move{Role: v.probed, Seq: p.Decided.Seq + 1, Missing: p.missing, WaitUntilArrival: waited + LongestRealWait}, true
			if due := nearestDue(p.Probe); due > 0 && due <= LongestRealWait {
				m.WaitUntilDue = waited + due
			}
		}
		m.Columns = append(m.Columns, p.Columns...)
	}
	for item := range v.items {
		// The steps double, so the item was still missing when the time had moved half as far.
		if late := v.delayOf(item).Lateness; late.Moved/2 > LongestRealWait {
			m.WaitUntilArrival = 0
		}
	}
	m.Columns = slices.Compact(slices.Sorted(slices.Values(m.Columns)))
	return m, hasMoved
}

// nearestDue returns how far in the future the nearest time was, whether or not the probe could move it, or 0.
func nearestDue(p history.Probe) time.Duration {
	due := p.Due
	for _, u := range p.Unmoved {
		if u.Due > 0 && (due == 0 || u.Due < due) {
			due = u.Due
		}
	}
	return due
}

// awaitRealTime puts off the first probe in a trial that has to show what happens without a move. A manifest that states
// a drain is broken by the wait alone, and only a probe shows that.
func (w hopRules) awaitRealTime() {
	wait := w.Limits.RealTime
	if isOwn := wait.Role == w.Role || wait.Role == w.ProcessRoleOf(w.Role); isOwn && !w.Limits.Stated {
		w.add(DueTime, "the real time that confirms the last trial", w.progressAt()+wait.For)
	}
}
