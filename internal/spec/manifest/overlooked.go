package manifest

import (
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Overlooked is a part of a message that names an order, and that the rules do not read. It may be that order's event.
type Overlooked struct {
	// Order is the value that names the order.
	Order string
	// Array is the rule for the array that holds the part. It is empty if the body is not JSON.
	Array string
}

// Overlooked returns what the rules miss if a message is a batch. A field outside of an array, such as the id of the
// previous order, is no such part. Nor is a message or an element that `event.when` excludes. The function tokenOf
// returns the token of the order that a rule's value refers to, which may be the id of a row.
func (r *EventReader) Overlooked(m Message, orders *OrderFinder, tokenOf func(value string) string) (found []Overlooked) {
	if r.find != nil {
		return nil
	}
	parts, _ := r.split(m) // Events reports the error
	for _, part := range parts {
		var own string // the order that the rules have read
		if readings := r.readEvent(part); len(readings) > 0 {
			if readings[0].Err != nil {
				continue
			}
			own = readings[0].Order
		}
		findOthers := func(text []byte) []string { return orders.findAllBut(tokenOf(own), string(text)) }
		arrays, isJSON := part.Arrays()
		if !isJSON && own != "" {
			for _, order := range findOthers(part.Body) {
				found = append(found, Overlooked{Order: order})
			}
		}
		for _, array := range arrays {
			for _, order := range r.ordersInArray(array, own, findOthers) {
				found = append(found, Overlooked{order, array.Rule})
			}
		}
	}
	return found
}

// ordersInArray returns the orders of the elements that the rules have not read. The argument own is empty if `event.when`
// has excluded the message.
func (r *EventReader) ordersInArray(array fieldrule.Array, own string, findOthers func(text []byte) []string) (named []string) {
	if r.orderRule == nil {
		return nil
	}
	orderRule, readIndex := r.orderRule.ForAnyElement(array)
	// The lines of one order repeat its name. They are events only if each has an id.
	_, idIndex := r.eventIDRule.ForAnyElement(array)
	for i, element := range array.Elements {
		switch {
		case i == readIndex:
		case readIndex >= 0:
			if order, err := orderRule.FindValue(element); err == nil && (order != own || idIndex >= 0) {
				named = append(named, order)
			}
		case own != "":
			named = append(named, findOthers(element.Body)...)
		default: // the condition may have excluded only the envelope of a batch
			if events := r.readEvent(element); len(events) > 0 && events[0].Err == nil {
				named = append(named, events[0].Order)
			}
		}
	}
	return named
}

// findAllBut returns the tokens of the orders in a text, except for one.
func (f *OrderFinder) findAllBut(ownToken, text string) []string {
	token, err := f.Find(text)
	tokens := []string{token}
	if several, ok := errors.AsType[*AmbiguousError](err); ok {
		tokens = several.Tokens
	}
	return slices.DeleteFunc(tokens, func(token string) bool { return token == "" || token == ownToken })
}
