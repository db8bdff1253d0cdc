package properties

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// index is a history arranged for the rules. It is built once and only read.
type index struct {
	h     []Event
	trial *Trial
	// relayInApp: the app's process also publishes, so that a commit on its
	// link need not be an order's.
	relayInApp bool
	// orderWrites: an order's commit has a statement on the table of the orders.
	orderWrites bool

	calls   map[string]*Event // by order
	answers map[string]*Event // by order

	// committed is the union of all readings: the first sighting of each order.
	committed map[string]sighting
	// deletes: an order of an earlier committed reading is not in a later one.
	deletes bool
	rowIDs  map[string]string // a row's own id to its order

	// log is the union of all readings of the log; byOrder its part whose
	// order the trial placed.
	log     []logged
	byOrder map[string][]logged
	unread  []Message // messages without an order
	others  int       // messages that are no events
	// dropped are the events that the broker had no queue for, unroutable counts them
	// by their orders.
	dropped    []Message
	unroutable map[string]int
	// strangers are orders with an event that the trial never asked for.
	strangers []string
	// adopted are what the events of uncommitted orders call them, by order.
	adopted map[string]string
	final   map[string]*Event // the final reading of each ledger that has one, by its name
	broker  *Event            // the last reading
	// logLost: the log once held positions that it no longer holds; gone are
	// those of them that a reading had caught.
	logLost bool
	gone    []Message

	drain     *Event
	stalls    []Stall // of the whole trial
	faults    []*fault
	processes []*Event
	bypassed  []string
	backends  int      // readings of the backends
	slots     []*Event // readings of the replication slots
	commits   *Event   // the reading of the server's log; nil where it was not read
	// By that log: the orders of which the app added a row, and those whose own row somebody else changed.
	addedByApp, changedByOthers map[string]bool

	conns     map[int]*conn
	byKey     map[history.Key]*exchange
	batches   batches
	exchanges []*exchange       // in the order of their first events
	opaque    map[string]string // links that could not be read, and why
}

// sighting is the first reading that shows a committed order.
type sighting struct {
	event *Event
	id    string
}

// logged is a message of the log, with the order it belongs to.
type logged struct {
	Message
	order string
	event *Event // the first reading that holds it
}

func newIndex(h []Event) *index {
	ix := &index{
		h: h, trial: h[0].Trial,
		calls: map[string]*Event{}, answers: map[string]*Event{},
		committed: map[string]sighting{}, rowIDs: map[string]string{},
		byOrder: map[string][]logged{},
		conns:   map[int]*conn{}, byKey: map[history.Key]*exchange{},
		opaque: map[string]string{}, final: map[string]*Event{},
		batches: batches{open: map[string][]*exchange{}, byKey: map[string]*exchange{}},
	}
	ix.relayInApp = !slices.Contains(ix.trial.Roles, "relay")
	for _, one := range history.Exchanges(h) {
		x := &exchange{Exchange: one}
		ix.exchanges, ix.byKey[history.KeyOf(x.First.Wire)] = append(ix.exchanges, x), x
	}
	for i := range h {
		e := &h[i]
		switch e.Kind {
		case KindCall:
			ix.calls[e.Call.Order] = e
		case KindAnswer:
			ix.answers[e.Answer.Order] = e
		case KindWire:
			ix.addWire(e)
		case KindProcess:
			ix.processes = append(ix.processes, e)
		case KindFault:
			ix.addFault(e)
		case KindDrain:
			ix.drain = e
		case KindStall:
			ix.stalls = append(ix.stalls, *e.Stall)
		case KindLedger:
			ix.addLedger(e)
		}
	}
	ix.abort()
	ix.readCommits()
	ix.resolve()
	ix.adopt()
	ix.orderWrites = ix.learnOrderWrites()
	return ix
}

func (ix *index) addLedger(e *Event) {
	l := e.Ledger
	if l.Final {
		ix.final[l.Name] = e
	}
	switch l.Name {
	case LedgerCommitted:
		seen := map[string]bool{}
		for _, row := range l.Committed {
			seen[row.Order] = true
			if known, ok := ix.rowIDs[row.ID]; ok && known != row.Order {
				ix.rowIDs[row.ID] = "" // two rows share it: it names none
			} else {
				ix.rowIDs[row.ID] = row.Order
			}
			if _, known := ix.committed[row.Order]; !known {
				ix.committed[row.Order] = sighting{e, row.ID}
			}
		}
		for order := range ix.committed {
			ix.deletes = ix.deletes || !seen[order]
		}
	case LedgerLog:
		ix.addLog(e)
	case LedgerBroker:
		ix.broker = e
	case LedgerSlots:
		ix.slots = append(ix.slots, e)
	case LedgerCommits:
		if l.Unread == "" {
			ix.commits = e
		}
	case LedgerBackends:
		ix.backends++
		ix.bypassed = append(ix.bypassed, l.Bypassed...)
	}
}

// addLog joins one reading of the log to the union. A message that an earlier
// reading held at a position and this one does not was lost by the log.
func (ix *index) addLog(e *Event) {
	ix.logLost = ix.logLost || e.Ledger.Missing > 0
	ix.others = max(ix.others, e.Ledger.Other)
	ix.dropped = e.Ledger.Unroutable // each reading has all of them
	type place struct {
		position uint64
		part     int
	}
	now := make(map[place]Message, len(e.Ledger.Log))
	for _, m := range e.Ledger.Log {
		now[place{m.Position, m.Part}] = m
	}
	have := make(map[Message]bool, len(ix.log))
	for _, l := range ix.log {
		have[l.Message] = true
		if now[place{l.Position, l.Part}] != l.Message {
			ix.logLost, ix.gone = true, once(ix.gone, l.Message)
		}
	}
	for _, m := range e.Ledger.Log {
		if !have[m] {
			ix.log = append(ix.log, logged{Message: m, event: e})
		}
	}
}

// resolve gives messages their orders, once all rows are known: an event names
// the harness's token or the row's own id.
func (ix *index) resolve() {
	strangers := map[string]bool{}
	for i := range ix.log {
		l := &ix.log[i]
		if l.Order == "" {
			ix.unread = append(ix.unread, l.Message)
			continue
		}
		l.order = ix.orderOf(l.Order)
		if ix.calls[l.order] == nil {
			strangers[l.order] = true
			continue
		}
		ix.byOrder[l.order] = append(ix.byOrder[l.order], *l)
	}
	ix.strangers = sortedKeys(strangers)
	ix.unroutable = map[string]int{}
	for _, m := range ix.dropped {
		if m.Order == "" {
			ix.unread = append(ix.unread, m)
			continue
		}
		ix.unroutable[ix.orderOf(m.Order)]++
	}
	for _, x := range ix.exchanges {
		for i := range x.carries {
			x.carries[i].Order = ix.orderOf(x.carries[i].Order)
		}
	}
}

// orderOf turns what a message calls its order into the trial's token.
func (ix *index) orderOf(name string) string {
	if slices.Contains(ix.trial.Orders, name) || slices.Contains(ix.trial.Aborts, name) {
		return name
	}
	if order := ix.rowIDs[name]; order != "" && name != "" {
		return order
	}
	return name
}

// placed lists all tokens of the trial, in the order of the workload.
func (ix *index) placed() (list []string) {
	for _, order := range slices.Concat(ix.trial.Orders, ix.trial.Aborts) {
		list = once(list, order)
	}
	return list
}

// once appends a value that the list does not have yet.
func once[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}

// count is the number of those in a list that are such.
func count[T any](list []T, such func(T) bool) (n int) {
	for _, v := range list {
		if such(v) {
			n++
		}
	}
	return n
}

func sortedKeys[K ~string, V any](m map[K]V) []K {
	return slices.Sorted(maps.Keys(m))
}
