package rules

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// The first releases had no probes, and their histories do not record all that the outlook needs. This file checks
// the waits of these histories in the way that these releases did, so that the histories keep their verdicts.

// whyEventMayStillCome returns a reason why a missing event may still be published, although the harness has
// finished waiting for the outbox.
func whyEventMayStillCome(f *facts.Facts) string {
	const (
		sinceStall     = "since the harness last stalled"
		sinceStart     = "since the publishing process started and connected to a server"
		sinceReconnect = "since the publishing process reconnected to its server after a fault"
	)
	h, deadline := f.History, f.Trial.Promise
	if why := f.Health.WhyWorkMayContinue(h.Publisher()); why != "" {
		return why
	}
	outlook := history.WaitProgress{
		Events: h.Events[:h.Drain.Seq-1], Stalls: h.Stalls, At: h.Drain.At,
		Publisher: h.Publisher(), DeliveryDeadline: deadline, HealthyTime: f.Health.EffectiveWaitTime(), IdlePollCount: h.Drain.Drain.Polls,
	}
	switch h.Drain.Drain.Basis {
	case history.BasisPendingZero:
		switch pending := h.FinalReading(history.LedgerPending); {
		case f.Health.HarnessStalledNearEndOfWait():
			return "the delivery deadline had not passed " + sinceStall
		case !f.Trial.Pending:
			return "the wait for the outbox ended because nothing was pending, although the target has no pending query"
		case pending != nil && *pending.Pending != 0:
			return "the wait for the outbox ended because nothing was pending, although the pending query does not return 0 at the end"
		case outlook.TimeAtWork() < deadline.Time:
			return "the delivery deadline had not passed " + sinceStart
		}
	case history.BasisPromise:
		switch shortfall := outlook.WhyWaitIsTooShort(); {
		case deadline.Time <= 0:
			return noDeadlineReason
		case shortfall == history.TooSoonAfterRecovery && len(h.Stalls) > 0:
			return waitTooShortReason + " " + sinceStall
		case shortfall == history.TooSoonAfterRecovery:
			return waitTooShortReason
		case shortfall == history.TooSoonAfterStart:
			return waitTooShortReason + " " + sinceStart
		case shortfall == history.TooSoonAfterReconnect:
			return waitTooShortReason + " " + sinceReconnect
		}
	case history.BasisComplete:
		return fmt.Sprintf("nothing was missing when the wait for the outbox ended: the order committed later, or the %s lost the event", f.Noun)
	default:
		return facts.WithReason("the wait for the outbox ended without evidence", h.Drain.Drain.Why)
	}
	return ""
}

// whyCommittedTooLate returns a reason if the order may have committed so late that the relay had too little time
// to publish its event. A Postgres backend can commit seconds after its client has died.
func whyCommittedTooLate(f *facts.Facts, order string) string {
	proofs := []*history.Event{f.Orders.Committed[order].FirstReading}
	if f.Orders.AnsweredOK(order) {
		proofs = append(proofs, f.History.Answer(order))
	}
	if commits := f.Orders.WireCommits(order); len(commits.Confirmed) > 0 && !commits.IsAmbiguous {
		proofs = append(proofs, commits.Confirmed[0].Answer)
	}
	drain := f.History.Drain
	for _, e := range proofs {
		longAgo := history.ElapsedSinceLastStall(f.History.Stalls, e.At, drain.At)/10 >= f.Trial.Promise.Time
		if e.Seq <= drain.Seq && (drain.Drain.Basis == history.BasisPendingZero || longAgo) {
			return ""
		}
	}
	return "the order may have committed so late that the wait for the outbox ended before its event was due"
}

// whyEffectMayStillCome returns a reason why the consumer may still apply the event later.
func (a expectedEffect) whyEffectMayStillCome() string {
	f, drain := a.facts, a.facts.History.Drain
	switch why := f.Health.WhyWorkMayContinue(faults.Consumer); {
	case why != "":
		return why
	case f.Deliveries.CountWhileHealthy(a.event.EventID, a.consumer) >= history.MinFailedAttempts || f.Deliveries.IsConsumerStuck(a.consumer):
		return ""
	case !drain.Drain.Consumers:
		return facts.WithReason("the consumer has not had enough time", drain.Drain.Grace)
	case f.Health.HarnessStalledNearEndOfWait():
		return "the consumer has not had enough time since the harness last stalled"
	}
	return a.whyMayBeInBacklog()
}

// whyMayBeInBacklog says why the broker may still hold the event for the consumer.
func (a expectedEffect) whyMayBeInBacklog() string {
	last, readings := a.facts.History.LatestReading(history.LedgerBroker), a.facts.History.Readings(history.LedgerBroker)
	isOwn := func(b history.Backlog) bool { return b.Consumer == a.consumer }
	hasOwn := slices.ContainsFunc(last.Broker, isOwn)
	switch {
	case len(last.Broker) == 0:
		return "the harness could not read the consumer's backlog at " + a.facts.Noun.The()
	case !last.Final && readings[len(readings)-1].Seq < a.reachedBrokerSeq():
		return fmt.Sprintf("the event reached the %s after the harness last read the consumer's backlog", a.facts.Noun)
	case !hasOwn && slices.ContainsFunc(last.Broker, func(b history.Backlog) bool { return slices.Contains(a.facts.Trial.Consumers, b.Consumer) }):
		return fmt.Sprintf("this consumer has not subscribed yet: the %s knows only the other consumers by name", a.facts.Noun)
	case slices.ContainsFunc(last.Broker, func(b history.Backlog) bool { return (!hasOwn || isOwn(b)) && b.Holds() }):
		return a.facts.Noun.The() + " still holds messages for the consumer"
	}
	return ""
}

// reachedBrokerSeq returns the point in the history, as a sequence number, at which the broker is first known to
// have the event.
func (a expectedEffect) reachedBrokerSeq() int {
	seq := a.event.FirstReading.Seq
	for _, x := range slices.Concat(a.facts.Traffic.CarriersOfEvent(a.event.EventID), a.facts.Traffic.CarriersOf(a.event.OrderToken)) {
		// If the event id could not be read from a publish, match the publish by its order.
		hasID, hasOrderOnly := x.HasEvent(a.event.EventID), a.event.OrderToken != "" && slices.Contains(x.CarriedEvents, history.Carried{Order: a.event.OrderToken})
		if x.IsPublish() && x.Acknowledged() && (hasID || hasOrderOnly) {
			seq = min(seq, x.Answer.Seq)
		}
		if x.Push != nil && hasID {
			seq = min(seq, x.Push.Seq)
		}
	}
	return seq
}
