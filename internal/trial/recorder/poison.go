package recorder

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// CarriesOneOf reports whether the message holds an event of one of the orders. An event may name its order by the id
// of a row, which is not known yet. Then every order counts that the message mentions anywhere.
func (r *Recorder) CarriesOneOf(m *frame.Message, isAmong map[string]bool) bool {
	for _, e := range r.eventsIn(m) {
		orders := r.OrdersIn(e.Order)
		if len(orders) == 0 {
			orders = r.OrdersIn(m.Key + " " + string(m.Data))
		}
		if slices.ContainsFunc(orders, func(order string) bool { return isAmong[order] }) {
			return true
		}
	}
	return false
}
