package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// These constants are the values of [Wire.What].
const (
	WireOpen     = "open"     // a connection was accepted
	WireClose    = "close"    // a connection ended; Error is set if the client hung up in the handshake
	WireRequest  = "request"  // a request was delivered to the server
	WireReply    = "reply"    // a reply was delivered to the client
	WireOneWay   = "one-way"  // a message that gets no reply was delivered
	WirePush     = "push"     // a message that the server sent without a request was delivered to the client
	WireHeld     = "held"     // the proxy holds back a request, reply or message
	WireReleased = "released" // the proxy forwards a message that it had held back
	WireDropped  = "dropped"  // a held message will never arrive
	WireAnswered = "answered" // the server replied, and the proxy withholds the reply
	WireOpaque   = "opaque"   // the proxy can no longer decode this connection, and Error says why
)

// These constants are the values of [Wire.Ended].
const (
	EndedCommit   = "commit"
	EndedRollback = "rollback"
)

// Wire is one thing that a proxy forwarded, held or dropped on a link.
type Wire struct {
	Link string `json:"link"` // relay.0/postgres
	Conn int    `json:"conn"` // the connection's number within the trial
	What string `json:"what"`
	// Guest is the consumer in the link's process, if the event belongs to its subscription or to its calls.
	Guest faults.Role `json:"guest,omitempty"`
	// Exchange is the number of the exchange within its connection. It is 0 for the events open and close.
	Exchange uint64 `json:"exchange,omitempty"`
	// Label is the short name of the exchange. The label ends in " idle" if the exchange neither found nor changed
	// anything. N is the number of this exchange among the link's exchanges with the same label.
	Label string `json:"label,omitempty"`
	N     int    `json:"n,omitempty"`
	// Accesses is set on a commit or a rollback. It lists what the statements of its transaction did, without the idle ones.
	Accesses []faults.Access `json:"accesses,omitempty"`
	// Client is the name of the client's library, such as libpq or Boto3. It is set on the exchange that showed the
	// name. The last name on a connection counts. No verdict depends on this field.
	Client string `json:"client,omitempty"`
	// TransactionTimeout is set on a request that asks the database to end the session's idle transactions after this real time.
	TransactionTimeout time.Duration `json:"transaction_timeout_ns,omitempty"`
	// Notice is set on the end of a connection on which the client got the server's notice of an orderly shutdown.
	Notice string `json:"notice,omitempty"`
	// The next four fields are set on a reply, whether it was delivered or withheld.
	Ended string `json:"ended,omitempty"` // commit or rollback: a transaction ended with it
	Write bool   `json:"write,omitempty"`
	Rows  int64  `json:"rows,omitempty"`
	Error string `json:"error,omitempty"`
	// Locks is set on the reply to a read that locks rows, if the database refuses no other reads.
	Locks bool `json:"locks,omitempty"`
	// ImplicitTx is set on a reply that leaves a transaction open while autocommit is off. No BEGIN has opened that transaction.
	ImplicitTx bool `json:"implicit_tx,omitempty"`
	// RefusedWith marks an error that the harness injected, for a refuse fault or a poison order. It names the error as a
	// scenario does. It is set on the refused request and on its reply, and on the replies that failed with that request.
	RefusedWith string `json:"refused_with,omitempty"`
	// Again is set on an idle reply that repeats rows which the relay has worked on since it last read them. The relay
	// is then about to process these rows again.
	Again bool `json:"again,omitempty"`
	// SQL is set on a reply from Postgres. It is a digest of the statement without its values, which tells apart the
	// statements that have the same label.
	SQL uint32 `json:"sql,omitempty"`
	// Route is set on a publish. It is a digest of the message's topic and key.
	Route string `json:"route,omitempty"`
	// Answers is set on a publish. It says in which ways the broker could refuse the message.
	Answers brokers.Answers `json:"answers,omitempty"`
	// Order and EventID are the values that the manifest's rules read from a broker message. If the message holds
	// several events, More lists the events after the first; see [Wire.Carried]. Position is the message's
	// position in the broker's log, if the broker reports one.
	Order    string    `json:"order,omitempty"`
	EventID  string    `json:"event_id,omitempty"`
	More     []Carried `json:"more,omitempty"`
	Position uint64    `json:"position,omitempty"`
	Consumer string    `json:"consumer,omitempty"`
	// Tag is the number of a delivery on its connection, for brokers that report no log position. The consumer's
	// acknowledgement has the same tag.
	Tag uint64 `json:"tag,omitempty"`
	// Stored is the broker's own id for the published message, taken from the acknowledgement. See
	// [Message.Stored].
	Stored string `json:"stored,omitempty"`
	// Transaction is the client's name for the broker transaction that a publish belongs to, or that this exchange
	// ends. The broker shows no message of a transaction before its commit.
	Transaction string `json:"transaction,omitempty"`
	// Bucket is set on a request for a key in the broker's key-value store, and on a reply that describes such a store. TTL is set if
	// the message shows how long a key lives. With 0, keys stay.
	Bucket string         `json:"bucket,omitempty"`
	TTL    *time.Duration `json:"ttl_ns,omitempty"`
	// Batch is set on a publish that is part of a batch, and on the broker's report about such publishes.
	Batch *Batch `json:"batch,omitempty"`
	// The last three fields belong to a replication stream. Slot is set on the reply that starts the stream. On
	// WAL data, Orders are the orders that the row names, and Position is where its transaction committed. On a
	// status update, Position is what the client confirms, so that the server may discard the WAL before it.
	// Unread says why the rest of the stream cannot be read.
	Slot   string   `json:"slot,omitempty"`
	Orders []string `json:"orders,omitempty"`
	Unread string   `json:"unread,omitempty"`
}

// Batch identifies a range of messages in a JetStream batch. A reply confirms only the range in the reply's own
// Batch field.
type Batch struct {
	// ID is what the client calls the batch.
	ID string `json:"id"`
	// First and Last are message numbers within the batch. On a publish, both are the number of the published
	// message. On a report from the server, they give the range of messages that the server stored or refused.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	// Key is the id by which the broker detects duplicates. It is set on a publish.
	Key string `json:"key,omitempty"`
}

// Carried is an outbox event that a proxy saw inside a broker message.
type Carried struct {
	Order   string `json:"order,omitempty"`
	EventID string `json:"event_id,omitempty"`
}

// Carried returns a new list of the events that were read from the message.
func (w *Wire) Carried() []Carried {
	first := Carried{Order: w.Order, EventID: w.EventID}
	if first == (Carried{}) && len(w.More) == 0 {
		return nil
	}
	return append([]Carried{first}, w.More...)
}

// Carry sets the events of the message.
func (w *Wire) Carry(events []Carried) {
	w.Order, w.EventID, w.More = "", "", nil
	if len(events) > 0 {
		w.Order, w.EventID = events[0].Order, events[0].EventID
	}
	if len(events) > 1 {
		w.More = events[1:]
	}
}

// ReadsSlot reports whether the event belongs to a request that starts a replication stream, or that calls a function
// which reads a slot.
func (w *Wire) ReadsSlot() bool { return w.Slot != "" || label.Of(w.Label).ReadsSlotBySQL() }
