package recorder

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// RefusalOfPoison returns the function that tells the proxies which messages to refuse for ever. The result is nil if
// no order is poison.
func (r *Recorder) RefusalOfPoison(isPoison map[string]bool, refusal faults.Refusal) func(faults.Link, *frame.Message) faults.Refusal {
	if len(isPoison) == 0 {
		return nil
	}
	return func(link faults.Link, m *frame.Message) faults.Refusal {
		if link.Server.DestinationName() == "" && r.carriesOneOf(m, isPoison) { // the refusal is in the first destination's protocol
			return refusal
		}
		return ""
	}
}

// carriesOneOf reports whether the message holds an event of one of the orders. An event may name its order by the id
// of a row, which is not known yet. Then every order counts that the message mentions anywhere.
func (r *Recorder) carriesOneOf(m *frame.Message, isAmong map[string]bool) bool {
	for _, e := range r.EventsIn(m) {
		orders := r.OrdersIn(e.Order)
		if len(orders) == 0 {
			orders = r.OrdersIn(m.Key + " " + string(r.eventReader.Decode(manifest.Message{Body: m.Data}).Body))
		}
		if slices.ContainsFunc(orders, func(order string) bool { return isAmong[order] }) {
			return true
		}
	}
	return false
}
