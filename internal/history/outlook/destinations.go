package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// furtherLog tracks what a destination after the first has got. An order's event counts as missing while any destination lacks it.
type furtherLog struct {
	history.Destination
	eventsByOrder map[string]map[typedEvent]bool
	hasID         map[string]bool
	// unmatched is like that of [ledgers].
	unmatched map[history.Message]bool
}

func newFurtherLogs(t *history.Trial) (logs []*furtherLog) {
	for _, d := range history.FurtherDestinations(t) {
		logs = append(logs, &furtherLog{Destination: d, eventsByOrder: map[string]map[typedEvent]bool{}, hasID: map[string]bool{}, unmatched: map[history.Message]bool{}})
	}
	return logs
}

// observeFurtherLogs takes every reading, because one of the committed rows may show which order a message names.
func (l *ledgers) observeFurtherLogs(at time.Duration, reading *history.Ledger) {
	for _, d := range l.further {
		if reading.Name == history.LedgerOf(history.LedgerLog, d.Server) {
			for _, m := range reading.Log {
				d.unmatched[m], d.hasID[m.EventID] = true, true
			}
		}
		for m := range d.unmatched {
			if order := l.orderNamedBy(m.Order); order != "" {
				delete(d.unmatched, m)
				l.addFurtherEvent(at, d, order, typedEvent{m.EventID, m.Type})
			}
		}
	}
}

func (l *ledgers) addFurtherEvent(at time.Duration, d *furtherLog, order string, event typedEvent) {
	// One destination may get a whole backlog before the next one gets anything.
	isProgress := !d.eventsByOrder[order][event] && d.lacks(order, l.operationByToken[order]) && l.repeats.at(d.Server).originalByID[event.id] == ""
	if isProgress && l.events.missing[Item{Order: order}] {
		l.events.changedAt = at
	}
	if addToSet(d.eventsByOrder, order, event); l.committed[order] {
		l.updateEvent(at, order)
	}
}

func (d *furtherLog) lacks(order string, operation *history.Operation) bool {
	var types []string
	for event := range d.eventsByOrder[order] {
		types = append(types, event.eventType)
	}
	return len(d.Due(operation).MissingEvents(types)) > 0
}

// firstThatLacks returns the first destination that lacks an event of the order, or "".
func (l *ledgers) firstThatLacks(order string) faults.Server {
	if l.lacksEventAtBroker(order) {
		return faults.Broker
	}
	for _, d := range l.further {
		if d.lacks(order, l.operationByToken[order]) {
			return d.Server
		}
	}
	return ""
}

func (l *ledgers) lacksEvent(order string) bool { return l.firstThatLacks(order) != "" }

func (l *ledgers) isInLogOf(s faults.Server, eventID string) bool {
	for _, d := range l.further {
		if d.Server == s {
			return d.hasID[eventID]
		}
	}
	return len(l.ordersByEventID[eventID]) > 0
}
