// Package outlook decides how long a trial waits for the target, and what became of an event that did not come.
//
// A [Fold] reads a history event by event, and has no clock and no I/O. Every rule says the same thing: something
// may still happen until a certain time, for a certain [Reason]. When no reason is left, either nothing is missing,
// or a probe is due, or the probes have shown what became of the missing event.
//
// A running trial asks the fold and does what it is told. The checker folds the same history again, so it notices a
// wait that ended too early. All times are measured from the start of the trial. The file limits.go has all
// durations.
package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Step is what a trial has to do next.
type Step int

// These constants are the values of [Step].
const (
	// Wait means that something may still happen. [Outlook.Reasons] says what.
	Wait Step = iota
	// Probe means that the trial has to carry out [Outlook.Probe].
	Probe
	// Finish means that the wait is over. Either nothing is missing, or the probes have shown what became of it.
	Finish
	// GiveUp means that the wait is over and has no result. [Outlook.Why] says why.
	GiveUp
)

// Outlook is the state of a wait at one point of a history.
type Outlook struct {
	Step    Step
	Decided history.Decision
	Reasons []Reason
	// Probe has the kind and the role of the probe that is due. For a time probe, Probe.Moved says how far to move the
	// time. For an order probe, Customer is the customer of the missing order.
	Probe    history.Probe
	Customer string
	Why      string
	// IsComplete is true if the wait is over, nothing is missing, and no role needed an extra order or a restart.
	IsComplete bool
	// IsAnythingMissing is true if an event or an effect is missing. IsOverdue is true if it has been missing for longer
	// than the delivery deadline, not counting the start of the role that owes it.
	IsAnythingMissing, IsOverdue bool
	// IsPassedOver is true if the publisher has polled past a missing event for ten deadlines, as it does while a lease lasts.
	IsPassedOver bool
	// SeemsLost is true if only a repair can still bring what is missing: a probe is due, or ten deadlines have passed and the hop has
	// no input left by its own account.
	SeemsLost bool
	// Drain describes the wait for the history. It is set if the wait is over.
	Drain history.Drain
}

// Purpose says why a trial waits.
type Purpose int

// These constants are the values of [Purpose].
const (
	// ForVerdict is the wait at the end of a segment. It must show what became of every event and effect.
	ForVerdict Purpose = iota
	// ForNextStep is the wait between two steps of the workload. It lasts one delivery deadline at most.
	ForNextStep
	// ForDryRun is the last wait of a dry run, which gets no verdict and has no probes.
	ForDryRun
)

// Question is what a trial knows about a wait and the history does not.
type Question struct {
	Purpose Purpose
	Now     time.Duration
	// HasUnfiredFault is true if a fault is armed and has not fired yet.
	HasUnfiredFault bool
	// IdleAt is set if the trial has been told at that time to stop waiting, and has then read the ledgers once more.
	// The polls that the relays have sent meanwhile are no reason to wait, because a busy relay always has one.
	IdleAt time.Duration
}

// Fold holds what the rules need to know about a history so far. It is not safe for concurrent use.
type Fold struct {
	Limits Limits

	head *history.Trial
	// publisher is [history.ProducerOf]. [health.processRoleOf] says whose process does its work.
	publisher faults.Role
	noun      brokers.Noun
	database  databases.Kind
	seq       int
	health    health
	relays    relays
	ledgers   ledgers
	consumers consumers
	backlog   backlog
	receiver  *receiver // nil unless the destination calls the consumer
	schedule  *schedule // nil unless the harness runs the relay
	inquiries []*inquiry
	clock     clock
	idleness  idleness
	// baseline is set if the target has passed this workload without faults, so that its addresses are known to work.
	baseline *history.Baseline
	// lastStepAt is when the workload last did something, or when a probe began.
	lastStepAt time.Duration
	// These are the times of the last order or fault, and of the last disturbance, without the skipped time.
	waitBeganInRealTime, disturbedInRealTime time.Duration
	brokerKeys                               history.BrokerKeys
	// segmentAt is when the current segment began.
	segmentAt time.Duration
}

// New returns the fold of an empty history. The function findOrder returns the token of the order that a value
// names, or "". It may be nil for a finished history, in which the tokens stand in place of these values.
func New(findOrder func(value string) string) *Fold {
	return &Fold{head: &history.Trial{}, publisher: faults.Relay, health: newHealth(), relays: newRelays(), ledgers: newLedgers(findOrder), consumers: newConsumers()}
}

// Observe adds the next event of the history.
func (f *Fold) Observe(e *history.Event) {
	f.seq = e.Seq
	f.idleness.observe(e, f)
	switch {
	case e.Trial != nil:
		f.head, f.Limits, f.publisher, f.noun = e.Trial, LimitsOf(e.Trial), history.ProducerOf(e.Trial), brokers.Of(e.Trial.Destination).Noun
		f.database, f.health.guests, f.consumers.guests = e.Trial.Database, e.Trial.Guests, e.Trial.Guests
		f.health.processRoleByRole[f.publisher] = e.Trial.Publisher()
		f.schedule = newSchedule(e.Trial.Schedule)
		f.ledgers.observeHeader(e.Trial)
		f.relays.polls.outbox = e.Trial.KnownOutbox()
		if e.Trial.CallsConsumer() {
			f.receiver, f.health.callerOfConsumer, f.ledgers.hasNoBacklog = newReceiver(), f.publisher, true
		}
		if e.Trial.Baseline != nil {
			f.consumers.applyDelay, f.baseline = e.Trial.Baseline.Later, e.Trial.Baseline
			f.relays.usualPollInterval = f.baseline.PollInterval
		}
	case e.Kind == history.KindSegment:
		f.segmentAt = e.At
		fallthrough
	case e.Call != nil, e.Answer != nil:
		f.lastStepAt, f.health.stalls = e.At, nil
		f.waitBeganInRealTime = f.clock.realTime(e.At)
	case e.Fault != nil:
		f.waitBeganInRealTime = f.clock.realTime(e.At)
		fallthrough
	case e.Process != nil:
		f.disturbedInRealTime = f.clock.realTime(e.At)
	case e.Clock != nil:
		f.clock.observe(e.At, e.Clock)
	case e.Probe != nil:
		f.observeProbe(e)
		f.lastStepAt, f.health.stalls = e.At, nil
	case e.Kind == history.KindShortened:
		f.Limits.Recheck = true
	case e.Kind == history.KindRedelivery:
		f.consumers.observeForcedRedelivery(e.At, f.ledgers.broker, !f.Limits.Recheck && f.firstExperiment() == nil)
	}
	f.health.observe(e)
	f.ledgers.observe(e)
	f.health.observeStartProgress(e, &f.ledgers)
	f.backlog.observe(e, f)
	f.relays.observe(e, f.health.processRoleOf(f.publisher), &f.ledgers)
	f.consumers.observe(e)
	f.receiver.observe(e)
	f.brokerKeys.Observe(e)
	f.schedule.observe(e, f)
}

// Ask returns the outlook of a wait.
func (f *Fold) Ask(q Question) Outlook {
	o := Outlook{Decided: history.Decision{Seq: f.seq, At: q.Now}, IsAnythingMissing: f.ledgers.isAnythingMissing()}
	r := &reasons{now: q.Now}
	w := waitRules{f, r}
	for _, h := range f.hops() {
		o.IsOverdue, o.IsPassedOver = o.IsOverdue || w.forHop(h).isOverdue(), o.IsPassedOver || w.forHop(h).isPassedOver()
	}
	switch {
	case q.Purpose == ForVerdict:
		f.decideVerdictWait(&o, r, q)
		isLate := o.Step == Probe || w.forHop(f.outboxHop()).isForgotten() || w.forHop(f.consumerHop()).isForgotten()
		o.SeemsLost = isLate && (!q.HasUnfiredFault || f.health.lastFiredAt > 0) // before any fault, the relay is only slow
	case o.IsAnythingMissing:
		w.addFor(Deadlines, f.publisher, Indefinitely) // the pace ends such a wait
	default:
		w.awaitRest(q)
	}
	if o.Reasons = r.list; o.Step == Wait {
		f.endWaitIfOver(&o, r, q)
	}
	if o.Step == Finish || o.Step == GiveUp {
		o.Drain = f.describeWait(o, q.Now)
	}
	return o
}

// decideVerdictWait finds out hop by hop what became of the missing outputs. If nothing
// is missing any more, it waits until the target has come to rest.
func (f *Fold) decideVerdictWait(o *Outlook, r *reasons, q Question) {
	for _, h := range f.hops() {
		if !h.Kind.TakesRow() && f.endlessDuplicate(q.Now)+f.endlessRequeue(q.Now) != "" {
			return
		}
		if f.inquire(o, r, h); o.Step != Wait || !r.isEmpty() {
			return
		}
	}
	if !f.ledgers.isAnythingMissing() {
		waitRules{f, r}.awaitRest(q)
	}
}

// endWaitIfOver ends a wait that has no reason left, or that has lasted too long.
func (f *Fold) endWaitIfOver(o *Outlook, r *reasons, q Question) {
	switch whyUnread := (waitRules{f, r}).whyWaitingProvesNothing(); {
	// A stall that the probes have shown stands, even if the target does not come to rest afterwards.
	case len(o.Reasons) == 0, !o.IsAnythingMissing && f.firstExperiment() != nil && f.hasStoodStillTooLong(q.Now):
		o.Step, o.IsComplete = Finish, !o.IsAnythingMissing && f.firstExperiment() == nil
	case q.Purpose == ForVerdict && whyUnread != "":
		o.Step, o.Why = GiveUp, whyUnread
	case waitRules{Fold: f}.hasStalledTooOften():
		o.Step, o.Why = GiveUp, "the harness stalled many times for more than "+history.StallThreshold.String()+": the machine is too busy"
	case q.Purpose == ForNextStep && f.Pace().isNextStepDue(q.Now):
		o.Step, o.Why = GiveUp, "the next step of the workload is due"
	case q.Purpose == ForDryRun && f.Pace().isDryRunOver(q.Now):
		o.Step, o.Why = GiveUp, "the delivery deadline has passed"
	case f.hasTimedOut(r):
		o.Step, o.Why = GiveUp, f.describeTimeout(f.overallTimeout().Round(time.Second).String(), o.Reasons)
	case f.hasReachedLimit(q.Now):
		o.Step, o.Why = GiveUp, f.describeTimeout("the trial's limit of "+f.realTimeLimit(q.Now).Round(time.Minute).String()+", which a longer drain.seconds raises", o.Reasons)
	}
}

// ProcessRoleOf returns the role whose processes a probe restarts.
func (f *Fold) ProcessRoleOf(probed faults.Role) faults.Role { return f.health.processRoleOf(probed) }

// calmSince returns since when the target has been healthy and the workload has left it alone. Every deadline
// starts there or later.
func (f *Fold) calmSince(now time.Duration) time.Duration {
	return max(f.health.healthySince(now, f.Limits.DryRun), f.lastStepAt, f.ledgers.preparedEndedAt)
}
