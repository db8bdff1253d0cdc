package footprint

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file finds the events and the orders that a consumer's rows name.

// event is an [Event] with what has happened to it so far.
type event struct {
	Event
	// turn is the number of its last delivery, from 1, and firstTurn that of its first.
	turn, firstTurn, earlierFaults, earlierBatchEnds, deliveryCount int
	firstDeliveryAt                                                 time.Duration
}

// write is a change by the consumer, with the events that it may serve.
type write struct {
	outboxrow.Change
	// call is set if the write stands for a call.
	call *Call
	// before is the row's earlier version, or nil if the log has none.
	before outboxrow.Row
	// byID are the events whose id the change has put into the row. byOrder are those of the orders that the row names.
	byID, byOrder []*event
}

// newColumns returns the columns to which the change has given another value.
func (w write) newColumns() outboxrow.Row {
	return lists.Keep(w.Row, func(c outboxrow.Column) bool { return !slices.Contains(w.before, c) })
}

// transaction holds the writes of one commit, and all events that they name.
type transaction struct {
	at            time.Duration
	writes        []write
	byID, byOrder []*event
}

// causesOf returns the events that may have caused a write, from the surest sign that there is. It returns none if nothing
// names an event. The result areAll means that the transaction is about each of them, and not just about one.
func (tx transaction) causesOf(w write, mayCause func(*event) bool) (causes []*event, areAll bool) {
	if own := lists.Keep(w.byID, mayCause); len(own) > 0 {
		return own, true
	}
	if both := lists.Keep(w.byOrder, func(e *event) bool { return mayCause(e) && slices.Contains(tx.byID, e) }); len(both) > 0 {
		return both, true
	}
	if named := lists.Keep(tx.byID, mayCause); len(named) > 0 {
		return named, true
	}
	if len(w.byOrder) > 0 {
		return lists.Keep(w.byOrder, mayCause), false
	}
	causes = lists.Keep(tx.byOrder, mayCause)
	return causes, !hasTwoOfOneOrder(causes)
}

func hasTwoOfOneOrder(events []*event) bool {
	orders := map[string]bool{}
	for _, e := range events {
		orders[e.OrderNames[0]] = true
	}
	return len(orders) < len(events)
}

func (tx transaction) namesNothing() bool { return len(tx.byID)+len(tx.byOrder) == 0 }

func lastDelivered(events []*event) *event {
	return slices.MaxFunc(events, func(a, b *event) int { return a.turn - b.turn })
}

// index holds the events that were delivered so far.
type index struct {
	orderTable        string
	orderColumn       *lazyregexp.Regexp
	events            []*event
	eventByID         map[string]*event
	eventsByOrderName map[string][]*event
	eventsByRowKey    map[string][]*event
	rowByIdentity     map[string]outboxrow.Row
}

func newIndex(orderTable string) *index {
	singular := cmp.Or(strings.TrimRight(strings.ToValidUTF8(orderTable, ""), "ies"), "order")
	return &index{
		orderTable: orderTable, orderColumn: lazyregexp.New(`(?i)(order|aggregate|entity|` + regexp.QuoteMeta(singular) + `[eyi]*s*)_?(id|no|number|ref)$`),
		eventByID: map[string]*event{}, eventsByOrderName: map[string][]*event{}, rowByIdentity: map[string]outboxrow.Row{},
		eventsByRowKey: map[string][]*event{},
	}
}

// replay calls the functions for the deliveries and for the consumer's own commits, in the order of time.
func (x *index) replay(r Record, onDelivery func(*event), onCommit func(transaction)) {
	next := 0
	deliverUntil := func(at time.Duration) {
		for ; next < len(r.Deliveries) && r.Deliveries[next].At <= at; next++ {
			onDelivery(x.deliver(r.Deliveries[next], next+1))
		}
	}
	for _, c := range r.outputs() {
		deliverUntil(c.At)
		if tx := x.read(c); c.IsOwn && !x.servesOldOrder(tx, r.IsOldOrder) {
			onCommit(tx)
		}
	}
	deliverUntil(math.MaxInt64)
}

func (x *index) isOrderColumn(t *outboxrow.Table, name string) bool {
	isOwnKey := strings.EqualFold(t.BareName, x.orderTable) && slices.Contains(t.Key, name)
	return isOwnKey || x.orderColumn.MatchName(name)
}

func (x *index) deliver(d Delivery, turn int) *event {
	e := x.eventByID[plainID(d.ID)]
	if e == nil {
		e = &event{Event: d.Event, firstTurn: turn, firstDeliveryAt: d.At}
		x.events, x.eventByID[plainID(d.ID)] = append(x.events, e), e
		for _, name := range lists.Keep(d.OrderNames, func(name string) bool { return name != "" }) {
			x.eventsByOrderName[plainID(name)] = union(x.eventsByOrderName[plainID(name)], e)
		}
		for _, key := range d.RowKeys {
			x.eventsByRowKey[key] = union(x.eventsByRowKey[key], e)
		}
	}
	e.turn, e.earlierFaults, e.deliveryCount = turn, d.EarlierFaults, e.deliveryCount+1
	e.earlierBatchEnds = d.EarlierBatchEnds
	return e
}

func (x *index) read(c Commit) (tx transaction) {
	tx.at = c.At
	for _, change := range c.Changes {
		w := write{Change: change, call: c.call}
		if identity := change.Identity(); identity != "" {
			w.before, x.rowByIdentity[identity] = x.rowByIdentity[identity], change.Row
		}
		if w.Kind == history.ChangeInsert {
			w.before = nil
		}
		if c.IsOwn {
			w.byID, w.byOrder = x.eventsNamedIn(w.newColumns()), x.eventsOfOrdersIn(w.Definition, w.lastVersion())
			w.byOrder = union(w.byOrder, x.eventsOfRowsIn(w)...)
			tx.writes, tx.byID, tx.byOrder = append(tx.writes, w), union(tx.byID, w.byID...), union(tx.byOrder, w.byOrder...)
		}
	}
	return tx
}

// lastVersion returns a deleted row with its values, of which the log repeats only the key.
func (w write) lastVersion() outboxrow.Row {
	if w.Kind == history.ChangeDelete && w.before != nil {
		return w.before
	}
	return w.Row
}

var eventColumnPattern = lazyregexp.New(`(?i)(event|message|msg|outbox)_?(id)?$`)

func (x *index) eventsNamedIn(row outboxrow.Row) (events []*event) {
	for _, c := range row {
		for _, name := range namesIn(c, eventColumnPattern.MatchName(c.Name)) {
			if e := x.eventByID[name]; e != nil {
				events = union(events, e)
			}
		}
	}
	return events
}

func (x *index) eventsOfOrdersIn(t *outboxrow.Table, row outboxrow.Row) (events []*event) {
	for _, c := range row {
		for _, name := range namesIn(c, x.isOrderColumn(t, c.Name)) {
			events = union(events, x.eventsByOrderName[name]...)
		}
	}
	return events
}

// eventsOfRowsIn passes over the key of a new row, because two sequences may have the same numbers.
func (x *index) eventsOfRowsIn(w write) (events []*event) {
	for _, c := range w.lastVersion() {
		if w.Kind != history.ChangeInsert || !slices.Equal(w.Definition.Key, []string{c.Name}) {
			events = union(events, x.eventsByRowKey[c.Value]...)
		}
	}
	return events
}

// namesIn returns the parts of a value that may be ids. The first order, its event and a quantity may all be 1, so a number
// counts only in a column that is meant for such an id.
func namesIn(c outboxrow.Column, takesNumber bool) (names []string) {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	words := strings.FieldsFunc(c.Value, func(r rune) bool { return isSeparator(r) && r != '-' && r != '_' })
	for _, word := range slices.Concat([]string{c.Value}, words, strings.FieldsFunc(c.Value, isSeparator)) {
		if strings.ContainsFunc(word, unicode.IsLetter) || takesNumber && word == c.Value {
			names = append(names, plainID(word))
		}
	}
	return names
}

// plainID gives a UUID one spelling, whether a column holds it as text or as bytes.
func plainID(id string) string {
	const uuidDigits = 32
	if digits := strings.ReplaceAll(strings.TrimPrefix(id, `\x`), "-", ""); len(digits) == uuidDigits {
		return strings.ToLower(digits)
	}
	return id
}

func union(events []*event, more ...*event) []*event {
	for _, e := range more {
		if !slices.Contains(events, e) {
			events = append(events, e)
		}
	}
	return events
}

// mayHoldFailedAttempts reports whether a batch names its events only by their orders. It may then have counted an attempt for one
// of them, and have applied only the others.
func (tx transaction) mayHoldFailedAttempts(causes []*event) bool {
	return len(tx.byID) == 0 && len(causes) > 1
}
