package facts

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Log is the union of all readings of the broker's log.
type Log struct {
	Entries []LogEntry
	// ByOrder has the entries of the orders that the app was asked for.
	ByOrder map[string][]LogEntry
	// UnknownOrders are the names in the log that belong to no order that the app was asked for.
	UnknownOrders []string
	// Inferred maps an order that never committed to the name that its event uses for it.
	Inferred map[string]string
	// Unroutable counts, by order, the events that the broker had no queue for.
	Unroutable map[string]int
	// Ignored counts the messages that are not events according to the manifest's event.when.
	Ignored int
	// LostMessages means that the log no longer holds everything that it once held. Vanished are
	// the lost messages that an earlier reading had seen.
	LostMessages bool
	Vanished     []history.Message

	view       *history.View
	traffic    *Traffic
	orders     *Orders
	unreadable []history.Message // the messages in which the manifest's rule found no order
}

// LogEntry is an event of the broker's log.
type LogEntry struct {
	history.Message
	// Token is the trial's token for the order that the message names.
	Token     string
	FirstRead *history.Event
}

// Event returns the entry's event, with the order named by its token.
func (e LogEntry) Event() history.Carried { return history.Carried{Order: e.Token, EventID: e.EventID} }

// newLog also changes the names of orders in [Exchange.Carries] to tokens.
func newLog(view *history.View, traffic *Traffic, orders *Orders) *Log {
	l := &Log{view: view, traffic: traffic, orders: orders, ByOrder: map[string][]LogEntry{}, Inferred: map[string]string{}, Unroutable: map[string]int{}}
	for _, reading := range view.Readings(history.LedgerLog) {
		l.addReading(reading)
	}
	for _, entry := range l.Entries {
		switch {
		case entry.Order == "":
			l.unreadable = append(l.unreadable, entry.Message)
		case view.Call(entry.Token) == nil:
			l.UnknownOrders = AppendNew(l.UnknownOrders, entry.Token)
		default:
			l.ByOrder[entry.Token] = append(l.ByOrder[entry.Token], entry)
		}
	}
	slices.Sort(l.UnknownOrders)
	for _, m := range view.Latest(history.LedgerLog).Unroutable { // every reading has all of them
		if m.Order == "" {
			l.unreadable = append(l.unreadable, m)
		} else {
			l.Unroutable[orders.Token(m.Order)]++
		}
	}
	for _, x := range traffic.Exchanges {
		for i := range x.Carries {
			x.Carries[i].Order = orders.Token(x.Carries[i].Order)
		}
	}
	l.inferOrders()
	return l
}

// addReading adds the new messages of a reading, and notes the messages that the reading no longer has.
func (l *Log) addReading(reading *history.Event) {
	l.LostMessages = l.LostMessages || reading.Ledger.Missing > 0
	l.Ignored = max(l.Ignored, reading.Ledger.Other)
	current, known := map[history.Message]bool{}, map[history.Message]bool{}
	for _, m := range reading.Ledger.Log {
		current[m] = true
	}
	for _, entry := range l.Entries {
		known[entry.Message] = true
		if !current[entry.Message] {
			l.LostMessages, l.Vanished = true, AppendNew(l.Vanished, entry.Message)
		}
	}
	for _, m := range reading.Ledger.Log {
		if !known[m] {
			l.Entries = append(l.Entries, LogEntry{m, l.orders.Token(m.Order), reading})
		}
	}
}

// Has reports whether any reading of the log had the event.
func (l *Log) Has(event history.Carried) bool {
	return slices.ContainsFunc(l.ByOrder[event.Order], func(e LogEntry) bool { return e.EventID == event.EventID })
}

// hasEventsOf reports whether the log has all events of the order that the publish carries.
func (l *Log) hasEventsOf(publish *Exchange, order string) bool {
	return !slices.ContainsFunc(publish.Carries, func(c history.Carried) bool { return c.Order == order && !l.Has(c) })
}

// WithID returns the entries that have the event id.
func (l *Log) WithID(id string) []LogEntry {
	return filter(l.Entries, func(e LogEntry) bool { return e.EventID == id })
}

// CountIDs counts the different event ids of each order.
func (l *Log) CountIDs() map[string]int {
	counts, seen := map[string]int{}, map[history.Carried]bool{}
	for _, e := range l.Entries {
		if e.Token != "" && e.EventID != "" && !seen[e.Event()] {
			seen[e.Event()] = true
			counts[e.Token]++
		}
	}
	return counts
}

// LoggedEvent is what the log says about one event id.
type LoggedEvent struct {
	// LogEntry is the first entry that has the id.
	LogEntry
	// Orders are all orders that have an event with the id. There should be only one.
	Orders []string
}

// Events lists the event ids of the log, in the order of the entries.
func (l *Log) Events() (events []LoggedEvent) {
	for _, entry := range filter(l.Entries, func(e LogEntry) bool { return e.EventID != "" }) {
		i := slices.IndexFunc(events, func(known LoggedEvent) bool { return known.EventID == entry.EventID })
		if i < 0 {
			i, events = len(events), append(events, LoggedEvent{LogEntry: entry})
		}
		events[i].Orders = AppendNew(events[i].Orders, entry.Token)
	}
	return events
}

// WhyUnreadable says that the log has messages in which the manifest's rule finds no order.
func (l *Log) WhyUnreadable() string {
	if len(l.unreadable) == 0 {
		return ""
	}
	return "the broker's log holds messages whose order could not be read: " + l.unreadable[0].Unread
}

// WhyIncomplete says that the log has lost messages. A message that no reading saw may have been
// any event, so no trial with such a log can pass.
func (l *Log) WhyIncomplete() string {
	switch request := l.traffic.Deletion(); {
	case !l.LostMessages:
		return ""
	case request != "":
		return "messages have disappeared from the broker's log, and the target's request " + request + " may have deleted them"
	}
	return "messages have disappeared from the broker's log: the broker lost them"
}

// WhyMayBeHidden says why the order's event may be in the log although the harness did not find it.
func (l *Log) WhyMayBeHidden(order string) string {
	switch baseline := l.view.Trial.Baseline; {
	case l.view.Call(order) == nil:
		return "the trial never placed that order"
	case len(l.unreadable) > 0:
		return l.WhyUnreadable()
	case len(l.ByOrder) == 0 && l.Ignored > 0 && (baseline == nil || baseline.Events[order] == 0):
		return fmt.Sprintf("event.when in the manifest excludes all %d messages of the broker's log", l.Ignored)
	case l.view.Final(history.LedgerLog).Open:
		return "a transaction was still open at the broker, and it hides all later messages"
	case len(l.UnknownOrders) > 0:
		return "the broker's log holds events that name neither an order of the trial nor the id of a committed row"
	}
	return ""
}

// inferOrders assigns events with an unknown order to the orders that they must belong to.
//
// An event may name its order by the id of the row. If the order never committed, nobody can read
// that id. Two things still identify the order: the fault-free run had no such event, and one order
// is left with neither a row nor an event.
func (l *Log) inferOrders() {
	candidates := filter(l.orders.All, func(order string) bool {
		return !l.orders.IsCommitted(order) && l.view.Call(order) != nil && len(l.ByOrder[order]) == 0
	})
	faultFree := len(l.view.Trial.Faults) == 0
	if faultFree && len(l.UnknownOrders) > len(candidates) || !faultFree && l.view.Trial.Baseline == nil {
		return
	}
	l.UnknownOrders = slices.DeleteFunc(l.UnknownOrders, func(name string) bool {
		order := l.orderBeingPlaced(name, candidates)
		if order == "" && len(candidates) == 1 && !faultFree {
			order = candidates[0]
		}
		if order == "" || slices.Contains(l.orders.All, name) {
			return false
		}
		l.assign(name, order)
		return true
	})
}

// orderBeingPlaced returns the candidate that the app was placing when it published an event with
// the unknown name. It returns "" unless there is exactly one.
func (l *Log) orderBeingPlaced(name string, candidates []string) string {
	publishes := filter(l.traffic.PublishesOf(name), func(x *Exchange) bool { return x.Role() == faults.App })
	matches := filter(candidates, func(order string) bool { return slices.ContainsFunc(publishes, l.orders.Window(order).HasRequest) })
	if len(matches) != 1 {
		return ""
	}
	return matches[0]
}

// assign replaces an unknown name by the order's token, in the log and in all messages.
func (l *Log) assign(name, order string) {
	l.Inferred[order] = name
	for i := range l.Entries {
		if entry := &l.Entries[i]; entry.Token == name {
			entry.Token = order
			l.ByOrder[order] = append(l.ByOrder[order], *entry)
		}
	}
	for _, x := range l.traffic.Exchanges {
		for i := range x.Carries {
			if x.Carries[i].Order == name {
				x.Carries[i].Order = order
			}
		}
	}
}
