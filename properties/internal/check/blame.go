package check

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// DescribeRestartLoss describes what a server has lost in a restart, if that loss has cost an order, an event or an
// effect. Otherwise the result is "".
func DescribeRestartLoss(f *facts.Facts) string {
	if what := f.Restarts.DescribeDatabaseLoss(); what != "" && f.Orders.HasDisappearedRows {
		return what
	}
	if what := f.Restarts.DescribeStreamLoss(); what != "" && DescribeBrokerLoss(f) != "" {
		return what
	}
	if len(f.History.Readings(history.LedgerRestart)) == 0 {
		return ""
	}
	for _, event := range f.Log.Events() {
		for _, consumer := range f.Trial.Consumers {
			if f.Effects.Count(event.EventID, consumer) > 0 || f.History.IsProbeOrder(event.OrderToken) {
				continue
			}
			if what := f.Restarts.DescribeLossFromQueue(event.EventID, consumer); what != "" {
				return what
			}
		}
	}
	return f.DescribeLossBeforeState()
}

// DescribeBrokerLoss describes the events that the broker has lost. The result is "" if the broker lost no event, or if the
// target may have asked the broker to delete the events.
func DescribeBrokerLoss(f *facts.Facts) string {
	var acknowledged, vanished []string
	for _, order := range f.Orders.All {
		if f.Orders.IsCommitted(order) && len(f.Log.EntriesByOrder[order]) == 0 && f.Log.WhyEventMayBeHidden(order) == "" && f.Publishes.LostByBroker(order) {
			acknowledged = append(acknowledged, order)
		}
	}
	for _, m := range f.Log.VanishedMessages {
		if m.Order != "" {
			vanished = append(vanished, f.Orders.TokenForName(m.Order))
		}
	}
	switch {
	case f.Traffic.FirstDeleteRequest() != "":
	case len(acknowledged) > 0:
		return f.Noun.The() + ": it acknowledged the event of " + listOrders(acknowledged) + " and does not hold it"
	case len(vanished) > 0:
		return f.Noun.The() + ": it held the event of " + listOrders(facts.Unique(vanished)) + " and no longer does"
	case len(f.Log.VanishedMessages) > 0:
		return f.Noun.The() + ": it held messages and no longer does"
	case f.Log.HasLostMessages:
		return f.Noun.The() + ": its log lacks messages that it had accepted"
	}
	return ""
}

// listOrders names the first few orders, and counts the others.
func listOrders(orders []string) string {
	const maxNamed = 10
	if len(orders) <= maxNamed {
		return strings.Join(orders, ", ")
	}
	return fmt.Sprintf("%s and %d more orders", strings.Join(orders[:maxNamed], ", "), len(orders)-maxNamed)
}
