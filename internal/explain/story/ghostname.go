package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// withGhostNamed returns the history with the ghost's order in place of the name in its event. That name may be the id of a row
// that never committed, so only the rule has found out whose it is.
func withGhostNamed(h []history.Event, v properties.Violation) []history.Event {
	log := history.NewView(h).LatestReading(history.LedgerLog).Log
	at := slices.IndexFunc(log, func(m history.Message) bool { return m.EventID == v.EventID })
	if at < 0 || v.EventID == "" || log[at].Order == v.Order {
		return h
	}
	name, named := log[at].Order, slices.Clone(h)
	for i, e := range named {
		if e.Wire != nil && e.Wire.Order == name {
			named[i].Wire = new(*e.Wire)
			named[i].Wire.Order = v.Order
		}
		if e.Ledger != nil && len(e.Ledger.Log) > 0 {
			named[i].Ledger = new(*e.Ledger)
			named[i].Ledger.Log = withOrderRenamed(e.Ledger.Log, name, v.Order)
		}
	}
	return named
}

func withOrderRenamed(log []history.Message, name, order string) []history.Message {
	log = slices.Clone(log)
	for i := range log {
		if log[i].Order == name {
			log[i].Order = order
		}
	}
	return log
}
