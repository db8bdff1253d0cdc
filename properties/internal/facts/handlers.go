package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// readingsThatCount returns the readings of the log. A failover to a lagging standby takes the effects of handlers away
// together with their orders and marks, so only the final reading counts after it.
func (l *Log) readingsThatCount() []*history.Event {
	readings := l.view.Readings(history.LedgerLog)
	if l.view.Trial.HasHandlers() && len(l.view.Readings(history.LedgerUndone)) > 0 {
		return readings[max(0, len(readings)-1):]
	}
	return readings
}

// HasEffectOf reports whether the log has an effect of the handler for an order of the trial.
func (l *Log) HasEffectOf(handler string) bool {
	return slices.ContainsFunc(l.Entries, func(e LogEntry) bool { return e.Handler == handler && l.view.Call(e.OrderToken) != nil })
}

// WhyEffectsAreUnreadable says that the log has an effect that belongs to no known handler or order.
func (l *Log) WhyEffectsAreUnreadable() string {
	switch {
	case len(l.unreadableMessages) > 0:
		return l.unreadableMessages[0].Unread
	case len(l.UnknownOrders) > 0:
		return "the applied query returns effects that name neither an order of the trial nor the id of a committed row"
	}
	return ""
}

// orderPlacedBeforeEffect returns the only candidate that had been placed when an effect with the unknown name appeared.
// It returns "" unless all other orders so far have effects, which shows that the manifest's query names orders correctly.
func (l *Log) orderPlacedBeforeEffect(name string, candidates []string) (order string) {
	i := slices.IndexFunc(l.Entries, func(e LogEntry) bool { return e.Handler != "" && e.OrderToken == name })
	if i < 0 || len(l.EntriesByOrder) == 0 {
		return ""
	}
	for _, call := range l.view.Calls {
		switch placed := call.Call.Order; {
		case call.Seq > l.Entries[i].FirstReading.Seq:
		case slices.Contains(candidates, placed) && order == "":
			order = placed
		case len(l.EntriesByOrder[placed]) == 0:
			return ""
		}
	}
	return order
}
