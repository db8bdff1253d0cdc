package outlook

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// hop is the state of one [history.LearnedHop] during a wait: what it owes, and where its inputs are. The rule of waiting and the probes read
// only this, so they treat an event that a relay owes like an effect that a consumer owes.
type hop struct {
	Kind history.HopKind
	// Role is the name of the hop in probes and reasons.
	Role faults.Role
	owed *debts
	// isSettled means that no input is left by the hop's own account, which last changed at inputsChangedAt.
	isSettled       bool
	inputsChangedAt time.Duration
	// isInputHeld means that the broker holds an input. If mustClaimInput is set, no timer of the broker offers it again.
	isInputHeld, mustClaimInput bool
	// wasInputForced means that the harness has offered an input again before its timeout.
	wasInputForced bool
	// statements has what the hop keeps asking the database.
	statements *polls
	// lastOutputAt is known only for a hop that takes rows.
	lastOutputAt time.Duration
	// The hop gets leastBudget for an output, and a lease may keep it in a crash loop for leastCrashLoop.
	leastBudget, leastCrashLoop time.Duration
	// longestOutage is the longest one after which the hop may back off for longer than its budget.
	longestOutage time.Duration
}

// hops returns the hops that can owe something after a request, in the order in which an event passes them.
func (f *Fold) hops() [2]hop { return [2]hop{f.outboxHop(), f.consumerHop()} }

// hopOf is for the role that a history names in a probe or a process.
func (f *Fold) hopOf(role faults.Role) hop {
	if role == faults.Consumer {
		return f.consumerHop()
	}
	return f.outboxHop()
}

func (f *Fold) outboxHop() hop {
	l := &f.ledgers
	return hop{
		Kind: history.HopOf(f.head, f.publisher).Kind, Role: f.publisher, owed: &l.events, isSettled: l.isNothingPending(), inputsChangedAt: l.pendingChangedAt,
		statements: &f.relays.polls, lastOutputAt: f.relays.lastAcceptedAt, leastCrashLoop: connectTime, longestOutage: f.health.longestOutage,
	}
}

// consumerHop stands for all consumers, because a broker's backlog need not have their names.
func (f *Fold) consumerHop() hop {
	l := &f.ledgers
	isSettled := l.isBacklogEmpty()
	h := hop{
		Kind: history.HopOf(f.head, faults.Consumer).Kind, Role: faults.Consumer, owed: &l.effects, isSettled: isSettled, inputsChangedAt: l.consumersChangedAt,
		isInputHeld: !isSettled, mustClaimInput: l.mustBeClaimed(), wasInputForced: f.consumers.shortenedAckTimeout > 0,
		statements: &f.consumers.statements, leastBudget: max(applyTime, 2*f.consumers.applyDelay), leastCrashLoop: stuckConsumerTime,
	}
	if f.health.wasServerInterrupted || f.Limits.HasBulk {
		h.longestOutage = f.health.longestOutage
	} else if f.health.longestConsumerOutage >= faults.MinShortOutage {
		h.longestOutage = f.health.longestConsumerOutage
	}
	return h
}

// hopRules has the rules of waiting for what one hop owes.
type hopRules struct {
	waitRules
	hop
}

func (w waitRules) forHop(h hop) hopRules { return hopRules{w, h} }

// reachesInputSince may lie in the future, because a process that is starting or connecting has not begun to use its time.
func (w hopRules) reachesInputSince(budget time.Duration) time.Duration {
	if !w.Kind.TakesRow() {
		return max(w.consumersAvailableSince(w.now), w.consumers.forcedRedeliveryAt)
	}
	since := max(w.health.atWorkSince(w.Role), w.health.reconnectedSince(w.Role, w.Limits.shorten(reconnectTime)))
	// A new connection counts only at first, because a relay may open one for each poll.
	if !w.Limits.Recheck && budget == w.Limits.TenDeadlines() {
		since = max(since, min(w.health.lastOpenAt(w.Role), w.progressAt()+connectTime-budget))
	}
	return since
}

// lastAcknowledgedAt returns 0 unless the hop has settled its last delivery. It may make the output only afterwards.
func (h hop) lastAcknowledgedAt() time.Duration {
	if h.Kind.TakesRow() || !h.isSettled {
		return 0
	}
	return h.inputsChangedAt
}

// whyNeverAtWork returns a reason if the hop has never reached its inputs although no fault kept it from doing so.
// A restart would then show nothing about the outbox.
func (w hopRules) whyNeverAtWork() string {
	switch {
	case w.health.wasHit(w.Role) || w.now < max(w.calmSince(w.now), w.health.atWorkSince(w.Role))+w.timeForFirstAnswer():
		return ""
	case !w.Kind.TakesRow() && len(w.consumers.connsByInstance) == 0:
		return fmt.Sprintf("no consumer has connected to the %s through its proxy: the consumer is still starting (raise consumer.ready-within), "+
			"or it does not use the address that the harness gave it", w.noun)
	case w.Kind.TakesRow() && !w.relays.wasAnsweredByPostgres:
		return "no relay has talked to " + databases.Of(w.database).Noun + " through its proxy: the relay is still starting (raise relay.ready-within), " +
			"or it does not use the addresses that the harness gave it"
	}
	return ""
}

// timeForFirstAnswer is longer once a process has connected, because a busy server may take its time over the login.
func (w hopRules) timeForFirstAnswer() time.Duration {
	if _, isAsking := w.relays.lastOpenRequest(faults.Postgres); isAsking && w.Kind.TakesRow() {
		return max(w.Limits.Deadline.Time, min(connectTime, w.Limits.deadlines(deadlinesUntilProbe)))
	}
	return w.Limits.Deadline.Time
}
