package history

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// ProbeKind names an experiment with which the harness finds out why an event or an effect is missing.
type ProbeKind string

// These constants are the probes, in the order in which the harness tries them.
const (
	// ProbeTime moves the timestamps in the target's tables back, so that leases and retry delays end.
	ProbeTime ProbeKind = "time"
	// ProbeOrder places one more order. For a route that cannot be repeated it names none, and only waits.
	ProbeOrder ProbeKind = "order"
	// ProbeRestart kills and restarts every instance of the role.
	ProbeRestart ProbeKind = "restart"
)

// Probe is one experiment on the role that owes an event or an effect.
type Probe struct {
	Kind ProbeKind   `json:"kind"`
	Role faults.Role `json:"role"`
	// WithConsumer means that a probe on the publisher also moves the consumer's time, or restarts the consumer, because the
	// destination calls that consumer and gets no 2xx.
	WithConsumer bool `json:"with_consumer,omitempty"`
	// Decided is the point of the history at which the harness chose the probe.
	Decided Decision `json:"decided"`
	// Order is the token of the order that a [ProbeOrder] places.
	Order string `json:"order,omitempty"`
	// Moved is how far a [ProbeTime] moved the timestamps. Columns are the columns in which it changed a value, such
	// as outbox.due_at. Future are those of them in which a value was still in the future. Columns also has "the keys of NAME"
	// for each Redis in which the probe has aged a key or a pending entry.
	Moved   time.Duration `json:"moved_ns,omitempty"`
	Columns []string      `json:"columns,omitempty"`
	Future  []string      `json:"future,omitempty"`
	// OnClock means that a [ProbeTime] moves the clock of the target and the database forward, and changes no row. It stops
	// before Moved if something arrives.
	OnClock bool `json:"on_clock,omitempty"`
	// SparesLocks means that a [ProbeTime] leaves every key in Redis alone that a trial can wait for.
	SparesLocks bool `json:"spares_locks,omitempty"`
	// Due is how far in the future the nearest timestamp was before a [ProbeTime], or 0 if none was in the future.
	Due time.Duration `json:"due_ns,omitempty"`
	// Refused says why a [ProbeTime] could not move the timestamps.
	Refused string `json:"refused,omitempty"`
	// Unmoved lists the times in the rows of the missing events or effects that a [ProbeTime] could not move. The probes that
	// follow it do not repeat the list.
	Unmoved []UnmovedTime `json:"unmoved,omitempty"`
	// Services says what could still run out in each side service at a [ProbeTime], before its time moved.
	Services []ServiceTimers `json:"services,omitempty"`
}

// HasTimePassed reports whether the target can notice that a [ProbeTime] has moved the time.
func (p *Probe) HasTimePassed() bool { return p.OnClock || len(p.Columns) > 0 }

// RealWait says how long a role must owe an event or an effect before the harness moves the time in its rows.
type RealWait struct {
	Role faults.Role   `json:"role"`
	For  time.Duration `json:"for_ns"`
}

// UnmovedTime is a time that the harness cannot move, such as one inside JSON. A role may be waiting for it.
type UnmovedTime struct {
	Column string `json:"column"`
	// Due is how far in the future the column's latest such time was, or 0 if it was in the past.
	Due time.Duration `json:"due_ns,omitempty"`
}

// WhyElapseWasPartial returns a reason if an elapse has left times as they were. The target has then not shown that it
// survives the elapse.
func WhyElapseWasPartial(h []Event) string {
	for _, e := range h {
		if e.Fault != nil && e.Fault.Unmoved != "" {
			return e.Fault.Text + " could not move the time in " + e.Fault.Unmoved + ", so a cleanup or an expiry that reads it was not tested"
		}
	}
	return ""
}

// ServiceTimers says when the keys of a side service expire. Such a key may be a lease or a lock.
type ServiceTimers struct {
	Service string `json:"service"`
	// WasRead is false if the harness cannot see into the service.
	WasRead bool `json:"read,omitempty"`
	// Expiries are the distinct times that the keys still had to live, the shortest first. They are rounded up to
	// [ExpiryPrecision].
	Expiries []time.Duration `json:"expiries_ns,omitempty"`
	// WasMoved means that the service's time has moved with this probe, by the clock or by aging.
	WasMoved bool `json:"moved,omitempty"`
}

// ExpiryPrecision keeps the list of expiries short if a side service has many keys.
const ExpiryPrecision = 5 * time.Second

// Decision is the point of a history at which the harness decided something: after the event Seq, at the time At.
// The proxies go on recording while the harness acts, so the event that records the action comes later.
type Decision struct {
	Seq int           `json:"seq"`
	At  time.Duration `json:"at_ns"`
}

// Delivery is the outcome of an event or an effect that did not come in time.
type Delivery string

// These constants are the values of [Delivery].
const (
	// Lost means that newer events went out and this one was skipped, or that nothing is pending and no probe brought it.
	Lost Delivery = "lost"
	// Stuck means that it is still pending, nothing goes out, and no probe brought it.
	Stuck Delivery = "stuck"
	// Stalled means that nothing went out until the next order, or until the role was restarted.
	Stalled Delivery = "stalled"
	// Late means that it came when the time in its row had passed.
	Late Delivery = "late"
)

// BeforeProbes returns the history as it would have ended if the harness had placed no extra order and restarted no
// role. Code that explains a violation reads this history, because those probes change what the target does. The
// result has no probes of these two kinds, and it is h itself if h has none.
func BeforeProbes(h []Event) []Event {
	first := slices.IndexFunc(h, func(e Event) bool { return e.Probe != nil && e.Probe.Kind != ProbeTime })
	if first < 0 {
		return h
	}
	return endBefore(h, first)
}

// Before returns a valid history as it would have ended just before its event seq, which must not be the first.
func Before(h []Event, seq int) []Event { return endBefore(h, seq-1) }

func endBefore(h []Event, first int) []Event {
	before, whole := NewView(h[:first]), NewView(h)
	cut, end := slices.Clone(h[:first]), h[first].At
	add := func(e Event) {
		e.Seq, e.At = len(cut)+1, end
		cut = append(cut, e)
	}
	if whole.Drain != nil {
		add(*whole.Drain)
	}
	add(Event{Kind: KindQuiesced})
	for _, name := range []string{LedgerCommitted, LedgerLog, LedgerApplied, LedgerBroker, LedgerPending, LedgerState} {
		if reading := *before.LatestReading(name); reading.Name != "" {
			reading.Final = true
			add(Event{Kind: KindLedger, Ledger: &reading})
		}
	}
	if final := whole.FinalReading(LedgerCommits); final != nil {
		commits := *final
		commits.Commits = slices.DeleteFunc(slices.Clone(commits.Commits), func(c Commit) bool { return c.At > end })
		add(Event{Kind: KindLedger, Ledger: &commits})
	}
	add(Event{Kind: KindEnd})
	if cut[0].Trial != nil {
		head := *cut[0].Trial
		head.Orders = slices.DeleteFunc(slices.Clone(head.Orders), func(order string) bool { return whole.IsProbeOrder(order) && !before.IsProbeOrder(order) })
		cut[0].Trial = &head
	}
	return cut
}

// IsOnlyWait reports whether the probe stands for an extra order that the trial's route cannot place.
func IsOnlyWait(p *Probe) bool { return p.Kind == ProbeOrder && p.Order == "" }
