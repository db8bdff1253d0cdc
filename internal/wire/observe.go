package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These constants are the values of [Observation.Kind].
const (
	Open     = "open"     // a connection was accepted
	Close    = "close"    // a connection ended; if the server's side is kept open after a kill, the connection ends when that side is closed; the event's error is set if the client left the handshake
	Request  = "request"  // a request goes to the server
	Reply    = "reply"    // a reply goes to the client
	OneWay   = "one-way"  // a message that gets no reply goes to the server
	Push     = "push"     // a message that the server sends without a request goes to the client
	Held     = "held"     // the proxy holds back a request, a one-way message or a push
	Released = "released" // the proxy stops holding a message; the next observation shows that the message is forwarded
	Dropped  = "dropped"  // the proxy discards a held message, so the message never arrives
	Answered = "answered" // the server replied and the reply is withheld
	Opaque   = "opaque"   // the codec cannot read this connection any more; the event's error says why
	Noted    = "noted"    // a frame with [frame.Event.Destinations] or a [frame.Event.PrepareError] has reached the proxy; this is no exchange, and no history has it
)

// Observation is one event on a link, such as a request or a closed connection. Observations are reported in the
// order in which they happened.
type Observation struct {
	Link faults.Link
	// ConnID is the number of the connection. The numbers start at 1 and are unique across all links.
	ConnID int
	Kind   string
	// ExchangeID is the number of the request within its connection. It is 0 for Open, Close, Opaque and Noted.
	ExchangeID uint64
	// Label is the short name of the request, with the suffix " idle" if the request read and changed nothing. RequestNumber
	// is the number of the request among those with the same label on the link. Often only the reply shows that a
	// request was idle. Such a request is first reported without the suffix and with a temporary number.
	Label         string
	RequestNumber int
	Event         frame.Event
	// Transaction is what the transaction of a commit or a rollback has done.
	Transaction []faults.Access
}

// FiredFault describes a fault that has fired, or a hold that was released.
type FiredFault struct {
	FaultIndex int
	Fault      faults.Fault
	// Instance and Link identify the process and the link that the fault acts on. For a kill, Link is the link
	// whose request triggered the fault, if there is one. For a fault on a server, both only say where its point was.
	Instance faults.Instance
	Link     faults.Link
	// ConnID, ExchangeID, Label and RequestNumber identify the request at which the fault fired. They are zero for a time-based fault.
	ConnID        int
	ExchangeID    uint64
	Label         string
	RequestNumber int
	// ClientPort is the port from which the client has made that connection, or 0.
	ClientPort int
	// SilencedConnsWithoutHeartbeat is the number of silenced connections whose client will never be told that the connection is dead.
	SilencedConnsWithoutHeartbeat int
}

// notifyObserver passes one observation to Options.OnObservation. The caller must hold Board.mu.
func (c *conn) notifyObserver(what string, m *numberedEvent) {
	b := c.board
	if b.notifyChange(); what == Reply && m != nil {
		c.noteUseOfAddress(m)
	}
	if b.options.OnObservation == nil || c.isOfEarlierTrial {
		return
	}
	o := Observation{Link: c.link.name, ConnID: c.id, Kind: what}
	if m != nil {
		o.ExchangeID, o.Label, o.RequestNumber, o.Event = m.event.Exchange, m.label, m.number.onLink, m.event
		if m.exchange != nil {
			o.Transaction = m.exchange.transaction
		}
	}
	b.options.OnObservation(o)
}

// notifyChange wakes the goroutines that wait on [Board.Changed]. The caller must hold Board.mu.
func (b *Board) notifyChange() {
	if b.stateChangeSignal != nil {
		close(b.stateChangeSignal)
		b.stateChangeSignal = nil
	}
}

// Changed returns a channel that is closed when the state of a link or a fault next changes. To avoid missing a
// change, call Changed first, then read the state, and then wait on the channel.
func (b *Board) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.stateChangeSignal == nil {
		b.stateChangeSignal = make(chan struct{})
	}
	return b.stateChangeSignal
}
