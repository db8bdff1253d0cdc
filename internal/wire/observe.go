package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// What happened on a link.
const (
	Open     = "open"     // a connection was accepted
	Close    = "close"    // a connection ended; a lingering connection ends when its server side is closed
	Request  = "request"  // a request goes to the server
	Reply    = "reply"    // a reply goes to the client
	OneWay   = "one-way"  // a message that gets no reply goes to the server
	Push     = "push"     // a message that the server sends unasked goes to the client
	Held     = "held"     // a request, a one-way message or a push is kept at the proxy
	Released = "released" // a held message continues; the next observation shows it passing
	Dropped  = "dropped"  // a held message will never arrive
	Answered = "answered" // the server replied and the reply is withheld
	Opaque   = "opaque"   // the codec cannot read this connection any more; the event's error says why
)

// Observation is one thing that happened on a link. The board reports observations in the order in which they
// happened.
type Observation struct {
	Link faults.Link
	// Conn numbers the connections of the board from 1.
	Conn int
	What string
	// Exchange numbers the exchanges of the connection; 0 for open, close and opaque.
	Exchange uint64
	// Label has the suffix " idle" where the exchange touched nothing; N is its
	// occurrence on the link. A request that turns out idle is first seen under
	// its plain label, with a number that it then gives back.
	Label string
	N     int
	Event frame.Event
}

// Firing describes a fault that has fired, or a hold that was released.
type Firing struct {
	Index int
	Fault faults.Fault
	// Instance and Link are what the fault acts on. For a kill, Link is the link of the fault's point, if it has
	// one.
	Instance faults.Instance
	Link     faults.Link
	// Conn, Label and N name the exchange at which the fault fired. They are zero for a fault on the clock.
	Conn  int
	Label string
	N     int
	// Unaware counts the silenced connections whose client will never be told that they are dead.
	Unaware int
}

// observe reports one observation. The caller holds the board's lock.
func (c *conn) observe(what string, m *numberedEvent) {
	b := c.board
	b.notifyChange()
	if b.options.Observe == nil {
		return
	}
	o := Observation{Link: c.link.name, Conn: c.id, What: what}
	if m != nil {
		o.Exchange, o.Label, o.N, o.Event = m.event.Exchange, m.label, m.n.link, m.event
	}
	b.options.Observe(o)
}

// notifyChange wakes the goroutines that wait for a change. The caller holds the board's lock.
func (b *Board) notifyChange() {
	if b.waiters != nil {
		close(b.waiters)
		b.waiters = nil
	}
}

// Changed returns a channel that is closed at the next change. To miss no change, take the channel first, then
// read the state, then wait on the channel.
func (b *Board) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiters == nil {
		b.waiters = make(chan struct{})
	}
	return b.waiters
}
