package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// This file has what an exchange with the broker says about its message.

// IsPublish reports whether the exchange is a client's publish to the broker.
func (x *Exchange) IsPublish() bool {
	return x.Kind.IsPublish() && x.Push == nil && x.Server() == faults.Broker
}

// Acknowledged reports whether the broker's reply to this publish confirms that the message is stored permanently.
func (x *Exchange) Acknowledged() bool {
	return x.Succeeded() && !x.IsAborted && (x.Batch == nil || x.Batch.Confirmation() == x.Answer)
}

// BrokerMessageID returns the broker's own name for the published message, or "" if the broker gave none.
func (x *Exchange) BrokerMessageID() string {
	if x.Answer == nil {
		return ""
	}
	return x.Answer.Wire.Stored
}

// HasOrder reports whether the message carries an event of the order.
func (x *Exchange) HasOrder(order string) bool {
	return order != "" && slices.ContainsFunc(x.CarriedEvents, func(c Carried) bool { return c.Order == order })
}

// HasEvent reports whether the message carries the event with this id.
func (x *Exchange) HasEvent(id string) bool {
	return id != "" && slices.ContainsFunc(x.CarriedEvents, func(c Carried) bool { return c.EventID == id })
}

// Orders returns the orders of [Exchange.CarriedEvents], each once.
func (x *Exchange) Orders() (orders []string) {
	isListed := map[string]bool{"": true}
	for _, c := range x.CarriedEvents {
		if !isListed[c.Order] {
			orders, isListed[c.Order] = append(orders, c.Order), true
		}
	}
	return orders
}

// MentionedOrders lists the orders that [Exchange.Message] names, in an event or in a row of the WAL.
func (x *Exchange) MentionedOrders() (list []string) {
	message := x.Message()
	for _, c := range message.Carried() {
		if c.Order != "" {
			list = append(list, c.Order)
		}
	}
	return slices.Compact(append(list, message.Orders...))
}

// MentionsOrder reports whether the order is one of [Exchange.MentionedOrders].
func (x *Exchange) MentionsOrder(order string) bool {
	return slices.Contains(x.MentionedOrders(), order)
}
