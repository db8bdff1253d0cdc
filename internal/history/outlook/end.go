package outlook

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// overallTimeout returns how long a reason without an end may last while nothing makes progress.
func (f *Fold) overallTimeout() time.Duration {
	h := &f.health
	timeout := max(minOverallTime, 2*f.Limits.TenDeadlines(), 3*f.ledgers.broker.AckTimeout) + h.longestStartTimeout() + h.crashLoopTime
	if f.ledgers.hasOpenBrokerTransaction {
		timeout += brokerTransactionTime
	}
	return timeout
}

// hasTimedOut reports whether a fault, a start or a transaction has kept the deadlines from running for too long. All other reasons
// end by themselves, or at the trial's limit.
func (f *Fold) hasTimedOut(r *reasons) bool {
	isBlocking := func(r Reason) bool {
		return r.Until == Indefinitely && (r.Name == Unhealthy || r.Name == OpenTransaction)
	}
	return slices.ContainsFunc(r.list, isBlocking) && f.hasStoodStillTooLong(r.now)
}

func (f *Fold) hasStoodStillTooLong(now time.Duration) bool {
	since := max(f.lastStepAt, f.health.lastFaultAt, f.health.firstExitAt, f.ledgers.brokerTransactionAt, f.ledgers.events.changedAt, f.ledgers.effects.changedAt)
	if len(f.health.firedAtByActiveFault) > 0 { // a scenario says how long its fault lasts
		return now-since > f.health.longestFault+f.overallTimeout()
	}
	return now-max(since, f.health.pauses.end())-f.health.stalledSince(since) > f.overallTimeout()
}

// realTimeLimit returns how much real time a wait may take, whatever progress it sees. It ends a trial without a verdict, so it may
// depend on the machine's speed.
func (f *Fold) realTimeLimit(now time.Duration) time.Duration {
	limit := max(minRealTimeLimit, deadlinesUntilProbe*f.Limits.TenDeadlines()) + time.Duration(len(f.ledgers.customerByOrder))*realTimePerOrder
	if len(f.health.firedAtByActiveFault) > 0 {
		limit += f.health.longestRealFault
	}
	if !f.clock.isSkipping(now) {
		limit += deadlinesUntilProbe * min(f.schedule.period(), LongestRealWait)
	}
	limit += outageBackoffFactor * min(f.health.longestOutage, f.waitBeganInRealTime) // a skipped outage has a skipped backoff
	limit += 2*min(f.ledgers.broker.AckTimeout, LongestRealWait) + min(f.ledgers.broker.Delay, LongestRealWait)
	return limit + f.Limits.RealTime.For + f.brokerKeyTime(f.publisher) + f.brokerKeyTime(faults.Consumer) + f.health.longestStartTimeout()
}

func (f *Fold) hasReachedLimit(now time.Duration) bool {
	return f.clock.realTime(now)-f.waitBeganInRealTime > f.realTimeLimit(now)
}

func (f *Fold) describeTimeout(timeout string, list []Reason) string {
	if !f.ledgers.isAnythingMissing() {
		return fmt.Sprintf("every event and effect arrived, but the relays and consumers did not become idle within %s: %s", timeout, Describe(list))
	}
	events, effects := f.CountMissing()
	return fmt.Sprintf("after %s, %d orders had no event and %d effects were missing, and %s", timeout, events, effects, Describe(list))
}

// CountMissing returns the number of committed orders that lack an event, and the number of missing effects.
func (f *Fold) CountMissing() (events, effects int) {
	return len(f.ledgers.events.missing), len(f.ledgers.effects.missing)
}

// DescribeMissing names the first event or effect that is missing.
func (f *Fold) DescribeMissing() string {
	if s := &f.ledgers.state; f.ledgers.debtsOf(s.keeper).missing[s.item] {
		return "the state differs from state.expected"
	}
	if missing := f.ledgers.events.sortedMissing(); len(missing) > 0 {
		return "the event of " + missing[0].Order + " is missing"
	}
	if missing := f.ledgers.effects.sortedMissing(); len(missing) > 0 {
		return "an effect of " + missing[0].Consumer + " is missing"
	}
	return "nothing is missing"
}

// describeWait returns the record of a wait that is over. If a role was probed, the record describes the wait before
// the extra order.
func (f *Fold) describeWait(o Outlook, now time.Duration) history.Drain {
	d := f.measureWait(f.calmSince(now), now)
	if q := f.firstExperiment(); q != nil {
		d = q.wait
	}
	d.Hastened, d.Decided = f.consumers.shortenedAckTimeout, &o.Decided
	if o.Step == GiveUp {
		d.Basis, d.Why, d.AtLimit = history.BasisNone, o.Why, f.hasReachedLimit(now)
	} else {
		d.Restless, d.Requeued = f.endlessDuplicate(now), f.endlessRequeue(now)
	}
	return d
}

func (f *Fold) measureWait(since, now time.Duration) history.Drain {
	l := &f.ledgers
	d := history.Drain{
		Basis: history.BasisComplete, Polls: f.relays.polls.countSince(since), Time: max(0, now-since), Grace: l.describeBacklog(f.noun),
		Healthy: f.health.whyUnhealthy(now, f.Limits.DryRun) == "" && f.relays.hasAnyExchange && !f.health.isStarting(f.publisher),
	}
	switch {
	case len(l.events.missing) > 0 && l.isNothingPending():
		d.Basis = history.BasisPendingZero
	case len(l.events.missing) > 0:
		d.Basis = history.BasisPromise
	case len(l.effects.missing) > 0 && l.isBacklogEmpty():
		d.Consumers, d.Grace = true, f.noun.The()+" held nothing for the consumers, and their time to apply the events had passed"
	case len(l.effects.missing) > 0:
		d.Stuck = max(0, now-max(since, l.effects.changedAt))
	}
	return d
}

// describeBacklog says what the broker still holds for each consumer. It is empty if the broker holds nothing.
func (l *ledgers) describeBacklog(noun brokers.Noun) string {
	var list []string
	for _, b := range l.broker.Broker {
		if b.Holds() {
			list = append(list, fmt.Sprintf("%d not delivered and %d not acknowledged for %s", b.Pending, b.Unacked, b.Consumer))
		}
	}
	if len(list) == 0 {
		return ""
	}
	return noun.The() + " still held " + strings.Join(list, ", ")
}

// LiveSince returns the time after which a timestamp in a row was written by a living process of the role: the last
// fault, or else the last order. Real time would not age such a row, so a time probe leaves it alone.
func (f *Fold) LiveSince(role faults.Role, now time.Duration) time.Duration {
	q := f.openInquiry(role)
	switch {
	case q != nil && q.find(history.ProbeRestart) != nil:
		return q.find(history.ProbeRestart).at
	case f.health.lastFiredAt > 0:
		return f.health.lastFiredAt
	case q != nil:
		return q.beganAt
	}
	return f.calmSince(now)
}
