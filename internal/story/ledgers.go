package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// Account is what the ledgers hold about one order at the end of the trial.
type Account struct {
	Order     string `json:"order"`
	Committed bool   `json:"committed"`
	// Events counts the order's messages in the broker's log, including duplicates.
	// Effects counts how often each consumer applied them.
	Events  int            `json:"events"`
	Effects map[string]int `json:"effects"`
}

// maxAccounts limits how many orders a story shows from the ledgers.
const maxAccounts = 8

// ledgers holds the last reading of each ledger.
type ledgers struct {
	trial *history.Trial
	// committed has every order that any reading showed, because a target may delete an order later.
	committed map[string]bool
	log       []history.Message
	applied   []history.Effect
	pending   *int64
}

func readLedgers(v *history.View) ledgers {
	committed := map[string]bool{}
	for _, e := range v.Readings(history.LedgerCommitted) {
		for _, row := range e.Ledger.Committed {
			committed[row.Order] = true
		}
	}
	return ledgers{v.Trial, committed, v.Latest(history.LedgerLog).Log, v.Latest(history.LedgerApplied).Applied, v.Latest(history.LedgerPending).Pending}
}

func (l ledgers) nothingPending() bool { return l.pending != nil && *l.pending == 0 }

// eventIDs returns the distinct ids of an order's messages in the broker's log, and the number of those messages.
func (l ledgers) eventIDs(order string) (ids map[string]bool, messages int) {
	ids = map[string]bool{}
	for _, m := range l.log {
		if m.Order == order {
			messages++
			ids[m.EventID] = true
		}
	}
	return ids, messages
}

func (l ledgers) hasEvent(order string) bool {
	return slices.ContainsFunc(l.log, func(m history.Message) bool { return m.Order == order })
}

// accountsAround returns the accounts of an order and of its neighbours in the workload.
func (l ledgers) accountsAround(center string) (list []Account) {
	orders := slices.Concat(l.trial.Orders, l.trial.Aborts)
	from := max(0, min(slices.Index(orders, center)-maxAccounts/2, len(orders)-maxAccounts))
	for _, order := range orders[from:min(len(orders), from+maxAccounts)] {
		ids, messages := l.eventIDs(order)
		effects := map[string]int{}
		for _, consumer := range l.trial.Consumers {
			effects[consumer] = 0
		}
		for _, e := range l.applied {
			if ids[e.EventID] {
				effects[e.Consumer] += e.Count
			}
		}
		list = append(list, Account{order, l.committed[order], messages, effects})
	}
	return list
}
