package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// Account summarizes one order at the end of the trial: whether it committed, how many events it has, and how
// often they were applied.
type Account struct {
	Order     string `json:"order"`
	Committed bool   `json:"committed"`
	// Events is the number of the order's messages in the broker's log, including duplicates. Effects is a map
	// from each consumer to the number of times that it applied these messages. Without a broker, Events is 0 and
	// Effects has the handlers.
	Events  int            `json:"events"`
	Effects map[string]int `json:"effects"`
}

// maxOrdersShown limits how many orders a story shows from the ledgers.
const maxOrdersShown = 8

// ledgers holds what the harness last read from the database and the broker.
type ledgers struct {
	trial *history.Trial
	// isCommitted is true for every order that the manifest's committed query ever returned. The last result is
	// not enough, because a target may delete an order later.
	isCommitted  map[string]bool
	brokerLog    []history.Message
	effects      []history.Effect
	pendingCount *int64
}

func readLedgers(v *history.View) ledgers {
	committed := map[string]bool{}
	for _, e := range v.Readings(history.LedgerCommitted) {
		for _, row := range e.Ledger.Committed {
			if !v.WasUndoneAfter(row.Order, e) {
				committed[row.Order] = true
			}
		}
	}
	return ledgers{v.Trial, committed, v.LatestReading(history.LedgerLog).Log, v.LatestReading(history.LedgerApplied).Applied, v.LatestReading(history.LedgerPending).Pending}
}

func (l ledgers) nothingPending() bool { return l.pendingCount != nil && *l.pendingCount == 0 }

// eventIDs returns the distinct ids of an order's messages in the broker's log, and the number of those messages.
func (l ledgers) eventIDs(order string) (ids map[string]bool, messages int) {
	ids = map[string]bool{}
	for _, m := range l.brokerLog {
		if m.Order == order {
			messages++
			ids[m.EventID] = true
		}
	}
	return ids, messages
}

func (l ledgers) hasEvent(order string) bool {
	return slices.ContainsFunc(l.brokerLog, func(m history.Message) bool { return m.Order == order })
}

// summarizeOrdersAround returns what the ledgers hold about the given order, and about the orders just before and after
// it in the workload.
func (l ledgers) summarizeOrdersAround(center string) (list []Account) {
	orders := slices.Concat(l.trial.Orders, l.trial.Aborts)
	from := max(0, min(slices.Index(orders, center)-maxOrdersShown/2, len(orders)-maxOrdersShown))
	for _, order := range orders[from:min(len(orders), from+maxOrdersShown)] {
		ids, messages := l.eventIDs(order)
		effects := map[string]int{}
		for _, consumer := range l.trial.Consumers {
			effects[consumer] = 0
		}
		for _, e := range l.effects {
			if ids[e.EventID] {
				effects[e.Consumer] += e.Count
			}
		}
		for _, handler := range l.trial.Handlers {
			effects[handler], messages = 0, 0
		}
		for _, m := range l.brokerLog {
			if m.Order == order && m.Handler != "" {
				effects[m.Handler]++
			}
		}
		list = append(list, Account{order, l.isCommitted[order], messages, effects})
	}
	return list
}
