package check

import (
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// DescribeUndoneOrders names the orders that a failover to a lagging standby took away, and those among them whose
// events went out. The result is "" if there are none.
func DescribeUndoneOrders(f *facts.Facts) string {
	var undone, published []string
	for _, order := range f.History.UndoneOrders() {
		if f.Orders.IsCommitted(order) { // the app has committed it again
			continue
		}
		if undone = append(undone, order); len(f.Log.EntriesByOrder[order]) > 0 {
			published = append(published, order)
		}
	}
	if len(undone) == 0 {
		return ""
	}
	events := "none of their events went out"
	switch {
	case f.Trial.HasHandlers() && len(published) > 0:
		events = "a handler has left an effect for " + listOrders(published)
	case f.Trial.HasHandlers():
		events = "no effect of them is left"
	case len(published) > 0:
		events = f.Noun.The() + " holds the event of " + listOrders(published)
	}
	return "PostgreSQL's asynchronous replication: the standby lacked " + listOrders(undone) + ", which the old primary had committed; " + events
}
