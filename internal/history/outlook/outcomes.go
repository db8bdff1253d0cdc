package outlook

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Delay is an event or an effect that did not come in time, and what the probes have shown about it.
type Delay struct {
	Item
	Role    faults.Role
	Outcome history.Delivery
	// Destination is the name of the further destination that had to wait, or "".
	Destination string
	// LastFault is the last fault that had fired before the wait, or "".
	LastFault string
	// BroughtBy is the probe after which a stalled or late item came.
	BroughtBy history.ProbeKind
	// WasConsumerRestarted is true if the restart that brought the item included a consumer that the destination calls.
	WasConsumerRestarted bool
	// WasSkipped is true if the extra order's event or effect came, and the item did not.
	WasSkipped bool
	// WasSilent is true if the role had a silent connection that it had not noticed.
	WasSilent bool
	// MayComeFromElapse is true if a process that had outlived an elapse skipped the item, and its successor did not. The
	// process may have compared the moved rows with a time in its memory.
	MayComeFromElapse bool
	// LongestTimer is set if the role may still have had the item, and its own clock saw less time than a lease may take. It is that
	// time. A longer timer in the role's memory might have brought the item.
	LongestTimer time.Duration
	Lateness     Lateness
}

// Lateness says how late a late item was.
type Lateness struct {
	// Waited is how long the target had been healthy when the item came. Moved is how far the harness had moved the time
	// by then, in MovedColumns.
	Waited, Moved time.Duration
	MovedColumns  []string
	// Due is set if the item came just when a time in DueColumns passed. It is how late it would have come without probes.
	Due        time.Duration
	DueColumns []string
	// AwaitedPoll is true if the publisher polls so rarely, also without a fault, that its deadline had not passed.
	AwaitedPoll bool
	// Service is the side service in which a key expired just before the item came, or "".
	Service string
}

// Conclusion is what the waits and the probes of a finished history have shown.
type Conclusion struct {
	// Delays lists the delays in the order of the probes.
	Delays []Delay
	// WhyTooEarly is set if the harness probed a role, or stopped waiting, while something could still happen. The
	// delays then prove nothing.
	WhyTooEarly string
	// Moves lists the moves of the time, in the order of the inquiries.
	Moves []Move
}

// Conclude folds a finished history, and checks that the trial followed the outlook at each of its decisions.
func Conclude(h []history.Event) (c Conclusion) {
	actionsBySeq := map[int][]*history.Event{} // by the event after which the trial chose the action
	for i := range h {
		switch e := &h[i]; {
		case e.Probe != nil && (e.Probe.Decided.Seq < 1 || e.Probe.Decided.Seq >= e.Seq):
			return Conclusion{WhyTooEarly: "the history does not say when the harness chose a probe"}
		case e.Probe != nil:
			actionsBySeq[e.Probe.Decided.Seq] = append(actionsBySeq[e.Probe.Decided.Seq], e)
		case e.Drain != nil && e.Drain.Decided != nil:
			actionsBySeq[e.Drain.Decided.Seq] = append(actionsBySeq[e.Drain.Decided.Seq], e)
		}
	}
	f, end := New(nil), waitEnd{at: Indefinitely, hasOutcome: map[faults.Role]bool{}}
	for i := range h {
		e := &h[i]
		if e.Drain != nil && e.Drain.Looping != "" { // the role has been restarted many times
			role := history.RoleOf(e.Drain.Looping)
			end.hasOutcome[f.health.guests.In(e.Drain.Looping).Program.Base()] = true
			if end.hasOutcome[role] = true; role == f.health.processRoleOf(f.publisher) || role == faults.Consumer && f.receiver != nil {
				end.hasOutcome[f.publisher] = true
			}
		}
		f.Observe(e)
		for _, action := range actionsBySeq[e.Seq] {
			if action.Probe != nil {
				c.WhyTooEarly = cmp.Or(c.WhyTooEarly, f.whyNotDue(action.Probe))
			} else {
				end = f.endOfWait(action.Drain)
			}
		}
	}
	for _, q := range f.inquiries {
		if move, hasMoved := (inquiryReview{q, f, end}).describeMove(); hasMoved {
			c.Moves = append(c.Moves, move)
		}
		for _, item := range slices.SortedFunc(maps.Keys(q.items), compareItems) {
			if d := (inquiryReview{q, f, end}).delayOf(item); d.Outcome != "" {
				c.Delays = append(c.Delays, d)
			}
		}
	}
	return c
}

// whyNotDue returns a reason if the outlook does not call for the probe.
func (f *Fold) whyNotDue(p *history.Probe) string {
	if f.Limits.Rules != RulesVersion {
		return f.whyNotDueInAnyVersion(p)
	}
	o := f.Ask(Question{Now: p.Decided.At})
	putsOffOrder := p.OnClock && o.Probe.Kind == history.ProbeOrder // more time can only clear the role
	isKindDue := o.Probe.Kind == p.Kind || putsOffOrder
	if o.Step == Probe && isKindDue && o.Probe.Role == p.Role {
		return ""
	}
	return "the harness probed the " + string(p.Role) + " too early: " + cmp.Or(Describe(o.Reasons), "another step was due")
}

// waitEnd says when the trial stopped waiting, and for which roles the probes had come to their end by then.
type waitEnd struct {
	at         time.Duration
	hasOutcome map[faults.Role]bool
}

func (f *Fold) endOfWait(d *history.Drain) waitEnd {
	end := waitEnd{at: d.Decided.At, hasOutcome: map[faults.Role]bool{}}
	for _, h := range f.hops() {
		if f.Limits.Rules != RulesVersion {
			end.hasOutcome[h.Role] = f.hasOutcomeInAnyVersion(h.Role, d)
			continue
		}
		o, r := Outlook{}, &reasons{now: d.Decided.At}
		f.inquire(&o, r, h)
		end.hasOutcome[h.Role] = o.Step == Wait && r.isEmpty()
	}
	return end
}

// inquiryReview works out the outcomes of one inquiry, after the whole history has been folded.
type inquiryReview struct {
	*inquiry
	fold *Fold
	end  waitEnd
}

// delayOf returns what became of an item. The outcome is empty if the probes have not shown it.
func (v inquiryReview) delayOf(item Item) Delay {
	d := Delay{Item: item, Role: v.fold.health.processRoleOf(v.probed), Destination: v.destinationByItem[item], WasSilent: v.wasSilent, LastFault: v.lastFault}
	order, restart := v.find(history.ProbeOrder), v.find(history.ProbeRestart)
	arrivedAt, hasArrived := v.fold.ledgers.debtsOf(v.probed).arrivedAt[item]
	first := v.probes[0]
	if v.mayHaveLongerTimer() {
		d.LongestTimer = v.timeInMemory
	}
	switch {
	case !hasArrived && (order == nil || !v.end.hasOutcome[v.probed]):
	case !hasArrived:
		_, d.WasSkipped = v.fold.ledgers.newerArrivedAt(v.inquiry, item)
		// Without a pending query and an extra order, nothing suggests that an event still waits.
		hasNoSign := order.Order == "" && item.Order != "" && v.fold.ledgers.pending == nil
		isNowhere := v.wasNothingOwing || hasNoSign
		if d.Outcome = history.Stuck; d.WasSkipped || isNowhere || v.isBehindSlotPosition(item) {
			d.Outcome = history.Lost
		}
	case v.wasStateOverwritten(item, arrivedAt):
		d.Outcome = history.Lost
	case restart != nil && arrivedAt > restart.at:
		d.Outcome, d.BroughtBy, d.WasConsumerRestarted = history.Stalled, history.ProbeRestart, restart.WithConsumer
		newerAt, hasNewer := v.fold.ledgers.newerArrivedAt(v.inquiry, item)
		d.MayComeFromElapse = v.mayRememberTime && hasNewer && newerAt <= restart.at
	// A relay that sleeps until a row is due has not noticed that the time has moved. The extra order only woke it.
	case v.cameAfterExtraOrder(arrivedAt) && (!v.isDueAfterRealWait() || v.wasSilent):
		d.Outcome, d.BroughtBy = history.Stalled, history.ProbeOrder
	case arrivedAt > first.at:
		d.Outcome, d.BroughtBy = history.Late, history.ProbeTime
		d.Lateness = v.latenessOf(arrivedAt)
	}
	return d
}

func (v inquiryReview) cameAfterExtraOrder(arrivedAt time.Duration) bool {
	order := v.find(history.ProbeOrder)
	wasPlaced := order != nil && order.Order != ""
	return wasPlaced && arrivedAt > order.at && arrivedAt <= v.end.at
}

func (v inquiryReview) mayHaveLongerTimer() bool {
	return v.fold.Limits.awaitsUnstatedTimers() && !v.wasNothingOwing && v.timeInMemory < LongestLease
}

// isBehindSlotPosition reports whether the relay reads a replication slot that did not send the order's rows again
// after the restart. Without a pending query, this shows that the event is no longer pending.
func (v inquiryReview) isBehindSlotPosition(item Item) bool {
	restart := v.find(history.ProbeRestart)
	readsSlot := v.fold.hopOf(v.probed).Kind.TakesRow() && v.fold.ledgers.pending == nil && v.fold.relays.isStreaming()
	return readsSlot && restart != nil && v.fold.relays.streamedAtByOrder[item.Order] < restart.at
}

// mayWaitForRows is false for a consumer if only the outbox had a time in the future. The probe moves that too if one process does both hops.
func (v inquiryReview) mayWaitForRows(p probe) bool {
	isElsewhere := func(column string) bool {
		return !slices.ContainsFunc(v.fold.head.KnownOutbox(), func(table string) bool { return strings.HasPrefix(column, table+".") })
	}
	isOnlyInOutbox := len(p.Future) > 0 && !slices.ContainsFunc(p.Future, isElsewhere)
	return p.Due > 0 && (v.probed != faults.Consumer || !isOnlyInOutbox)
}

func (v inquiryReview) isPromptReaction(delay time.Duration) bool {
	return delay >= 0 && delay <= max(quietTime, deadlinesAfterProbe*v.fold.Limits.Deadline.Time)
}

func (v inquiryReview) latenessOf(arrivedAt time.Duration) Lateness {
	isRarePollUsual := v.lastFault == "" || v.fold.baseline != nil && v.fold.baseline.PollsRarely
	l := Lateness{Waited: arrivedAt - v.beganAt, AwaitedPoll: v.lackedPolls && isRarePollUsual}
	for _, p := range v.probes {
		if p.Kind != history.ProbeTime || p.at >= arrivedAt {
			continue
		}
		// The time in a row passes either with this step, or in real time.
		passedAt := p.at + p.Due
		if len(p.Columns) > 0 && p.Due <= p.Moved && arrivedAt < passedAt {
			passedAt = p.at
		}
		if delay := arrivedAt - passedAt; v.mayWaitForRows(p) && v.isPromptReaction(delay) {
			l.Due, l.DueColumns = p.at+p.Due-v.beganAt, p.Future
			if passedAt == p.at {
				l.Due += l.Moved
			}
		}
		for _, u := range p.Unmoved {
			if delay := arrivedAt - p.at - u.Due; u.Due > 0 && v.isPromptReaction(delay) {
				l.Due, l.DueColumns = p.at+u.Due-v.beganAt, []string{u.Column}
			}
		}
		for _, s := range p.Services {
			if slices.ContainsFunc(s.Expiries, func(e time.Duration) bool {
				return (arrivedAt - p.at - e).Abs() <= history.ExpiryPrecision+v.fold.Limits.Deadline.Time
			}) {
				l.Service = s.Service
			}
		}
		if p.HasTimePassed() {
			l.Moved, l.MovedColumns = l.Moved+p.Moved, p.Columns
		}
	}
	return l
}
