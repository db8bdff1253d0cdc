// Package frame is the interface between the codecs and the proxy. A codec tells the proxy where a frame ends and
// what the frame means. The package does no I/O.
package frame

import "time"

// Direction tells who sent the bytes.
type Direction uint8

// The two directions of a connection.
const (
	FromClient Direction = iota
	FromServer
)

// Conversation follows one connection in one protocol. It is not safe for
// concurrent use. It never changes bytes; it keeps no reference to the slices
// it is given.
type Conversation interface {
	// Split returns the length of the first frame that starts at p[0], or 0
	// when p is too short to tell. The length may exceed len(p): the rest of
	// the frame has not arrived. An error means the stream cannot be read (TLS,
	// a broken frame): the connection is opaque from here on.
	Split(dir Direction, p []byte) (n int, err error)
	// Read decodes a whole frame that is about to pass. The caller passes the frames of one direction in order,
	// each exactly once, when they pass and not when they arrive. Of a longer frame, Read gets only the first
	// MaxRead bytes. The next Read of the same direction may reuse the returned slice, but not the data that the
	// events point to.
	Read(dir Direction, f []byte) ([]Event, error)
}

// Heartbeater is a conversation that knows whether its client gives up a silent connection by itself.
type Heartbeater interface {
	// Heartbeats reports whether the client notices a silent connection, by the protocol's heartbeats or timeouts.
	Heartbeats() bool
}

// MaxRead is the number of bytes of a frame that a conversation gets to see.
const MaxRead = 1 << 20

// Kind says what a frame does to an exchange.
type Kind uint8

// The kinds of an Event.
const (
	// Part is a frame that neither starts nor ends an exchange, such as Parse, DataRow or PING. It belongs to an
	// exchange if Exchange is not 0.
	Part Kind = iota
	// Request starts an exchange; a Reply with the same Exchange ends it.
	Request
	// Reply ends an exchange.
	Reply
	// OneWay is a message from the client that gets no reply.
	OneWay
	// Push is a message that the server sends unasked: a delivery, a notification or WAL data.
	Push
)

// Event is the meaning of one frame, or a part of its meaning: one frame can
// end several exchanges.
type Event struct {
	Kind Kind
	// Exchange numbers the exchanges of one connection from 1, in the order of
	// their requests. One-way messages and pushes have numbers too.
	Exchange uint64
	// Label is set on Request, OneWay and Push, and repeated on Reply. It has
	// no suffix "idle"; see Idle.
	Label string
	// Idle is true on a Reply if the statement touched and read no row, or read the same rows as before (see
	// Same). It is true on the Request of a commit or rollback if the transaction had only idle statements.
	Idle bool
	// Same is set on an idle Reply that has rows. It is the last exchange of this connection with the same request
	// and the same reply, if the connection has seen nothing new since. The client's other connections are
	// ignored.
	Same uint64
	// Begin is true on a Request that opens a transaction block. Only the end of the block shows whether it was
	// idle.
	Begin bool
	// End is true on a Request that ends a transaction block.
	End bool
	// Ended is "commit" or "rollback" on a Reply that ends a transaction. A statement that changes data outside a
	// block ends with "commit".
	Ended string
	// InTransaction is true on a Reply if the connection is inside an open transaction.
	InTransaction bool
	// Transaction is the client's name for the broker transaction that a publish belongs to, or that a request
	// ends.
	Transaction string
	// Stored is the broker's name for a published message, on the Reply of a broker that gives no position. For a
	// duplicate, the broker answers with the name of the first message.
	Stored string
	// Write is true on a Reply if the request changed rows.
	Write bool
	// Rows is the number of rows that a Reply returned or changed, or -1 if the server did not say.
	Rows int64
	// Error is the server's error on a Reply, such as "23505: duplicate key ...".
	Error string
	// Message is set on a publish, a delivery and an ack.
	Message *Message
	// Batch is set on a publish that is part of a batch, and on the broker's answers about such publishes.
	Batch *Batch
	// Member is set on a message by which a client joins, or stays in, a consumer group.
	Member *Member
	// Fetch is set on a fetch that starts reading at a new position.
	Fetch *Fetch
	// Missed is set on every fetch. It lists the topics that the client asked for before they existed.
	Missed []string
	// Replication is set on the messages of a replication stream: the reply that starts it, WAL data, and a status
	// update.
	Replication *Replication
	// Backend is the server's id for this connection, such as the process id of a Postgres backend. It is set only
	// on the event that carries the id.
	Backend uint64
	// Cancel is true if the connection carries a CancelRequest, which is not traffic of the target.
	Cancel bool
}

// Message is what a broker carries. The slices belong to the event.
type Message struct {
	// Delay is the time after which the broker is to redeliver a message that the consumer gives back.
	Delay   time.Duration
	Subject string
	// Key is what the broker orders or routes by, where that is not the subject.
	Key    string
	Reply  string
	Header map[string][]string
	Data   []byte
	// Sequence is the message's position in the broker's log, or 0 if the frame does not carry it.
	Sequence uint64
	// Tag numbers a delivery within its connection, for brokers that give no position. The consumer's ack has the
	// same tag.
	Tag uint64
	// Consumer is the name of the broker's consumer, when a delivery tells it.
	Consumer string
}

// Member identifies a client in its consumer group. When the client dies, the broker keeps its membership for a
// while.
type Member struct{ Group, ID string }

// Fetch says where a client starts reading from a broker that has partitions and offsets.
type Fetch struct {
	// Consumer is the name of the broker's consumer; empty where that is not known.
	Consumer string
	// From lists the positions where the connection starts reading: in a partition that is new to it, or in which
	// it moves back.
	From []Place
}

// Place is a position in one partition of a topic.
type Place struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Replication is the content of one message of a replication stream.
type Replication struct {
	// Slot is the name of the stream's slot, if it has one. It is set on the reply that starts the stream.
	Slot string
	// Position is a position in the server's log. On WAL data with a row, it is where the commit record of the
	// row's transaction begins. On a status update, the client confirms everything up to it, so that the server
	// may discard that part of the log.
	Position uint64
	// Text holds the columns of the row, joined by newlines. A long row is truncated.
	Text string
	// Unread says why the codec stops decoding the stream. It is set on the event where that happens.
	Unread string
}
