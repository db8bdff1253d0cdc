package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// handlers tracks what matters only for a target without a broker. An order's event counts as published there when every
// handler has an effect for it.
type handlers struct {
	trial *history.Trial // nil if the target has a broker
	// mayLoseEffects is true after a failover to a lagging standby, which takes effects away together with their marks.
	mayLoseEffects bool
	// hasTimePassed is true if an elapse has fired in the current segment.
	hasTimePassed bool
}

func (h *handlers) exist() bool { return h.trial != nil }

func (h *handlers) observe(e *history.Event) {
	switch {
	case !h.exist():
	case e.Ledger != nil && e.Ledger.Name == history.LedgerUndone:
		h.mayLoseEffects = true
	case e.Fault != nil && faults.Kind(e.Fault.Do) == faults.Elapse:
		h.hasTimePassed = true
	case e.Kind == history.KindSegment:
		h.hasTimePassed = false
	}
}

// mayWriteEffect reports whether the message is the reply to a write into a table that the query for the effects names.
func (h *handlers) mayWriteEffect(w *history.Wire) bool {
	return h.exist() && w.Write && slices.ContainsFunc(label.Of(w.Label).WritingStatements(), func(s label.Label) bool {
		return h.trial.EffectQueryNames(s.WordsAfterVerb())
	})
}

// forgetLostEffects makes the effects that a complete reading lacks missing again.
func (l *ledgers) forgetLostEffects(at time.Duration, log []history.Message) {
	isPresent := map[history.Carried]bool{}
	for _, m := range log {
		isPresent[history.Carried{Order: l.orderNamedBy(m.Order), EventID: effectID(m)}] = true
	}
	for m := range l.seenMessages {
		if order := l.orderNamedBy(m.Order); order != "" && !isPresent[history.Carried{Order: order, EventID: effectID(m)}] {
			delete(l.seenMessages, m)
			delete(l.typesByToken[order], typedEvent{effectID(m), m.Type})
			if delete(l.idsByOrder[order], effectID(m)); l.committed[order] {
				l.updateEvent(at, order)
			}
		}
	}
}

// secondRunsEnd covers a handler that may run again after a fault. Unlike a second publish, that is a violation.
func (w waitRules) secondRunsEnd() time.Duration {
	l := &w.ledgers
	if !l.handlers.exist() {
		return 0
	}
	since := max(w.calmSince(w.now), w.health.atWorkSince(w.publisher))
	switch longest := since + w.Limits.shorten(slowTimerTime); {
	case l.handlers.hasTimePassed && l.isSomethingPending() && !w.Limits.Stated: // a timer may still free the old claims
		return longest
	case l.handlers.hasTimePassed: // a pending query easily overlooks the rows that a dead relay has claimed
		return min(w.relays.polls.endOfNextRound(since), longest) + w.Limits.deadlines(1)
	case !l.isNothingPending() && w.relays.any(func(in *relay) bool { return in.interruptedAt > 0 }):
		return since + w.Limits.deadlines(1)
	}
	return 0
}

// effectID returns the id by which an entry of the log counts. An order needs one effect of each handler, unless its
// operation says which effects are due.
func effectID(m history.Message) string {
	if m.Handler != "" && m.Type == "" {
		return m.Handler
	}
	return m.EventID
}
