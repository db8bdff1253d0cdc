package check

import (
	"strings"

	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// Blame says that the broker has lost events. It returns "" if the broker lost none, or if the
// target may have asked it to delete them.
func Blame(f *facts.Facts) string {
	var acknowledged, vanished []string
	for _, order := range f.Orders.All {
		if f.Orders.IsCommitted(order) && len(f.Log.ByOrder[order]) == 0 && f.Log.WhyMayBeHidden(order) == "" && f.Publishes.LostByBroker(order) {
			acknowledged = append(acknowledged, order)
		}
	}
	for _, m := range f.Log.Vanished {
		if m.Order != "" {
			vanished = facts.AppendNew(vanished, f.Orders.Token(m.Order))
		}
	}
	switch {
	case f.Traffic.Deletion() != "":
	case len(acknowledged) > 0:
		return "the broker: it acknowledged the event of " + strings.Join(acknowledged, ", ") + " and does not hold it"
	case len(vanished) > 0:
		return "the broker: it held the event of " + strings.Join(vanished, ", ") + " and no longer does"
	case len(f.Log.Vanished) > 0:
		return "the broker: it held messages and no longer does"
	case f.Log.LostMessages:
		return "the broker: its log lacks messages that it had accepted"
	}
	return ""
}
