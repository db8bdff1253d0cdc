package orders

import (
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

// mayHaveOnlyRoutes reports whether the service runs, and the typed requests may work although the first one places no order.
func (search *Search) mayHaveOnlyRoutes(f *watch.Findings) bool {
	switch {
	case f.Failure == nil, f.LacksTables, f.Refusal.IsToSetup, len(search.Requests) == 0, search.HasTriedOrder, search.Destination().IsAbsent:
		return false
	case f.Failure.Step == diagnosis.Order, f.Failure.Step == diagnosis.Committed:
		// A route's request gets the receivers that it needs before it can answer.
		return f.HasCommitted || len(search.Requests) > 1 || len(search.MissingReceivers(f.Attempts)) > 0
	}
	return f.LacksEvents() && len(search.Requests) > 1
}

// giveUpOrder makes a list of the typed requests.
func (search *Search) giveUpOrder(f *watch.Findings) {
	if len(search.Requests) == 1 || f.LacksEvents() { // this failure says more than that of the list would
		search.withOrder = search.fork()
	}
	search.ListTypedRequests("there is no order to repeat: " + f.Failure.What)
}

// ReturnToOrder follows a list without a route. It reports whether the draft has gone back to the findings of [Search.Watch].
func (search *Search) ReturnToOrder(f *watch.Findings) bool {
	if search.withOrder == nil {
		return false
	}
	search.Adopt(search.withOrder.Supplier)
	search.take(f)
	return true
}
