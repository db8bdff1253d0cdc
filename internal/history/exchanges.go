package history

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
)

// ExchangeKey identifies an exchange within its history.
type ExchangeKey struct {
	conn           int
	exchangeNumber uint64
}

// ExchangeKeyOf returns the key of the exchange that a wire event belongs to.
func ExchangeKeyOf(w *Wire) ExchangeKey { return ExchangeKey{w.Conn, w.Exchange} }

// Exchange is a message and the server's answer to it, as far as the proxy saw them.
type Exchange struct {
	Link string
	Conn int
	// Label and N are the final label and number of the exchange. The final label may end in " idle", although the
	// label of the request did not.
	Label string
	N     int
	// Events are all wire events of the exchange, in order. First is the first of them.
	Events []*Event
	First  *Event
	// Request, OneWay and Push are the three ways in which the message can arrive, so at most one of them is set.
	// All three are nil if the message never arrived.
	Request, OneWay, Push *Event
	// Answer is the server's answer, whether it was delivered or withheld. Reply is the delivery of that answer to
	// the client. Each is nil if it did not happen.
	Answer, Reply *Event
}

// Role returns the client's role, such as relay for an exchange on relay.0/postgres.
func (x Exchange) Role() faults.Role { return RoleOf(x.Link) }

// Instance returns the client's instance, such as relay.0 for an exchange on relay.0/postgres.
func (x Exchange) Instance() string { return InstanceOf(x.Link) }

// Server returns the link's server, such as postgres for an exchange on relay.0/postgres.
func (x Exchange) Server() faults.Server { return ServerOf(x.Link) }

// Arrival returns the event in which the message reached its receiver, or nil if the message never arrived.
func (x Exchange) Arrival() *Event { return cmp.Or(x.Request, x.OneWay, x.Push) }

// Sent returns the event in which the message reached its receiver. For a message that never arrived, it returns
// the first event at the proxy.
func (x Exchange) Sent() *Event { return cmp.Or(x.Arrival(), x.First) }

// ReplyDelivered reports whether an answer reached the client.
func (x Exchange) ReplyDelivered() bool { return x.Reply != nil }

// Succeeded reports whether the server answered without an error, even if the client never got the answer.
func (x Exchange) Succeeded() bool { return x.Answer != nil && x.Answer.Wire.Error == "" }

// Refused reports whether the server answered with an error, even if the client never got the answer.
func (x Exchange) Refused() bool { return x.Answer != nil && x.Answer.Wire.Error != "" }

// ArrivedFrom reports whether the message arrived on a link of the role. It is false for a zero Exchange.
func (x Exchange) ArrivedFrom(role faults.Role) bool {
	return x.Arrival() != nil && x.Role() == role
}

// groupExchanges groups the wire events of a history by exchange.
func groupExchanges(h []Event) []Exchange {
	capacity := len(h) / 2 // most events are a request or its reply
	list, indexes := make([]Exchange, 0, capacity), make(map[ExchangeKey]int, capacity)
	for i := range h {
		e, w := &h[i], h[i].Wire
		if w == nil || w.What == WireOpen || w.What == WireClose || w.What == WireOpaque {
			continue
		}
		index, known := indexes[ExchangeKeyOf(w)]
		if !known {
			index = len(list)
			indexes[ExchangeKeyOf(w)], list = index, append(list, Exchange{Link: w.Link, Conn: w.Conn, First: e})
		}
		list[index].add(e)
	}
	return list
}

func (x *Exchange) add(e *Event) {
	x.Events = append(x.Events, e)
	w := e.Wire
	switch w.What {
	case WireRequest:
		x.Request = e
	case WireOneWay:
		x.OneWay = e
	case WirePush:
		x.Push = e
	case WireAnswered:
		x.Answer = cmp.Or(x.Answer, e)
	case WireReply:
		x.Answer, x.Reply = cmp.Or(x.Answer, e), e
	}
	if x.Label == "" || e == x.Answer && w.Label != "" {
		x.Label, x.N = w.Label, w.N
	}
}
