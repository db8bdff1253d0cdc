package history

import (
	"cmp"
	"slices"
)

// Exchange is a message with the server's answer, as far as the wire showed them.
type Exchange struct {
	// First is the first that was seen of it. Request is its arrival, or nil where it never arrived.
	First, Request *Event
	// Answer is nil where the server gave none. Heard: the answer reached the client.
	Answer *Event
	Heard  bool
}

// Of reports whether there is an exchange, and the role sent it.
func (x Exchange) Of(role string) bool {
	return x.Request != nil && RoleOf(x.Request.Wire.Link) == role
}

// Exchanges lists those of a history, in the order in which they arrived or, failing that, were sent.
func Exchanges(h []Event) (list []Exchange) {
	type key struct {
		conn int
		n    uint64
	}
	places := map[key]int{}
	for i, e := range h {
		w := e.Wire
		if w == nil || w.What == WireOpen || w.What == WireClose || w.What == WireOpaque {
			continue
		}
		k := key{w.Conn, w.Exchange}
		if _, known := places[k]; !known {
			places[k], list = len(list), append(list, Exchange{First: &h[i]})
		}
		switch x := &list[places[k]]; w.What {
		case WireRequest, WireOneWay, WirePush:
			x.Request = &h[i]
		case WireAnswered, WireReply:
			x.Answer, x.Heard = cmp.Or(x.Answer, &h[i]), w.What == WireReply
		}
	}
	slices.SortStableFunc(list, func(a, b Exchange) int { return cmp.Or(a.Request, a.First).Seq - cmp.Or(b.Request, b.First).Seq })
	return list
}
