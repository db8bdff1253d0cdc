package story

import (
	"fmt"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// describeSetup returns a clause for each pooled role and for large ids. Each clause begins with a semicolon.
func describeSetup(t *history.Trial) (text string) {
	for _, role := range t.Pooled {
		text += fmt.Sprintf("; the %s was behind PgBouncer in transaction mode", role)
	}
	if t.Sequences != 0 {
		text += fmt.Sprintf("; the ids began at %d", t.Sequences)
	}
	return text
}

// setupChecks holds the checks for bugs that only large ids or a pooler bring out.
type setupChecks struct {
	trace     *orderTrace
	publisher publisherChecks
	errors    errorChecks
}

// rulesFirst returns the rules whose evidence explains a violation better than the general rules do. They match only
// in a trial with large ids or a pooler.
func (s setupChecks) rulesFirst() (rules []causeRule) {
	runOut := Cause{"ids-run-out", "A sequence has reached the maximum of its type, or an id no longer fits a column of the type integer.",
		"Change the id's column, every column that holds a copy of it, and its sequence to bigint. Do it early, because that rewrites the table."}
	prepared := Cause{"prepared-behind-pooler", "The client prepares a named statement on one of the pooler's connections, and uses that name on another.",
		"Turn off the driver's named prepared statements, or set max_prepared_statements in PgBouncer 1.21 or newer."}
	sessionLock := Cause{"session-lock-behind-pooler", "The relay takes a session's advisory lock. Behind a pooler, that lock stays with a server connection that any client may get next.",
		"Take pg_advisory_xact_lock inside the transaction that does the work, or hold the lock on a direct connection."}
	for _, property := range []string{properties.TakesOrders, properties.NoLostEvent, properties.AppliedOnce} {
		rules = append(rules, causeRule{property, s.ranOutOfIDs, runOut}, causeRule{property, s.lostStatementInPool, prepared})
	}
	return append(rules,
		causeRule{properties.NoLostEvent, s.waitsForSessionLock, sessionLock},
		causeRule{properties.PerCustomerOrder, s.sharesSessionLock, sessionLock},
		causeRule{properties.OneOwner, s.sharesSessionLock, sessionLock},
		causeRule{properties.NoLostEvent, s.listensBehindPooler, Cause{"listen-behind-pooler", "The relay waits for a notification. Behind a pooler in transaction mode, LISTEN succeeds and no notification arrives.",
			"Listen on a direct connection, and also poll on a timer."}})
}

// rulesLast returns the rules that apply only if no general rule does.
func (s setupChecks) rulesLast() (rules []causeRule) {
	inexact := Cause{"id-not-exact", "The target handles the ids up to 2^31 or 2^53, and rounds, truncates or rejects a larger one.",
		"Keep ids in 64-bit integers or in strings. A JavaScript number, and a JSON number that is read as a float, are exact only up to 2^53."}
	for _, property := range []string{properties.NoLostEvent, properties.AppliedOnce, properties.ComesToRest} {
		rules = append(rules, causeRule{property, s.failsOnlyBeyondIDLimit, inexact})
	}
	return rules
}

// endedWithError reports whether the role's work on the order ended with an error of the given kind. An error that a
// later success of the same statement follows explains nothing, unless the role keeps exiting or has given up on the
// event: the success then belongs to another event.
func (s setupChecks) endedWithError(isOfKind func(*history.Exchange, *history.Trial) bool) bool {
	t := s.trace
	if t.property == properties.TakesOrders {
		return appChecks{t}.statementsOfCall().Any(func(x *history.Exchange) bool { return isOfKind(x, t.view.Trial) })
	}
	if t.property == properties.AppliedOnce && s.errors.consumerGaveUp() && isOfKind(s.errors.Exchange, t.view.Trial) {
		return true
	}
	hasSucceededLater := map[label.Label]bool{}
	for _, x := range slices.Backward(t.exchanges) {
		switch {
		case x.Role() != t.owingRole || x.SentAt() < t.orderRequestedAt:
		case x.Succeeded():
			hasSucceededLater[x.SentLabel()] = true
		case isOfKind(x, t.view.Trial) && (!hasSucceededLater[x.SentLabel()] || x.SentAt() > t.secondHalfOfWait() || t.inCrashLoop(t.owingRole)):
			return true
		}
	}
	return false
}

func (s setupChecks) ranOutOfIDs() bool {
	return s.endedWithError((*history.Exchange).IsIDOutOfRange)
}

func (s setupChecks) lostStatementInPool() bool {
	return s.endedWithError((*history.Exchange).IsStatementLostInPool)
}

// isPooledAndIgnoresOutbox reports whether the publisher is behind the pooler, and did not look into the outbox in the
// second half of the wait.
func (s setupChecks) isPooledAndIgnoresOutbox() bool {
	p, t := s.publisher, s.trace
	return t.view.Trial.IsPooled(p.role) && !t.exchanges.Any(func(x *history.Exchange) bool {
		return x.Role() == p.role && x.SentAt() > t.secondHalfOfWait() && p.usesOutboxTable(x)
	})
}

func (s setupChecks) listensBehindPooler() bool {
	t := s.trace
	return t.firstFault(s.publisher.role) == nil && s.isPooledAndIgnoresOutbox() && t.exchanges.Any(func(x *history.Exchange) bool {
		return x.ArrivedFrom(s.publisher.role) && x.SentKind() == label.KindListen && x.Succeeded()
	})
}

func (s setupChecks) takesSessionLock(x *history.Exchange) bool {
	return x.ArrivedFrom(s.publisher.role) && x.SentLabel().TakesAdvisoryLock()
}

// waitsForSessionLock reports whether the publisher was still waiting or asking for its lock when the wait ended.
func (s setupChecks) waitsForSessionLock() bool {
	return s.isPooledAndIgnoresOutbox() && s.trace.firstFault(s.publisher.role, faults.Silence) == nil && s.trace.exchanges.Any(func(x *history.Exchange) bool {
		return s.takesSessionLock(x) && (x.Answer == nil || x.SentAt() > s.trace.secondHalfOfWait())
	})
}

// sharesSessionLock reports whether two pooled relays both published after they had asked for a session's lock, although
// no fault fired.
func (s setupChecks) sharesSessionLock() bool {
	hasAsked, hasPublished := map[string]bool{}, map[string]bool{}
	for _, x := range s.trace.exchanges {
		if hasAsked[x.Instance()] = hasAsked[x.Instance()] || s.takesSessionLock(x); hasAsked[x.Instance()] && isPublish(x) {
			hasPublished[x.Instance()] = true
		}
	}
	return s.trace.view.Trial.IsPooled(s.publisher.role) && len(s.trace.faults) == 0 && len(hasPublished) > 1
}

// failsOnlyBeyondIDLimit reports whether the order came after the ids had passed a limit, while the orders before
// that limit were published and applied. No fault and no late commit may explain the difference.
func (s setupChecks) failsOnlyBeyondIDLimit() bool {
	t, limit := s.trace, int64(math.MaxInt32)
	first := t.view.Trial.Sequences
	if first > limit {
		limit = 1 << 53
	}
	place := slices.IndexFunc(t.view.Calls, func(e *history.Event) bool { return e.Call.Order == t.order })
	if first == 0 || first > limit || int64(place) <= limit-first || len(t.faults) > 0 || t.otherOrderCommittedEarlier() != "" {
		return false
	}
	return !slices.ContainsFunc(t.view.Calls[:limit-first+1], func(e *history.Event) bool {
		return e.Call.Op == history.OpPlace && !t.ledgers.isPublishedAndApplied(e.Call.Order)
	})
}

// isPublishedAndApplied reports whether the order has an event, and every consumer has applied each of its events.
func (l ledgers) isPublishedAndApplied(order string) bool {
	ids, _ := l.eventIDs(order)
	for id := range ids {
		if slices.ContainsFunc(l.trial.Consumers, func(consumer string) bool { return history.CountEffects(l.effects, id, consumer) == 0 }) {
			return false
		}
	}
	return len(ids) > 0
}
