package history

// What happened on the wire, for [Wire.What].
const (
	WireOpen     = "open"     // a connection was accepted
	WireClose    = "close"    // a connection ended
	WireRequest  = "request"  // a request was delivered to the server
	WireReply    = "reply"    // a reply was delivered to the client
	WireOneWay   = "one-way"  // a message that nothing confirms was delivered
	WirePush     = "push"     // a server's own message was delivered to the client
	WireHeld     = "held"     // a request, reply or message is kept at the proxy
	WireReleased = "released" // what was held goes on
	WireDropped  = "dropped"  // what was held will never arrive
	WireAnswered = "answered" // the server replied and the reply is withheld
	WireOpaque   = "opaque"   // the codec cannot read this connection any more: Error says why
)

// Wire is one thing that passed, or was kept from passing, on a link.
type Wire struct {
	Link string `json:"link"` // relay.0/postgres
	Conn int    `json:"conn"` // numbers the connections of the trial
	What string `json:"what"`
	// Exchange numbers the exchanges of the connection; 0 for open and close.
	Exchange uint64 `json:"exchange,omitempty"`
	// Label is the exchange's label, with the suffix " idle" when it touched
	// nothing; N is its occurrence on the link.
	Label string `json:"label,omitempty"`
	N     int    `json:"n,omitempty"`
	// On a reply, and on an answered one:
	Ended string `json:"ended,omitempty"` // commit or rollback: a transaction ended with it
	Write bool   `json:"write,omitempty"`
	Rows  int64  `json:"rows,omitempty"`
	Error string `json:"error,omitempty"`
	// On a broker's message: the order and the event id read from it by the
	// manifest's rules, and the broker's position where it is told. More are the
	// other events of a message that holds several; see [Wire.Carried].
	Order    string    `json:"order,omitempty"`
	EventID  string    `json:"event_id,omitempty"`
	More     []Carried `json:"more,omitempty"`
	Position uint64    `json:"position,omitempty"`
	Consumer string    `json:"consumer,omitempty"`
	// Tag numbers a delivery on its connection, and is on what the consumer says of it,
	// where the broker tells no position.
	Tag uint64 `json:"tag,omitempty"`
	// Stored is the [Message.Stored] with which the broker acknowledged a publish.
	Stored string `json:"stored,omitempty"`
	// Transaction is that of a broker's client, as it calls it, to which a publish belongs
	// or which ends. The broker shows nothing of it before its commit.
	Transaction string `json:"transaction,omitempty"`
	// Batch is on a publish that is part of one, and on what the broker says of such publishes.
	Batch *Batch `json:"batch,omitempty"`
	// On a stream of replication: Slot on the reply with which it begins. On WAL data
	// with a row the orders that the row names, and as Position where its transaction
	// committed; on a status as Position up to where the client has everything, so
	// that the server may forget it. Unread says why nothing more is told of it.
	Slot   string   `json:"slot,omitempty"`
	Orders []string `json:"orders,omitempty"`
	Unread string   `json:"unread,omitempty"`
}

// Batch names messages of a batch of JetStream. The answer to one of them promises only what its
// own Batch says.
type Batch struct {
	// ID is what the client calls the batch.
	ID string `json:"id"`
	// First and Last are numbers within the batch. On a publish both are its own. On what the
	// server says they span the messages that it has stored or, with an error, has not.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	// Key on a publish is the id by which the broker finds repeats.
	Key string `json:"key,omitempty"`
}

// Carried is an event in a message on a link.
type Carried struct {
	Order   string `json:"order,omitempty"`
	EventID string `json:"event_id,omitempty"`
}

// Carried lists the events that were read from the message, in a list of its
// own.
func (w *Wire) Carried() []Carried {
	first := Carried{Order: w.Order, EventID: w.EventID}
	if first == (Carried{}) && len(w.More) == 0 {
		return nil
	}
	return append([]Carried{first}, w.More...)
}

// Carry makes these the events of the message.
func (w *Wire) Carry(events []Carried) {
	w.Order, w.EventID, w.More = "", "", nil
	if len(events) > 0 {
		w.Order, w.EventID = events[0].Order, events[0].EventID
	}
	if len(events) > 1 {
		w.More = events[1:]
	}
}
