package lease

import (
	"maps"
	"math"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

const (
	unlimited time.Duration = math.MaxInt64
	// readingInterval is in the target's time. The steps of the clock are much shorter before the first reading.
	readingInterval = 500 * time.Millisecond
	// affordableSteps is how many steps a wait shortens unless it is strict. A heartbeat would cost every proof thousands.
	affordableSteps = 100
)

// Watch follows the stored times during one trial. The zero value is ready to use. It is not safe for concurrent use.
type Watch struct {
	// IsStrict shortens any number of steps. Otherwise the later ones keep their length, and say that they may end a lease.
	IsStrict bool

	byName map[Name]*stored
	// The next fields describe the wait since the last progress or fault.
	changedAt      time.Duration
	readAt         time.Time
	hasReading     bool
	isReadingStale bool
	shortenedSteps int
}

// IsReadingDue reports whether the caller has to call [Watch.Observe] before it lets more time pass.
func (w *Watch) IsReadingDue(p outlook.Pace, isRequestUnfinished bool, now time.Time) bool {
	// The renewals before a fault say nothing about the time after it.
	if !p.MayLeaseHoldBack(isRequestUnfinished) || p.LastChangeAt() != w.changedAt {
		maps.DeleteFunc(w.byName, func(_ Name, s *stored) bool { return s.putOff == 0 })
		*w = Watch{IsStrict: w.IsStrict, byName: w.byName, changedAt: p.LastChangeAt(), readAt: now}
	}
	return w.isReadingStale || now.Sub(w.readAt) >= readingInterval
}

// Forget is for a restart, after which the holders may be dead.
func (w *Watch) Forget() { *w = Watch{IsStrict: w.IsStrict} }

// Observe takes a reading of all stored times. It returns the abandoned leases that the caller now has to make older.
func (w *Watch) Observe(reading map[Name]Time, now time.Time) (abandoned []Lease) {
	if w.byName == nil {
		w.byName = map[Name]*stored{}
	}
	for name, t := range reading {
		if s := w.byName[name]; s != nil {
			s.observe(name, t, now)
			continue
		}
		w.byName[name] = &stored{wasThereFirst: !w.hasReading}
		w.byName[name].set(name, t, now)
	}
	for name, s := range w.byName {
		if _, isThere := reading[name]; !isThere {
			s.isGone, s.renewals, s.putOff = true, 0, 0
		}
		if s.putOff > 0 && s.hasPaused(now) {
			abandoned, s.putOff = append(abandoned, s.describe(name, now)), 0
		}
	}
	w.readAt, w.hasReading, w.isReadingStale = now, true, false
	return abandoned
}

// Fit shortens a step that is about to be taken, but not below least.
func (w *Watch) Fit(step history.ClockSkip, least time.Duration, now time.Time) history.ClockSkip {
	limit := unlimited
	for _, s := range w.byName {
		limit = min(limit, s.longestStep(now))
	}
	if step.By <= limit {
		return step
	}
	if w.IsStrict || w.shortenedSteps < affordableSteps {
		step.By = min(step.By, max(limit, least))
	}
	w.shortenedSteps, w.isReadingStale, step.MayEndLease = w.shortenedSteps+1, true, step.By > limit
	return step
}

// BearsSteps reports whether a time probe may use the clock, if it cannot afford shorter steps than these.
func (w *Watch) BearsSteps(step time.Duration, now time.Time) bool {
	for _, s := range w.byName {
		if w.IsStrict && s.isRenewed(now) && s.longestStep(s.seenAt) < step {
			return false
		}
	}
	return true
}

// Renewed returns the leases that a probe must not make older.
func (w *Watch) Renewed(now time.Time) (list []Lease) {
	for name, s := range w.byName {
		if s.isRenewed(now) {
			list = append(list, s.describe(name, now))
		}
	}
	return list
}

// NoteAging says that a probe has made the stored times older. The aging of the spared ones is only put off, because their holders
// may yet abandon them.
func (w *Watch) NoteAging(by time.Duration, spared []Name, now time.Time) {
	for _, s := range w.byName {
		if !s.isRenewed(now) { // a retry that the probe has brought forward would look like a renewal
			s.renewals = 0
		}
	}
	for _, name := range spared {
		if s := w.byName[name]; s != nil {
			s.putOff += by
		}
	}
}
