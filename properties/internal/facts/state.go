package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// StateBeforeProbes returns the last comparison of the state queries before the state's keeper got an extra order. It
// returns nil if there is none.
func (f *Facts) StateBeforeProbes() (state *history.State) {
	extraOrder := f.firstProbeOfStateKeeper(func(p *history.Probe) bool { return p.Kind == history.ProbeOrder })
	for _, e := range f.History.Readings(history.LedgerState) {
		if extraOrder == nil || e.Seq < extraOrder.Seq {
			state = e.Ledger.State
		}
	}
	return state
}

func (f *Facts) firstProbeOfStateKeeper(matches func(*history.Probe) bool) *history.Event {
	for _, e := range f.History.Probes {
		if e.Probe.Role == f.Trial.StateKeeper && matches(e.Probe) {
			return e
		}
	}
	return nil
}

// WhyStateIsNotDue returns a reason why even a correct consumer may not have the expected state.
func (f *Facts) WhyStateIsNotDue() string {
	if slices.ContainsFunc(f.History.Readings(history.LedgerUndone), func(e *history.Event) bool { return len(e.Ledger.Committed)+len(e.Ledger.Commits) > 0 }) {
		return "a failover has undone commits"
	}
	if len(f.Parking.AcceptedQueues()) > 0 {
		return "an event is parked in a dead-letter queue"
	}
	for _, order := range f.Orders.All {
		missing, _ := f.ExpectedEvents.CountMissing(order)
		lacksHandler := slices.ContainsFunc(f.Trial.Handlers, func(handler string) bool {
			return !slices.ContainsFunc(f.Log.EntriesByOrder[order], func(e LogEntry) bool { return e.Handler == handler })
		})
		switch hasEvent := len(f.Log.EntriesByOrder[order]) > 0; {
		case f.History.IsProbeOrder(order):
		case f.Orders.IsCommitted(order) && (!hasEvent || missing > 0 || lacksHandler):
			return "a committed order lacks its event"
		case !f.Orders.IsCommitted(order) && hasEvent:
			return "an event has no committed order"
		}
	}
	return ""
}

// MayStateComeFromMovedTime reports whether a probe moved the time in some rows, and the state queries changed their
// results without a new order or event. A query may read such a time, or the consumer may have dropped old rows.
func (f *Facts) MayStateComeFromMovedTime() bool {
	var previous *history.State
	hasJustMoved := false
	for _, e := range f.History.Events {
		switch {
		case e.Probe != nil && e.Probe.Kind == history.ProbeOrder && e.Probe.Role == f.Trial.StateKeeper:
			return false
		case e.Probe != nil:
			hasJustMoved = hasJustMoved || e.Probe.HasTimePassed()
		case e.Call != nil:
			hasJustMoved = false
		case e.Ledger != nil && e.Ledger.State != nil:
			if hasJustMoved && previous != nil && e.Ledger.State.Differs() && !e.Ledger.Final {
				return true
			}
			previous = e.Ledger.State
		}
	}
	return false
}

// DescribeLossBeforeState describes the messages that the broker lost in a restart before the state's keeper had them.
// It returns "" if there are none, or if the state is right.
func (f *Facts) DescribeLossBeforeState() string {
	if !f.StateBeforeProbes().Differs() || len(f.History.Readings(history.LedgerRestart)) == 0 {
		return ""
	}
	for _, event := range f.Log.Events() {
		for _, consumer := range append([]string{""}, f.Trial.Consumers...) {
			if what := f.Restarts.DescribeLossFromQueue(event.EventID, consumer); what != "" && !f.History.IsProbeOrder(event.OrderToken) {
				return what
			}
		}
	}
	return ""
}
