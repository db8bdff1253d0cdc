package outlook

import (
	"cmp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// inquiry is a series of probes on one role. It begins with moving the time, which can only clear the role. An extra
// order and a restart follow. These two are called experiments here, because they change what the role does.
type inquiry struct {
	probed faults.Role
	probes []probe
	// items are the events or effects that were missing at one of the probes.
	items map[Item]bool
	// destinationByItem names the further destination that an event was last seen to wait for.
	destinationByItem map[Item]string
	// beganAt is when the wait for these items began.
	beganAt   time.Duration
	lastFault string
	// uncountedBefore is the clock's uncounted time at the first probe.
	uncountedBefore time.Duration
	// lackedPolls is true if the publisher had not made the polls of one deadline by the first probe.
	lackedPolls bool
	// The next fields describe the state just before the extra order.
	wasSilent       bool // the role had a silent connection that it had not noticed
	wasNothingOwing bool // the pending query returned 0, or the broker held nothing for the consumers
	mayRememberTime bool // a process of the role had outlived an elapse
	wait            history.Drain
	// timeInMemory is how much time the role's own clock had seen since the wait began.
	timeInMemory time.Duration
}

// probeRules has the rules that say how long a role gets after a probe, and which probe comes next.
type probeRules struct {
	hopRules
	*inquiry
}

type probe struct {
	history.Probe
	at time.Duration
	// missing holds what was missing at the probe. It is set if the probe has changed a value.
	missing map[Item]bool
}

func (q *inquiry) find(kind history.ProbeKind) *probe {
	if i := slices.IndexFunc(q.probes, func(p probe) bool { return p.Kind == kind }); i >= 0 {
		return &q.probes[i]
	}
	return nil
}

// firstExperiment returns the first inquiry that has placed an extra order, or nil.
func (f *Fold) firstExperiment() *inquiry {
	for _, q := range f.inquiries {
		if q.find(history.ProbeOrder) != nil {
			return q
		}
	}
	return nil
}

// openInquiry returns the role's inquiry if one of its items is still missing, or nil.
func (f *Fold) openInquiry(role faults.Role) *inquiry {
	for _, q := range slices.Backward(f.inquiries) {
		if q.probed != role {
			continue
		}
		for item := range q.items {
			if f.ledgers.debtsOf(role).missing[item] {
				return q
			}
		}
		break
	}
	return nil
}

func (f *Fold) observeProbe(e *history.Event) {
	role := e.Probe.Role
	q := f.openInquiry(role)
	if q == nil {
		q = &inquiry{probed: role, items: map[Item]bool{}, destinationByItem: map[Item]string{}, beganAt: f.calmSince(e.At), lastFault: f.health.lastFired}
		q.uncountedBefore = f.clock.uncounted
		isPoller := role == f.publisher && f.doesPublisherPoll()
		q.lackedPolls = isPoller && f.Limits.Rules > 0 && f.relays.polls.countSince(max(q.beganAt, f.ledgers.events.changedAt)) < f.Limits.Deadline.Polls
		f.inquiries = append(f.inquiries, q)
	}
	for item := range f.ledgers.debtsOf(role).missing {
		if q.items[item] = true; item.Order != "" {
			q.destinationByItem[item] = f.ledgers.firstThatLacks(item.Order).DestinationName()
		}
	}
	if e.Probe.Kind == history.ProbeOrder {
		q.wasSilent, q.wasNothingOwing = f.health.timeToNoticeSilence(role) > 0, f.hopOf(role).isSettled
		q.mayRememberTime = slices.ContainsFunc(f.health.running(role), func(p *process) bool { return p.hasOutlivedElapse })
		q.wait, q.timeInMemory = f.measureWait(q.beganAt, e.At), e.At-q.beganAt+f.clock.uncounted-q.uncountedBefore
	}
	p := probe{Probe: *e.Probe, at: e.At}
	if len(p.Columns) > 0 {
		p.missing = f.Missing()
	}
	q.probes = append(q.probes, p)
}

// inquire decides the next step for what the hop owes. It changes neither argument if the hop owes nothing, or if
// the probes have shown what became of it.
func (f *Fold) inquire(o *Outlook, r *reasons, h hop) {
	if len(h.owed.missing) == 0 {
		return
	}
	w, role := waitRules{f, r}.forHop(h), h.Role
	// A worker may connect only when it gets a job. If it has done so without faults, the extra order has to show whether it works.
	whyAway := w.whyNeverAtWork()
	if whyAway != "" && f.baseline == nil {
		o.Step, o.Why = GiveUp, whyAway
		return
	}
	q := f.openInquiry(role)
	next, whyMayStillCome := w.awaitNextProbe(q)
	if next.Kind == history.ProbeRestart {
		whyMayStillCome = whyAway
	}
	switch {
	case r.isEmpty() && whyMayStillCome != "" && next.Kind != history.ProbeTime:
		o.Step, o.Why = GiveUp, whyMayStillCome
	case !r.isEmpty() || next.Kind == "":
	case next.Kind == history.ProbeOrder && f.movesTimeEarly(role):
		o.Step, o.Why = GiveUp, "the harness moved the database's time before the delivery deadline had passed ten times"
	case (next.Kind == history.ProbeOrder || f.Limits.Stated) && h.wasInputForced:
		o.Step, o.Why = GiveUp, "the harness forced a redelivery before the consumer's acknowledgement timeout"
	default:
		next.Decided, next.WithConsumer = o.Decided, h.Kind.TakesRow() && f.suspectsReceiver(q)
		next.SparesLocks = next.Kind == history.ProbeTime && f.mayDeposeLivingLeader(role)
		o.Step, o.Probe, o.Customer = Probe, next, f.ledgers.customerOf(h.owed.sortedMissing()[0])
	}
}

// awaitNextProbe adds the reasons to put off the next probe, which it returns. The inquiry is nil before the first one. The text is a
// reason why no experiment would prove anything.
func (w hopRules) awaitNextProbe(q *inquiry) (next history.Probe, whyMayStillCome string) {
	w.awaitRuns()
	w.awaitRealTimers()
	if q == nil {
		if w.movesTimeEarly(w.Role) {
			w.awaitMissing(1)
		} else {
			w.awaitMissing(deadlinesUntilProbe)
			w.awaitRealTime()
		}
		return history.Probe{Kind: history.ProbeTime, Role: w.Role, Moved: firstTimeStep}, ""
	}
	p := probeRules{w, q}
	if q.find(history.ProbeOrder) == nil {
		next = p.afterTimeProbe()
	} else {
		next = p.afterExperiment()
	}
	w.addFor(Deadlines, w.Role, w.backlogEnd(w.Role))
	// The rows must not grow much older while a time that no probe moves keeps the role from them: they might expire.
	if len(q.lastRound()) > 0 && (next.Kind != history.ProbeTime || p.moved() >= LongestLease) {
		whyMayStillCome = cmp.Or(p.awaitDueTimes(), p.whyLockMayEnd())
	}
	return next, whyMayStillCome
}

// awaitRealTimers waits for what no probe can bring forward. The clock cannot move for the publisher either while a consumer's message
// waits for a timer of the broker.
func (w hopRules) awaitRealTimers() {
	w.add(DueTime, "the expiry of a key in the broker", w.brokerKeysEnd(w.Role))
	if w.Kind.TakesRow() && w.Limits.awaitsUnstatedTimers() && w.Pace().mayRealTimerEnd() {
		next := w.forHop(w.consumerHop())
		next.awaitHeldMessage(max(w.health.healthySince(w.now, false), next.owed.changedAt), w.timeForStuckConsumer())
	}
}

// afterTimeProbe waits until the role could have noticed that the time has moved, and returns the next probe.
func (p probeRules) afterTimeProbe() history.Probe {
	// A role that crashes or makes progress after a probe gets its time again.
	if max(p.health.healthySince(p.now, false), p.owed.changedAt) > p.lastProbe().at {
		if p.awaitHealth(p.Role); !p.movesTimeEarly(p.Role) {
			p.awaitMissing(deadlinesUntilProbe)
		}
	}
	if step := p.nextTimeStep(); step > 0 {
		return history.Probe{Kind: history.ProbeTime, Role: p.Role, Moved: step}
	}
	if p.movesTimeEarly(p.Role) { // a consumer may pause before it returns a message, and giving up costs a trial
		p.awaitHeldMessage(p.beganAt, p.Limits.deadlines(deadlinesUntilProbe))
	}
	if at := p.lastAcknowledgedAt(); at > 0 {
		p.addFor(Deadlines, p.Role, at+p.budget(1))
	}
	if p.maySubscribeLate() && !p.lastProbe().OnClock {
		p.addFor(UnseenTimer, p.Role, p.beganAt+slowTimerTime)
	}
	return history.Probe{Kind: history.ProbeOrder, Role: p.Role}
}

// maySubscribeLate is true in the trial that has yet to show how many subscriptions there are. An empty backlog may then lack one,
// unless the broker knows them by the manifest's names.
func (p probeRules) maySubscribeLate() bool {
	if p.Kind.TakesRow() || p.baseline != nil || p.Limits.HasFaults {
		return false
	}
	isUnnamed := func(b history.Backlog) bool { return !slices.Contains(p.ledgers.consumers, b.Consumer) }
	return p.Limits.awaitsUnstatedTimers() && slices.ContainsFunc(p.ledgers.broker.Broker, isUnnamed)
}

// afterExperiment waits for the result of the last probe, once the extra order has been placed. It returns the next
// probe, or none if the outcome is clear.
func (p probeRules) afterExperiment() (next history.Probe) {
	p.awaitHealth("")
	switch passedAt, isSkipped := p.ledgers.overtakenAt(p.inquiry); {
	case p.lastProbe().Kind == history.ProbeTime:
		if step := p.nextTimeStep(); step > 0 {
			next = history.Probe{Kind: history.ProbeTime, Role: p.Role, Moved: step}
		}
	case p.lastProbe().Kind == history.ProbeRestart:
		p.awaitReaction()
		// The process that the probe has killed may have held a lease.
		next = history.Probe{Kind: history.ProbeTime, Role: p.Role, Moved: firstTimeStep}
	case !isSkipped:
		p.awaitReaction()
		next = history.Probe{Kind: history.ProbeRestart, Role: p.Role}
	default:
		p.addFor(Deadlines, p.Role, max(passedAt, p.health.lastStallEnd)+p.Limits.deadlines(1)) // the missing event may follow the newer one
		// A worker that waits on a silent connection still has the event, while the other workers go on. And an elapse
		// may have moved the row behind a time that the process keeps in memory, which real time never does.
		if p.wasSilent || p.mayRememberTime {
			next = history.Probe{Kind: history.ProbeRestart, Role: p.Role}
		}
	}
	// The role has had its time before the extra order, so a role that does not recover from a probe has an outcome too.
	if p.hasTimedOut(p.reasons) {
		p.list = nil
	}
	return next
}

// awaitReaction gives the role time to work after an extra order or a restart. If the role had a silent connection, the
// result of the restart decides the verdict, so the role gets its whole time.
func (p probeRules) awaitReaction() {
	n := deadlinesAfterProbe
	if p.wasSilent && p.find(history.ProbeRestart) != nil {
		n = deadlinesUntilProbe
	}
	p.awaitOpenTransactions(false)
	p.awaitWork(n)
	p.awaitHeldMessage(p.budgetStart(0), max(quietTime, p.Limits.shorten(connectTime)))
}

func (q *inquiry) lastProbe() *probe { return &q.probes[len(q.probes)-1] }

// overtakenAt returns when the event or the effects of the extra order arrived. For effects, it looks only at the
// consumers that owe one.
func (l *ledgers) overtakenAt(q *inquiry) (at time.Duration, overtaken bool) {
	for item := range q.items {
		if !l.debtsOf(q.probed).missing[item] || item.IsState() { // a state does not show which event has changed it
			continue
		}
		itemAt, ok := l.newerArrivedAt(q, item)
		if !ok {
			return 0, false
		}
		at, overtaken = max(at, itemAt), true
	}
	return at, overtaken
}

// newerArrivedAt returns when the extra order's event, or its effect for the item's consumer, arrived.
func (l *ledgers) newerArrivedAt(q *inquiry, item Item) (at time.Duration, arrived bool) {
	extra := q.find(history.ProbeOrder).Order
	if q.probed != faults.Consumer {
		at, arrived = l.events.arrivedAt[Item{Order: extra}]
		return at, arrived
	}
	for id := range l.idsByOrder[extra] {
		if effectAt, ok := l.effects.arrivedAt[Item{EventID: id, Consumer: item.Consumer}]; ok {
			at, arrived = max(at, effectAt), true
		}
	}
	return at, arrived
}

// customerOf returns the customer of the item's order. The extra order gets the same customer, so that its event
// takes the same way as the missing one.
func (l *ledgers) customerOf(item Item) string {
	order := item.Order
	if item.IsState() && l.lastCall != nil {
		return l.lastCall.Call.Customer
	}
	for other := range l.ordersByEventID[item.EventID] {
		order = min(cmp.Or(order, other), other)
	}
	return l.customerByOrder[order]
}
