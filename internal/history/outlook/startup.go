package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// startProgress tracks the work that a process does on a backlog before it is ready. Many services publish a snapshot,
// or empty their queue, before they report that they are ready, so the readiness timeout starts again with such work.
// The work is bounded by the number of orders, so a process that goes round in circles still times out.
type startProgress struct {
	lastAt time.Duration
	// publishCountByOrder includes the events that an earlier process has published, because a snapshot repeats them.
	publishCountByOrder map[string]int
}

// observeStartProgress must see an event after the ledgers have.
func (h *health) observeStartProgress(e *history.Event, l *ledgers) {
	switch w := e.Wire; {
	case w != nil && label.KindOf(w.Label) == label.KindPublish:
		if p := h.processOf(history.InstanceOf(w.Link)); p != nil && p.isStarting {
			p.progress.observePublish(e.At, w, l)
		}
	case e.Ledger != nil && l.effects.lastArrivalAt == e.At:
		// An effect does not say which replica has applied it.
		for _, p := range h.running(faults.Consumer) {
			if p.isStarting {
				p.progress.lastAt = e.At
			}
		}
	}
}

func (s *startProgress) observePublish(at time.Duration, w *history.Wire, l *ledgers) {
	for _, event := range w.Carried() {
		order := l.orderNamedBy(event.Order)
		if order == "" || s.publishCountByOrder[order] >= l.eventsPerOrder {
			continue
		}
		if s.publishCountByOrder == nil {
			s.publishCountByOrder = map[string]int{}
		}
		s.publishCountByOrder[order]++
		s.lastAt = at
	}
}

// readyDeadline returns when the readiness timeout of the process ends, unless the process makes more progress.
func (p *process) readyDeadline() time.Duration {
	return max(p.startedAt, p.progress.lastAt) + p.startTimeout
}

// LastStartProgress returns when the instance's latest process last made progress on a backlog before it was ready. It
// returns 0 if the process has made none.
func (p Pace) LastStartProgress(instance faults.Instance) time.Duration {
	if latest := p.fold.health.processOf(instance.String()); latest != nil {
		return latest.progress.lastAt
	}
	return 0
}
