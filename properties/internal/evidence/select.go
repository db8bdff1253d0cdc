package evidence

import (
	"math"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// contextExchangeCount is the number of exchanges that the evidence shows before a fault or a commit, and also the number
// after it.
const contextExchangeCount = 6

// exchangesOf returns the exchanges that placed the order, and the exchanges that published, delivered or applied
// its events. The exchanges of the event with the given id are included too.
func exchangesOf(f *facts.Facts, order, eventID string) (list []*history.Exchange) {
	positions := map[uint64]bool{}
	for _, entry := range f.Log.EntriesWithID(eventID) {
		positions[entry.Position] = eventID != ""
	}
	type delivery struct {
		conn int
		tag  uint64
	}
	deliveries, window := map[delivery]bool{}, f.Orders.CommitWindow(order)
	for _, x := range f.Traffic.Exchanges {
		carries := x.HasOrder(order) || x.HasEvent(eventID)
		if x.Push != nil && x.Tag != 0 && carries {
			deliveries[delivery{x.Conn, x.Tag}] = true
		}
		switch {
		case x.IsBetween(faults.App, faults.Postgres) && window.ContainsStartOf(x) && (x.CommitsOrder || !x.Label.IsIdle()),
			x.Server() == faults.Broker && carries,
			x.IsBetween(faults.Consumer, faults.Broker) && (positions[x.Position] || deliveries[delivery{x.Conn, x.Tag}]),
			x.Kind == label.KindRollbackPrepared: // the target may roll back a prepared transaction long after the fault
			list = append(list, x)
		}
		if x.Push != nil && x.Role() == faults.Consumer && (x.HasEvent(eventID) || positions[x.Position]) {
			list = append(list, statementsAfterDelivery(f, x)...)
		}
	}
	return list
}

// appCallDuring returns the call that the app was working on during the exchange, or nil. The call may be for
// another order than the one in the violation. The evidence includes that call to explain why the app sent the
// other order's SQL statements.
func appCallDuring(f *facts.Facts, x *history.Exchange) *history.Event {
	earlierCalls := f.History.Calls[:sort.Search(len(f.History.Calls), func(i int) bool { return f.History.Calls[i].Seq > x.First.Seq })]
	for _, call := range slices.Backward(earlierCalls) {
		if x.Instance() == call.Call.Instance && f.Orders.CommitWindow(call.Call.Order).ContainsStartOf(x) {
			return call
		}
	}
	return nil
}

// statementsAfterDelivery returns the statements that a consumer sent to Postgres after it received a message. The list
// ends when the message is acknowledged or redelivered, or when the consumer's process ends. Statements that
// changed nothing are included, because they may explain a missing effect.
func statementsAfterDelivery(f *facts.Facts, delivery *history.Exchange) (list []*history.Exchange) {
	from, until := delivery.Push.Seq, math.MaxInt
	for _, e := range f.History.Processes {
		if e.Seq > from && e.Process.Instance == delivery.Instance() {
			until = min(until, e.Seq)
		}
	}
	all := f.Traffic.Exchanges
	for _, x := range all[sort.Search(len(all), func(i int) bool { return all[i].First.Seq > from }):] {
		sameMessage := x.LinkName == delivery.LinkName && x.Position == delivery.Position && x.Tag == delivery.Tag
		if x.First.Seq >= until || sameMessage && x.First.Wire.Consumer == delivery.Push.Wire.Consumer {
			break
		}
		if x.Instance() == delivery.Instance() && x.Server() == faults.Postgres {
			list = append(list, x)
		}
	}
	return list
}

// exchangesAroundFault returns the exchanges of the affected instance or server just before and just after the fault.
func exchangesAroundFault(f *facts.Facts, fault history.FaultRecord) []*history.Exchange {
	if fault.Fired == nil {
		return nil
	}
	list := f.Traffic.Where(func(x *history.Exchange) bool {
		return x.Instance() == history.InstanceOf(fault.On) || x.Server() == fault.Server()
	})
	return exchangesAround(list, fault.Fired.Seq)
}

// exchangesAround returns the last few exchanges before the sequence number seq, and the first few exchanges after it.
func exchangesAround(list []*history.Exchange, seq int) []*history.Exchange {
	i := sort.Search(len(list), func(i int) bool { return list[i].First.Seq > seq })
	return list[max(0, i-contextExchangeCount):min(i+contextExchangeCount, len(list))]
}

// ExchangesStartingAt returns an exchange and the next few exchanges of the same instance. These exchanges show why the
// instance makes no progress.
func ExchangesStartingAt(f *facts.Facts, first *history.Exchange) []*history.Exchange {
	list := f.Traffic.Where(func(x *history.Exchange) bool {
		return x.Instance() == first.Instance() && x.First.Seq >= first.First.Seq
	})
	return list[:min(1+contextExchangeCount, len(list))]
}

// ExchangesRacingWithCommit returns the requests that the publishers sent to Postgres around the order's commit. These
// requests can reveal a race. For example, a publisher skipped a row that was not visible yet, or treated that row
// as published.
//
// For each instance, the result has the last few exchanges before the commit and the first few after it. Writes
// and reads have separate limits, so that many reads cannot hide a write. A TRUNCATE statement is included even if
// it comes much later. Idle polls and BEGIN statements are omitted. The app that placed the order is omitted too,
// because the evidence already has its exchanges.
func ExchangesRacingWithCommit(f *facts.Facts, order string) (list []*history.Exchange) {
	window, commitSeq := f.Orders.CommitWindow(order), 0
	for _, x := range f.Orders.WireCommits(order).Confirmed {
		if x.Instance() == window.Instance { // the commit of another app belongs to another order
			commitSeq = x.Events[len(x.Events)-1].Seq // the harness may have held the request for a long time
		}
	}
	if commitSeq == 0 {
		return nil
	}
	type group struct {
		instance string
		writes   bool
	}
	groups := map[group][]*history.Exchange{}
	for _, x := range f.Traffic.Exchanges {
		switch {
		case x.Server() != faults.Postgres || x.Kind == label.KindBegin || x.Label.IsIdle() || x.First.Seq <= window.FromSeq:
		case x.Instance() == window.Instance || x.Role() == faults.Consumer || x.Role() == faults.App && f.History.HasRole(faults.Relay):
		case x.Kind == label.KindTruncate && x.Label.HasObject():
			list = append(list, x)
		default:
			g := group{x.Instance(), slices.ContainsFunc(x.Events, func(e *history.Event) bool { return e.Wire.Write })}
			groups[g] = append(groups[g], x)
		}
	}
	for _, exchanges := range groups {
		list = append(list, exchangesAround(exchanges, commitSeq)...)
	}
	return list
}
