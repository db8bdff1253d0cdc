package outlook

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Item is an event that the publisher owes, or an effect that a consumer owes.
type Item struct {
	// Order is set for an event. EventID and Consumer are set for an effect.
	Order             string
	EventID, Consumer string
	// difference is set for a state that is not as expected. It counts how often the state has begun to differ.
	difference int
}

func compareItems(a, b Item) int {
	return cmp.Or(cmp.Compare(a.difference, b.difference), cmp.Compare(a.Order, b.Order), cmp.Compare(a.EventID, b.EventID), cmp.Compare(a.Consumer, b.Consumer))
}

// typedEvent is an event without its duplicates.
type typedEvent struct{ id, eventType string }

// debts are the items that one role owes.
type debts struct {
	missing   map[Item]bool
	arrivedAt map[Item]time.Duration
	// changedAt is when an item last arrived or became due. A role that is still making progress gets more time.
	changedAt time.Duration
	// lastArrivalAt is the latest time in arrivedAt.
	lastArrivalAt time.Duration
}

func (d *debts) update(at time.Duration, item Item, isMissing, isFromProbe bool) {
	_, hadArrived := d.arrivedAt[item]
	switch {
	case !isMissing && !hadArrived:
		d.arrivedAt[item], d.lastArrivalAt = at, at
	case isMissing:
		delete(d.arrivedAt, item)
	}
	if isFromProbe || isMissing == d.missing[item] {
		return
	}
	if d.changedAt = at; isMissing {
		d.missing[item] = true
	} else {
		delete(d.missing, item)
	}
}

func (d *debts) sortedMissing() []Item { return slices.SortedFunc(maps.Keys(d.missing), compareItems) }

// ledgers tracks what the readings of the ledgers have shown. An order counts as committed, and an event as
// published, if any reading has shown it.
type ledgers struct {
	applies        func(consumer, eventType string) bool
	typeByEventID  map[string]string
	findOrder      func(value string) string
	consumers      []string
	hasPrograms    bool
	eventsPerOrder int
	subscriptions  int // of the fault-free run
	handlers       handlers
	further        []*furtherLog

	customerByOrder map[string]string
	// operationByToken has the calls whose due events are known. typesByToken has the type of each of their events so far.
	operationByToken map[string]*history.Operation
	typesByToken     map[string]map[typedEvent]bool
	lastCall         *history.Event
	// ordersAtLastReading is the number of calls before the last reading of the committed orders.
	ordersAtLastReading int
	probeOrders         map[string]bool
	undoneOrders        map[string]bool // a failover has taken them away, with their effects
	committed           map[string]bool
	orderByRowID        map[string]string
	// unmatched holds the log's events that name no known order. They may name the id of a row that is read later.
	unmatched       map[history.Message]bool
	idsByOrder      map[string]map[string]bool
	ordersByEventID map[string]map[string]bool
	copiesByOrder   map[string]int
	seenMessages    map[history.Message]bool
	effectCounts    map[Item]int

	events, effects debts
	poison          poison
	unread          unread
	repeats         repeats
	pendingLow      pendingLow
	state           state
	giveUps         history.GiveUps
	isGivenUp       map[string]bool // by order, at the last reading
	parking         history.Parking
	isParked        map[Item]bool
	// pending is the last result of the manifest's pending query, or nil.
	pending          *int64
	pendingChangedAt time.Duration
	// broker is the last reading of what the broker holds for the consumers.
	broker history.Ledger
	// hasNoBacklog is true if an event joins the log only when the consumer has accepted it, or if nobody consumes it.
	hasNoBacklog bool
	// consumersChangedAt is when the effects or the broker's backlog last changed.
	consumersChangedAt       time.Duration
	pile                     pile
	hasOpenBrokerTransaction bool
	// brokerTransactionAt is when such a transaction was last seen to begin or to end. preparedEndedAt is when one was over.
	brokerTransactionAt, preparedEndedAt time.Duration
	transactions                         history.Ledger
	preparedSince                        time.Duration
}

func newLedgers(findOrder func(string) string) ledgers {
	newDebts := func() debts { return debts{missing: map[Item]bool{}, arrivedAt: map[Item]time.Duration{}} }
	return ledgers{
		findOrder: findOrder, eventsPerOrder: 1, customerByOrder: map[string]string{}, probeOrders: map[string]bool{}, committed: map[string]bool{},
		orderByRowID: map[string]string{}, unmatched: map[history.Message]bool{}, idsByOrder: map[string]map[string]bool{},
		ordersByEventID: map[string]map[string]bool{}, copiesByOrder: map[string]int{}, seenMessages: map[history.Message]bool{},
		effectCounts: map[Item]int{}, isParked: map[Item]bool{}, undoneOrders: map[string]bool{}, events: newDebts(), effects: newDebts(), poison: newPoison(),
		state: state{ordersWithoutEvent: map[string]bool{}}, operationByToken: map[string]*history.Operation{}, typesByToken: map[string]map[typedEvent]bool{},
		repeats: repeats{byServer: map[faults.Server]*messageCount{}},
	}
}

func (l *ledgers) observeHeader(t *history.Trial) {
	l.state.keeper, l.hasPrograms = t.StateKeeper, len(t.Programs) > 0
	l.applies, l.typeByEventID = t.Applies, map[string]string{}
	l.hasNoBacklog = t.Route != "" && !slices.Contains(t.Roles, string(faults.Consumer))
	l.further, l.repeats.trial = newFurtherLogs(t), t
	if l.consumers = t.Consumers; t.Baseline != nil {
		l.eventsPerOrder, l.subscriptions = max(1, t.Baseline.Each), t.Baseline.Subscriptions
	}
	if t.HasHandlers() {
		l.eventsPerOrder, l.handlers.trial = len(t.Handlers), t
	}
}

func (l *ledgers) observe(e *history.Event) {
	l.poison.Observe(e)
	l.giveUps.Observe(e)
	l.parking.Observe(e)
	l.handlers.observe(e)
	l.pendingLow.observe(e)
	switch {
	case e.Call != nil:
		l.customerByOrder[e.Call.Order], l.lastCall = e.Call.Customer, e
		if e.Call.Operation != nil {
			l.operationByToken[e.Call.Order] = e.Call.Operation
		}
	case e.Probe != nil && e.Probe.Kind == history.ProbeOrder:
		l.probeOrders[e.Probe.Order] = true
	case e.Ledger != nil:
		l.countMessages(e.Ledger)
		l.observeReading(e.At, e.Ledger)
		l.observeFurtherLogs(e.At, e.Ledger)
		l.unread.observe(e.Ledger)
		l.excuseGivenUp(e.At)
		l.excuseParked(e.At)
	}
	l.observeState(e)
}

func (l *ledgers) observeReading(at time.Duration, reading *history.Ledger) {
	switch reading.Name {
	case history.LedgerCommitted:
		l.observeRows(at, reading.Committed)
		l.ordersAtLastReading = len(l.customerByOrder)
	case history.LedgerUndone:
		l.forgetUndoneOrders(at, reading.Committed)
	case history.LedgerLog:
		l.observeLog(at, reading)
	case history.LedgerApplied:
		l.observeEffects(at, reading)
	case history.LedgerPending:
		l.observePending(at, reading.Pending)
	case history.LedgerBroker:
		if !slices.Equal(l.broker.Broker, reading.Broker) {
			l.consumersChangedAt = at
		}
		l.pile.observe(at, reading.Broker)
		l.broker = *reading
	case history.LedgerTransactions:
		switch {
		case l.transactions.Prepared == 0 && reading.Prepared > 0:
			l.preparedSince = at
		case l.transactions.Prepared > 0 && reading.Prepared == 0:
			l.preparedEndedAt = at
		}
		l.transactions = *reading
	}
}

func (l *ledgers) observeRows(at time.Duration, rows []history.Row) {
	for _, row := range rows {
		if row.HasNoEvent {
			l.operationByToken[row.Order] = &history.Operation{Name: cmp.Or(l.operationByToken[row.Order], &history.Operation{}).Name}
		}
		if l.takeNotDue(row) || !l.committed[row.Order] {
			l.committed[row.Order] = true
			l.updateEvent(at, row.Order)
		}
		if other, known := l.orderByRowID[row.ID]; known && other != row.Order {
			l.orderByRowID[row.ID] = "" // an id that several orders share names none of them
		} else if row.ID != "" {
			l.orderByRowID[row.ID] = row.Order
		}
	}
	for event := range l.unmatched {
		if order := l.orderNamedBy(event.Order); order != "" {
			delete(l.unmatched, event)
			delete(l.ordersByEventID[event.EventID], event.Order)
			l.addEvent(at, order, event)
		}
	}
}

// takeNotDue reports whether a request in several commits owes other events than at the last reading.
func (l *ledgers) takeNotDue(row history.Row) bool {
	known := l.operationByToken[row.Order]
	if known == nil || history.JoinTypes(known.NotDue) == row.NotDue {
		return false
	}
	operation := *known
	operation.NotDue, l.operationByToken[row.Order] = history.SplitTypes(row.NotDue), &operation
	return true
}

// forgetUndoneOrders ends all debts for the orders that a failover has taken away.
func (l *ledgers) forgetUndoneOrders(at time.Duration, rows []history.Row) {
	for _, row := range rows {
		l.undoneOrders[row.Order] = true
		delete(l.committed, row.Order)
		delete(l.events.missing, Item{Order: row.Order})
		for id := range l.idsByOrder[row.Order] {
			for _, consumer := range l.consumers {
				delete(l.effects.missing, Item{EventID: id, Consumer: consumer})
			}
			l.updateEffects(at, id) // another order may have the same event id
		}
	}
}

func (l *ledgers) observeLog(at time.Duration, reading *history.Ledger) {
	if l.hasOpenBrokerTransaction != reading.Open {
		l.brokerTransactionAt = at
	}
	l.hasOpenBrokerTransaction = reading.Open
	if l.handlers.mayLoseEffects && !reading.Partial {
		l.forgetLostEffects(at, reading.Log)
	}
	for _, m := range reading.Log {
		if l.seenMessages[m] {
			continue
		}
		l.seenMessages[m] = true
		m.EventID = effectID(m)
		order := l.orderNamedBy(m.Order)
		if order == "" {
			l.unmatched[history.Message{Order: m.Order, EventID: m.EventID, Type: m.Type}] = true
		}
		l.addEvent(at, cmp.Or(order, m.Order), m)
	}
}

// orderNamedBy returns the order whose token, UUID or row id the value is, or "".
func (l *ledgers) orderNamedBy(value string) string {
	if _, called := l.customerByOrder[value]; called || l.committed[value] {
		return value
	}
	if l.findOrder != nil {
		return cmp.Or(l.findOrder(value), l.orderByRowID[value])
	}
	return l.orderByRowID[value]
}

func (l *ledgers) addEvent(at time.Duration, order string, event history.Message) {
	eventID := event.EventID
	l.copiesByOrder[order]++
	// One handler or destination may work through a whole backlog before the next one begins.
	isOneOfSeveral := l.handlers.exist() || len(l.further) > 0 && l.lacksEventAtBroker(order)
	isNew := !l.idsByOrder[order][eventID] && l.repeats.at(faults.Broker).originalByID[eventID] == ""
	if isOneOfSeveral && l.events.missing[Item{Order: order}] && isNew {
		l.events.changedAt = at
	}
	addToSet(l.idsByOrder, order, eventID)
	if l.operationByToken[order] != nil {
		addToSet(l.typesByToken, order, typedEvent{eventID, event.Type})
	}
	if l.committed[order] {
		l.updateEvent(at, order)
	}
	if eventID != "" && !l.handlers.exist() {
		addToSet(l.ordersByEventID, eventID, order)
		if event.Type != "" && l.typeByEventID != nil {
			l.typeByEventID[eventID] = event.Type
		}
		l.updateEffects(at, eventID)
	}
}

func (l *ledgers) observeEffects(at time.Duration, reading *history.Ledger) {
	counts := map[Item]int{}
	for _, effect := range reading.Applied {
		counts[Item{EventID: effect.EventID, Consumer: effect.Consumer}] += effect.Count
	}
	if !reading.Partial {
		for item := range l.effectCounts {
			counts[item] += 0 // an effect that the reading lacks has been deleted
		}
	}
	for item, n := range counts {
		if l.effectCounts[item] != n {
			l.effectCounts[item], l.consumersChangedAt = n, at
			l.updateEffects(at, item.EventID)
		}
	}
}

func (l *ledgers) updateEvent(at time.Duration, order string) {
	isMissing := l.lacksEvent(order)
	l.state.observeOrder(order, isMissing && !l.probeOrders[order])
	if isMissing && l.isGivenUp[order] {
		return
	}
	if l.probeOrders[order] || !l.poison.excuse(order, isMissing) {
		l.events.update(at, Item{Order: order}, isMissing, l.probeOrders[order])
	}
}

func (l *ledgers) lacksEventAtBroker(order string) bool {
	operation := l.operationByToken[order]
	if operation == nil {
		return len(l.idsByOrder[order]) < l.eventsPerOrder
	}
	var types []string
	for event := range l.typesByToken[order] {
		types = append(types, event.eventType)
	}
	return len(operation.MissingEvents(types)) > 0
}

// updateEffects updates what the consumers owe for one event id. If several orders share the id, each needs its own
// effect.
func (l *ledgers) updateEffects(at time.Duration, eventID string) {
	orders, needed := l.ordersByEventID[eventID], 0
	for order := range orders {
		if !l.probeOrders[order] && !l.undoneOrders[order] {
			needed++
		}
	}
	if len(orders) == 0 {
		return
	}
	for _, consumer := range l.consumers {
		if item := (Item{EventID: eventID, Consumer: consumer}); l.applies(consumer, l.typeByEventID[eventID]) {
			l.effects.update(at, item, l.effectCounts[item] < max(1, needed), needed == 0)
		}
	}
}

func (l *ledgers) isAnythingMissing() bool { return len(l.events.missing)+len(l.effects.missing) > 0 }

func (l *ledgers) isNothingPending() bool { return l.pending != nil && *l.pending == 0 }

func (l *ledgers) isSomethingPending() bool { return l.pending != nil && *l.pending > 0 }

// isBacklogEmpty reports whether the broker has at least one consumer, and every consumer has acknowledged all its
// messages. If the broker uses the manifest's names for the consumers, it must know all of them, because a consumer
// that has not subscribed still has to receive every message.
// While an effect is missing, the broker must also have as many subscriptions as in the fault-free run.
func (l *ledgers) isBacklogEmpty() bool {
	if len(l.effects.missing) > 0 && history.CountSubscriptions(l.broker.Broker) < l.subscriptions {
		return false
	}
	known := 0
	for _, b := range l.broker.Broker {
		if b.Holds() {
			return false
		}
		if slices.Contains(l.consumers, b.Consumer) {
			known++
		}
	}
	if l.hasPrograms && known > 0 { // one team may name its subscription as the manifest does, and another may not
		return len(l.broker.Broker) >= len(l.consumers)
	}
	return l.hasNoBacklog || len(l.broker.Broker) > 0 && (known == 0 || known == len(l.consumers))
}

func addToSet[V comparable](sets map[string]map[V]bool, key string, value V) {
	if sets[key] == nil {
		sets[key] = map[V]bool{}
	}
	sets[key][value] = true
}
