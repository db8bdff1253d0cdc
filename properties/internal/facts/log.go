package facts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Log holds every message that the harness saw in the broker's log at any time during the trial.
type Log struct {
	Entries []LogEntry
	// EntriesByOrder is a map from each order that the harness placed to that order's entries in the broker's log.
	EntriesByOrder map[string][]LogEntry
	// UnknownOrders lists the orders that appear in the broker's log although the harness never placed them.
	UnknownOrders []string
	// InferredNameByOrder is a map from an order that never committed to the name by which its event refers to
	// that order.
	InferredNameByOrder map[string]string
	// UnroutableCountByOrder is the number of each order's events for which the broker had no queue.
	UnroutableCountByOrder map[string]int
	// IgnoredMessageCount is the number of messages that the manifest's event.when excludes.
	IgnoredMessageCount int
	// HasLostMessages means that messages have disappeared from the broker's log. VanishedMessages lists the
	// disappeared messages that the harness had read earlier.
	HasLostMessages  bool
	VanishedMessages []history.Message

	view               *history.View
	traffic            *Traffic
	orders             *Orders
	unreadableMessages []history.Message // the messages in which the manifest's rule found no order
	whyOverlooked      map[string]string // by order: a message names it in a part that the rules did not read
	entriesByID        map[string][]LogEntry
	idCountByOrder     map[string]int // the number of different event ids
	isPresent          map[history.Carried]bool
	isIDInFinalLog     map[string]bool
}

// LogEntry is an event of the broker's log.
type LogEntry struct {
	history.Message
	// OrderToken is the harness's name for the message's order, such as o1.
	OrderToken   string
	FirstReading *history.Event
}

// Event returns the entry's event, with the order named by its token.
func (e LogEntry) Event() history.Carried {
	return history.Carried{Order: e.OrderToken, EventID: e.EventID}
}

// newLog merges all readings of the broker's log. As a side effect, it replaces the order names in
// [history.Exchange.CarriedEvents] by the orders' tokens.
func newLog(view *history.View, traffic *Traffic, orders *Orders) *Log {
	l := &Log{view: view, traffic: traffic, orders: orders, EntriesByOrder: map[string][]LogEntry{}, InferredNameByOrder: map[string]string{}, UnroutableCountByOrder: map[string]int{}}
	l.mergeReadings()
	for _, entry := range l.Entries {
		switch {
		case entry.Order == "":
			l.unreadableMessages = append(l.unreadableMessages, entry.Message)
		case view.Call(entry.OrderToken) == nil:
			l.UnknownOrders = append(l.UnknownOrders, entry.OrderToken)
		default:
			l.EntriesByOrder[entry.OrderToken] = append(l.EntriesByOrder[entry.OrderToken], entry)
		}
	}
	slices.Sort(l.UnknownOrders)
	l.UnknownOrders = slices.Compact(l.UnknownOrders)
	for _, m := range view.LatestReading(history.LedgerLog).Unroutable { // every reading repeats all unroutable messages
		if m.Order == "" {
			l.unreadableMessages = append(l.unreadableMessages, m)
		} else {
			l.UnroutableCountByOrder[orders.TokenForName(m.Order)]++
		}
	}
	l.whyOverlooked = map[string]string{}
	for _, reading := range view.Readings(history.LedgerOverlooked) {
		for _, m := range reading.Ledger.Overlooked {
			l.whyOverlooked[orders.TokenForName(m.Order)] = m.Unread
		}
	}
	traffic.indexCarriers(orders.TokenForName)
	l.replaceOrderNames(l.inferOrders())
	l.indexEntries()
	return l
}

// mergeReadings adds each message when a reading first has it, and records the messages that a later reading lacks.
func (l *Log) mergeReadings() {
	lastReadingByMessage := map[history.Message]*history.Event{}
	for _, reading := range l.readingsThatCount() {
		l.HasLostMessages = l.HasLostMessages || reading.Ledger.Missing > 0
		l.IgnoredMessageCount = max(l.IgnoredMessageCount, reading.Ledger.Other)
		for _, m := range reading.Ledger.Log {
			if lastReadingByMessage[m] == nil {
				l.Entries = append(l.Entries, LogEntry{m, l.orders.TokenForName(m.Order), reading})
			}
			lastReadingByMessage[m] = reading
		}
		if reading.Ledger.Partial || l.view.Trial.HasHandlers() { // a target may delete its old effects
			continue
		}
		for _, entry := range l.Entries {
			if lastReadingByMessage[entry.Message] != reading {
				l.HasLostMessages, l.VanishedMessages = true, append(l.VanishedMessages, entry.Message)
			}
		}
	}
	l.VanishedMessages = Unique(l.VanishedMessages)
}

func (l *Log) indexEntries() {
	l.entriesByID, l.idCountByOrder, l.isPresent, l.isIDInFinalLog = map[string][]LogEntry{}, map[string]int{}, map[history.Carried]bool{}, map[string]bool{}
	for _, e := range l.Entries {
		if e.OrderToken != "" && e.EventID != "" && !l.isPresent[e.Event()] {
			l.idCountByOrder[e.OrderToken]++
		}
		l.entriesByID[e.EventID], l.isPresent[e.Event()] = append(l.entriesByID[e.EventID], e), true
	}
	if final := l.view.FinalReading(history.LedgerLog); final != nil {
		for _, m := range final.Log {
			l.isIDInFinalLog[m.EventID] = true
		}
	}
}

// HasEvent reports whether the harness ever saw the event in the broker's log, as the event of an order that it placed.
func (l *Log) HasEvent(event history.Carried) bool {
	return l.isPresent[event] && len(l.EntriesByOrder[event.Order]) > 0
}

// HasAtEnd reports whether the final reading of the log has an event with the id.
func (l *Log) HasAtEnd(eventID string) bool { return l.isIDInFinalLog[eventID] }

// hasEventsOf reports whether the log has all events of the order that the publish carries.
func (l *Log) hasEventsOf(publish *history.Exchange, order string) bool {
	return !slices.ContainsFunc(publish.CarriedEvents, func(c history.Carried) bool { return c.Order == order && !l.HasEvent(c) })
}

// EntriesWithID returns the entries that have the event id.
func (l *Log) EntriesWithID(id string) []LogEntry { return l.entriesByID[id] }

// CountEventIDs returns how many different event ids the order has.
func (l *Log) CountEventIDs(order string) int { return l.idCountByOrder[order] }

// LoggedEvent is what the log says about one event id.
type LoggedEvent struct {
	// LogEntry is the first entry that has the id.
	LogEntry
	// Orders are all orders that have an event with the id. There should be only one.
	Orders []string
}

// Events lists the event ids of the log, in the order of the entries.
func (l *Log) Events() (events []LoggedEvent) {
	isListed := map[string]bool{"": true}
	for _, entry := range l.Entries {
		if isListed[entry.EventID] {
			continue
		}
		var orders []string
		for _, same := range l.entriesByID[entry.EventID] {
			orders = append(orders, same.OrderToken)
		}
		events, isListed[entry.EventID] = append(events, LoggedEvent{entry, Unique(orders)}), true
	}
	return events
}

// WhyUnreadable says that the log has messages in which the manifest's rule finds no order.
func (l *Log) WhyUnreadable() string {
	if len(l.unreadableMessages) == 0 {
		return ""
	}
	return l.view.Noun.LogHolds() + " messages whose order could not be read: " + strings.ReplaceAll(l.unreadableMessages[0].Unread, "\n", "; ") +
		"; if they are no events, leave them out with event.when"
}

// WhyIncomplete returns a reason if messages have disappeared from the broker's log. Such a trial cannot pass,
// because a message that the harness never read could have held any event.
func (l *Log) WhyIncomplete() string {
	switch request := l.traffic.FirstDeleteRequest(); {
	case !l.HasLostMessages:
		return ""
	case request != "":
		return "messages have disappeared from " + l.view.Noun.The() + "'s log, and the target's request " + request + " may have deleted them"
	}
	return fmt.Sprintf("messages have disappeared from the %s's log: the %s lost them", l.view.Noun, l.view.Noun)
}

// WhyAllAreIgnored says why none of the log's messages counts as an event.
func (l *Log) WhyAllAreIgnored() string {
	if l.view.Trial.Route != "" {
		return fmt.Sprintf("the %s's log has only other messages than those that the route owes", l.view.Noun)
	}
	return fmt.Sprintf("event.when in the manifest excludes all %d messages of the %s's log", l.IgnoredMessageCount, l.view.Noun)
}

// WhyEventMayBeHidden says why the order's event may be in the log although the harness did not find it.
func (l *Log) WhyEventMayBeHidden(order string) string {
	switch baseline := l.view.Trial.Baseline; {
	case l.view.Call(order) == nil:
		return "the trial never placed that order"
	case len(l.unreadableMessages) > 0:
		return l.WhyUnreadable()
	case l.whyOverlooked[order] != "":
		return l.WhyOverlooked(order)
	case len(l.EntriesByOrder) == 0 && l.IgnoredMessageCount > 0 && (baseline == nil || baseline.Events[order] == 0):
		return l.WhyAllAreIgnored()
	case l.view.FinalReading(history.LedgerLog).Open:
		return fmt.Sprintf("a transaction was still open at the %s, and it hides all later messages", l.view.Noun)
	case len(l.UnknownOrders) > 0:
		return l.view.Noun.LogHolds() + " events that name neither an order of the trial nor the id of a committed row"
	}
	return ""
}

// inferOrders finds the order of each event that names an unknown order, where only one order is possible. It
// returns the orders by those names.
//
// An event may name its order by the id of the order's row. If the order never committed, the harness cannot read
// that id. The harness can still identify the order under two conditions. First, the fault-free run had no event
// with an unknown order. Second, exactly one order has neither a row nor an event.
func (l *Log) inferOrders() map[string]string {
	candidates := filter(l.orders.All, func(order string) bool {
		return !l.orders.IsCommitted(order) && l.view.Call(order) != nil && !l.view.ChangesOrder(order) && len(l.EntriesByOrder[order]) == 0
	})
	faultFree := len(l.view.Trial.Faults) == 0
	if faultFree && len(l.UnknownOrders) > len(candidates) || !faultFree && l.view.Trial.Baseline == nil {
		return nil
	}
	orderByName := map[string]string{}
	l.UnknownOrders = slices.DeleteFunc(l.UnknownOrders, func(name string) bool {
		order := cmp.Or(l.orderBeingPlaced(name, candidates), l.orderPlacedBeforeEffect(name, candidates))
		if order == "" && len(candidates) == 1 && !faultFree {
			order = candidates[0]
		}
		if order == "" || l.orders.IsPlanned(name) {
			return false
		}
		orderByName[name], l.InferredNameByOrder[order] = order, name
		return true
	})
	return orderByName
}

// orderBeingPlaced returns the candidate that the app was placing when it published an event with
// the unknown name. It returns "" unless there is exactly one.
func (l *Log) orderBeingPlaced(name string, candidates []string) string {
	publishes := filter(l.traffic.PublishesOf(name), func(x *history.Exchange) bool { return x.Role() == faults.App })
	if len(publishes) == 0 {
		return ""
	}
	matches := filter(candidates, func(order string) bool {
		return slices.ContainsFunc(publishes, l.orders.CommitWindow(order).HasRequest)
	})
	if len(matches) != 1 {
		return ""
	}
	return matches[0]
}

// replaceOrderNames replaces unknown names by the tokens of their orders, in the log and in all messages.
func (l *Log) replaceOrderNames(orderByName map[string]string) {
	if len(orderByName) == 0 {
		return
	}
	for i := range l.Entries {
		entry := &l.Entries[i]
		if order := orderByName[entry.OrderToken]; order != "" {
			entry.OrderToken = order
			l.EntriesByOrder[order] = append(l.EntriesByOrder[order], *entry)
		}
	}
	l.traffic.indexCarriers(func(name string) string { return cmp.Or(orderByName[name], name) })
}

// WhyOverlooked returns a reason with a fix if a message names the order in a part that the rules did not read, and otherwise "".
func (l *Log) WhyOverlooked(order string) string {
	if l.whyOverlooked[order] == "" {
		return ""
	}
	return "a message names it, and " + l.whyOverlooked[order]
}

// HandlerWithEffectOfOrderAlone returns a handler whose effect was read before any transaction could have written it,
// other than the one that committed the order. It returns "" if there is none.
func (l *Log) HandlerWithEffectOfOrderAlone() string {
	commits, writes := l.view.Commits(), l.view.FindEffectWrites()
	for _, e := range l.Entries {
		ofOrder := slices.IndexFunc(commits, func(tx history.Transaction) bool { return tx.Names(e.Order) })
		if e.Handler == "" || ofOrder < 0 {
			continue
		}
		if !slices.ContainsFunc(commits[ofOrder+1:], func(tx history.Transaction) bool {
			request := tx.CommittedBy.Request
			return (request == nil || request.Seq < e.FirstReading.Seq) && (tx.Names(e.Order) || writes.AreIn(tx))
		}) {
			return e.Handler
		}
	}
	return ""
}
