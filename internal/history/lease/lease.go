// Package lease keeps the harness from ending a lease that its holder keeps renewing. Real time never ends such a lease, so a
// relay that is stalled behind one must not be healed by a long step of the clock, or by a probe that makes stored times older.
//
// Any time in a row and any expiry of a key may be a lease. A [Watch] is given readings of them, and has no clock and no I/O.
package lease

import "time"

const (
	// minRenewals tells a renewal from a retry that has written the time once more.
	minRenewals = 2
	// maxLapses is how often a deadline may pass before it counts as a plain timer. The first may be that of a dead holder.
	maxLapses = 3
	// minAbandonedTime allows for a holder that a busy machine holds up.
	minAbandonedTime = 15 * time.Second
	// minHeartbeatStep is how late every heartbeat may come. Nothing shows when its reader takes the holder for dead.
	minHeartbeatStep = time.Second
	// readingError covers the time between two commands of one reading, and roundingError a column in whole seconds.
	readingError, roundingError = 100 * time.Millisecond, 500 * time.Millisecond
)

// Name says where a time is stored: in a column of a row, or as the expiry of a key in the Redis at an address.
type Name struct {
	Table, Row, Column string
	Addr, Key          string
}

// IsKey reports whether the time is the expiry of a key.
func (n Name) IsKey() bool { return n.Key != "" }

// ColumnName returns the column with its table, such as outbox.leased_until.
func (n Name) ColumnName() string { return n.Table + "." + n.Column }

// Time is one stored time in a reading.
type Time struct {
	// Value is on the clock of the server that stores it. Left is how far it is in the future, and negative for the past.
	Value time.Time
	Left  time.Duration
}

// Lease is a stored time that has been seen renewed.
type Lease struct {
	Name
	// From and Until enclose the value that it has now.
	From, Until time.Time
	// IsDeadline is true if the value says when the lease ends. Otherwise it is a heartbeat, and says when it was last renewed.
	IsDeadline bool
	// PutOff is the time by which the probes would have made it older.
	PutOff time.Duration
}

// stored is what the readings have shown of one name.
type stored struct {
	value time.Time
	// at is the value on the target's clock, and seenAt the first reading that had it.
	at, seenAt time.Time
	isDeadline bool
	// wasThereFirst is true if the first reading had the name.
	wasThereFirst, isGone bool

	renewals, lapses int
	// A gap is the distance between two values. period is the shortest one since the renewals have been steady.
	lastGap, period time.Duration
	putOff          time.Duration
}

func (s *stored) set(name Name, t Time, now time.Time) {
	s.value, s.at, s.seenAt = t.Value, now.Add(t.Left), now
	s.isDeadline, s.isGone = name.IsKey() || t.Left > roundingError, false
}

func (s *stored) observe(name Name, t Time, now time.Time) {
	gap := t.Value.Sub(s.value)
	switch {
	case gap.Abs() <= readingError && !s.isGone:
		return
	case gap < 0:
		s.renewals = 0
	case s.isDeadline && !now.Before(s.at):
		s.renewals, s.lapses = 0, s.lapses+1
	case s.renewals == 0 || gap > s.lastGap*3/2+time.Second: // the retries of a backoff come ever more slowly
		s.renewals, s.period = 1, gap
	default:
		s.renewals, s.period = s.renewals+1, min(s.period, gap)
	}
	s.lastGap = gap
	s.set(name, t, now)
}

func (s *stored) isRenewed(now time.Time) bool {
	return s.renewals >= minRenewals && !s.hasPaused(now)
}

func (s *stored) hasPaused(now time.Time) bool {
	return now.Sub(s.seenAt) > max(minAbandonedTime, 2*s.lastGap)
}

func (s *stored) describe(name Name, now time.Time) Lease {
	latest := s.value.Add(now.Sub(s.seenAt) + minAbandonedTime)
	return Lease{Name: name, From: s.value.Add(-time.Millisecond), Until: latest, IsDeadline: s.isDeadline, PutOff: s.putOff}
}

// longestStep returns the step after which a holder can still renew in time, whether or not one has been seen.
func (s *stored) longestStep(now time.Time) time.Duration {
	switch {
	case s.isGone:
		return unlimited
	case s.isDeadline:
		return s.stepBeforeDeadline(now)
	case s.renewals == 0 && !s.wasThereFirst: // a target that keeps adding rows would never get a long step
		return unlimited
	}
	const agePerStep = 3 // a heartbeat then comes at most a third of its period late
	age := now.Sub(s.at)
	step := max(minHeartbeatStep, age/agePerStep)
	if s.renewals >= minRenewals {
		return max(step, s.period-age)
	}
	return step
}

// stepBeforeDeadline halves the time that is left, so that a holder keeps half of its reserve whatever its period.
func (s *stored) stepBeforeDeadline(now time.Time) time.Duration {
	const lastPart = 20 // nobody plans to renew in the last twentieth of a lease
	left := s.at.Sub(now)
	isTimer := s.lapses >= maxLapses && s.renewals == 0
	if isTimer || left <= max(readingError, s.at.Sub(s.seenAt)/lastPart) {
		return unlimited
	}
	return left / 2
}
