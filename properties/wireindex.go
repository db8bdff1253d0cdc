package properties

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
)

// conn is one connection as the wire showed it.
type conn struct {
	first int // seq of the first event
	// exchanges are its own, in the order of their first events.
	exchanges []*exchange
	// inBlock: it is inside an explicit transaction block, by all that was answered so far.
	inBlock bool
}

// exchange is one of the history, with what the rules find out about it.
type exchange struct {
	history.Exchange
	conn *conn
	// What any of the events told: the events of its message, the orders by
	// their tokens, and its position.
	carries  []Carried
	position uint64
	tag      uint64
	// transaction is that of the broker's client: see aborted.
	transaction string
	// member is set on a publish of a batch that was delivered to the broker.
	member *member
	// inBlock: the connection was inside a block when the request was delivered.
	inBlock bool
	// logged: the server's log shows that it committed rows of an order.
	logged bool
	// aborted: the broker took it within a transaction that never committed.
	aborted bool
}

// on reports whether it is on a link of the role to the server.
func (x *exchange) on(role, server string) bool { return x.Role() == role && x.Server() == server }

// verb is the first word of its label.
func (x *exchange) verb() string {
	verb, _, _ := strings.Cut(x.Label, " ")
	return verb
}

// committed reports whether a transaction was seen to commit with it.
func (x *exchange) committed() bool {
	return x.Answer != nil && x.logged || x.Succeeded() && x.Answer.Wire.Ended == "commit"
}

// publishes reports whether it is a client's message to the broker that
// carries an event.
func (x *exchange) publishes() bool {
	return x.verb() == "publish" && x.Push == nil && x.Server() == "broker"
}

// acknowledged reports whether the broker was seen to confirm it by its own answer, for good.
func (x *exchange) acknowledged() bool {
	return x.Succeeded() && !x.aborted && (x.member == nil || x.member.stored() == x.Answer)
}

// isOf reports whether its message carries an event of the order.
func (x *exchange) isOf(order string) bool {
	return order != "" && slices.ContainsFunc(x.carries, func(c Carried) bool { return c.Order == order })
}

// has reports whether its message carries the event with the id.
func (x *exchange) has(id string) bool {
	return id != "" && slices.ContainsFunc(x.carries, func(c Carried) bool { return c.EventID == id })
}

// orders are those that its message carries events of, each once.
func (x *exchange) orders() []string {
	var list []string
	for _, c := range x.carries {
		if c.Order != "" {
			list = once(list, c.Order)
		}
	}
	return list
}

// addWire takes the next wire event, for what depends on the order of all of them. The caller
// has validated the history or tolerates an index of a broken one.
func (ix *index) addWire(e *Event) {
	w := e.Wire
	c := ix.conns[w.Conn]
	if c == nil {
		c = &conn{first: e.Seq}
		ix.conns[w.Conn] = c
	}
	switch w.What {
	case WireOpen, WireClose:
		return
	case WireOpaque:
		ix.opaque[w.Link] = cmp.Or(ix.opaque[w.Link], w.Error)
		return
	}
	x := ix.byKey[history.KeyOf(w)]
	if e == x.First {
		x.conn, c.exchanges = c, append(c.exchanges, x)
	}
	if carried := w.Carried(); len(carried) > 0 {
		x.carries = carried
	}
	x.position, x.tag, x.transaction = cmp.Or(w.Position, x.position), cmp.Or(w.Tag, x.tag), cmp.Or(w.Transaction, x.transaction)
	ix.batches.add(x, e)
	switch {
	case e == x.Request:
		x.inBlock = c.inBlock
	case e != x.Answer && e != x.Reply:
	case w.Ended != "":
		c.inBlock = false
	case w.Error == "" && (x.verb() == "begin" || x.verb() == "start"):
		c.inBlock = true
	}
}

// where lists the exchanges that are such, in their order.
func (ix *index) where(such func(*exchange) bool) (list []*exchange) {
	for _, x := range ix.exchanges {
		if such(x) {
			list = append(list, x)
		}
	}
	return list
}

// publishesOf are the messages to the broker that carry an event of the order.
func (ix *index) publishesOf(order string) []*exchange {
	return ix.where(func(x *exchange) bool { return x.publishes() && x.isOf(order) })
}

// carried reports whether a link of the role to the server carried anything
// that belongs to an exchange.
func (ix *index) carried(role, server string) bool {
	return slices.ContainsFunc(ix.exchanges, func(x *exchange) bool { return x.on(role, server) && x.Arrival() != nil })
}

// opaqueLinks says which links of the role to the server (any when empty) could not be read
// to the end, and why; empty when all could.
func (ix *index) opaqueLinks(role, server string) string {
	var told []string
	for _, link := range sortedKeys(ix.opaque) {
		if role != "" && history.RoleOf(link) != role || server != "" && history.ServerOf(link) != server {
			continue
		}
		text := link + " could not be read"
		if why := ix.opaque[link]; why != "" {
			text += " (" + why + ")"
		}
		told = append(told, text)
	}
	return strings.Join(told, ", ")
}
