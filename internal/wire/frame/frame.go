// Package frame is the interface between the codecs and the proxy. A codec tells the proxy where a frame ends and
// what the frame means. The package does no I/O.
package frame

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Direction says whether the client or the server sent the bytes.
type Direction uint8

// Bytes come either from the client or from the server.
const (
	FromClient Direction = iota
	FromServer
)

// Conversation is a codec: it decodes the traffic of one connection in one protocol. It is not safe for concurrent
// use. It never changes its input slices and keeps no reference to them.
type Conversation interface {
	// Split returns the length of the first frame in p, or 0 if p is too short to know the length. The length
	// exceeds len(p) if the rest of the frame has not arrived yet. An error means that the stream cannot be
	// decoded, for example because it uses TLS. The proxy then forwards the rest of the connection without
	// decoding it.
	Split(dir Direction, p []byte) (n int, err error)
	// Read decodes a whole frame just before the proxy forwards it. The caller must pass each frame of a direction
	// exactly once and in order. If a frame is longer than MaxRead, Read gets only the first MaxRead bytes. The
	// next Read of the same direction may reuse the returned slice, but not the data that the events point to.
	Read(dir Direction, f []byte) ([]Event, error)
}

// Heartbeater is a codec that knows whether its client can detect a dead connection by itself.
type Heartbeater interface {
	// Heartbeats reports whether the client notices a silent connection, by the protocol's heartbeats or timeouts.
	Heartbeats() bool
}

// Pacer is a codec whose client gives up if its server is quiet for too long. The server is on the real clock, so that
// limits how far the client's clock may skip.
type Pacer interface{ Pace() Pace }

// Pace says how long a client bears a quiet server. The zero value means for ever.
type Pace struct {
	MaxQuiet time.Duration
	// IdleTimeout is the other way round: the server hangs up on a client that has been quiet for so long.
	IdleTimeout time.Duration
	// IsOnlyForRequests means that MaxQuiet counts only while the last word was the client's.
	IsOnlyForRequests bool
	// Heartbeat is a frame that the proxy may send in the server's name, between any two frames.
	Heartbeat []byte
	// WhyNoSkip is set if the client needs heartbeats that the proxy cannot imitate.
	WhyNoSkip string
}

// LongPollPace is the pace of a client whose requests may wait at the server. Such clients time out after 30 seconds or more.
func LongPollPace() Pace { return Pace{MaxQuiet: 10 * time.Second, IsOnlyForRequests: true} }

// Handshaker is a codec that can say why a client may have hung up before it logged in.
type Handshaker interface {
	// UnansweredOffer describes what the server last offered or asked in the handshake, if the client has not
	// answered it. Otherwise the result is "".
	UnansweredOffer() string
}

// MaxRead is the maximum number of bytes of one frame that a codec receives.
const MaxRead = 1 << 20

// Kind says whether a frame is a request, a reply, a message without a reply, or only a part of one of these.
type Kind uint8

// Every [Event] has one of these kinds.
const (
	// Part is a frame that neither starts nor ends an exchange, such as Parse, DataRow or PING. If
	// [Event.Exchange] is not 0, the frame belongs to the exchange with that number.
	Part Kind = iota
	// Request starts an exchange; a Reply with the same Exchange ends it.
	Request
	// Reply ends an exchange.
	Reply
	// OneWay is a message from the client that gets no reply.
	OneWay
	// Push is a message that the server sends without a request: a delivery, a notification or WAL data.
	Push
)

// Event is the decoded content of a frame. A frame can produce several events, for example when it answers several
// requests.
type Event struct {
	Kind Kind
	// Exchange is the number of the request within its connection, starting at 1. One-way messages and pushes are
	// numbered in the same sequence.
	Exchange uint64
	// Label is the short name of the request, such as "publish". It is set on every kind of event except Part. It
	// never has the suffix "idle", because the field Idle carries that information.
	Label string
	// Idle is true on a Reply if the statement neither changed nor read a row, or read the same rows as an earlier
	// request. Idle is also true on the Request of a commit or rollback if the transaction had only idle
	// statements.
	Idle bool
	// SameResultAsExchange is the number of the latest earlier request on this connection that was identical and returned
	// identical rows. It is set only on an idle Reply that has rows. It is not set if this connection saw a change
	// or new data between the two requests. The client's other connections are ignored.
	SameResultAsExchange uint64
	// BeginsTransaction is true on a Request that opens a transaction block. Whether the block did any work is known only when
	// it ends. The field is false if a statement opens a transaction only because autocommit is off, since such a statement
	// may still turn out to be idle. Its Reply has InTransaction.
	BeginsTransaction bool
	// EndsTransaction is true on a Request that ends a transaction block.
	EndsTransaction bool
	// Accesses is set on the Request of an SQL statement. Nobody may change the slice.
	Accesses []faults.Access
	// Fingerprint is set on the Reply to an SQL statement. It is the same for statements that differ only in their values.
	Fingerprint uint32
	// TransactionOutcome is "commit" or "rollback" on a Reply that ends a transaction. A statement that changes data outside a
	// block ends with "commit".
	TransactionOutcome string
	// InTransaction is true on a Reply if the connection is inside an open transaction.
	InTransaction bool
	// IsTransactionImplicit is true if that transaction may have begun without a BEGIN, because autocommit is off.
	IsTransactionImplicit bool
	// LocksRows is true on the Reply to a locking read, if the codec can refuse no other read.
	LocksRows bool
	// BrokerTransactionID is the client's id for a broker transaction. It is set on a publish inside the transaction, and
	// on the request that ends the transaction.
	BrokerTransactionID string
	// StoredMessageID is the id that the broker gave to a published message. The field is set on the Reply if the
	// broker does not report the message's offset or sequence number. For a duplicate, the broker returns the id
	// of the original message.
	StoredMessageID string
	// ChangedRows is true on a Reply if the request changed rows.
	ChangedRows bool
	// Rows is the number of rows that a Reply returned or changed, or -1 if the server did not say.
	Rows int64
	// Error is the server's error on a Reply, such as "23505: duplicate key ...".
	Error string
	// PrepareError is the server's error on a Part, for a statement that the client prepared without executing it.
	// Such a statement is no exchange, so no Reply has the error.
	PrepareError string
	// RefusedWith is the [Refusal.With] of an injected error. The proxy sets it on a refused request, and on its Reply if
	// that has an error. A codec sets it on the replies to other requests that fail with the refused one.
	RefusedWith string
	// Message is set on a publish, a delivery and an ack.
	Message *Message
	// Answers is set on a publish. It says in which ways the broker could refuse the message.
	Answers brokers.Answers
	// Batch is set on a publish that is part of a batch, and on the broker's answers about such publishes.
	Batch *Batch
	// Member is set on a message by which a client joins, or stays in, a consumer group.
	Member *ConsumerGroupMember
	// Fetch is set on a fetch request that starts reading at a new offset.
	Fetch *Fetch
	// MissingTopics is set on every fetch. It lists the topics that the client asked for before they existed.
	MissingTopics []string
	// Destinations says what the frame shows about the exchanges, queues, topics and streams of a broker. It may be set
	// on an event of any kind.
	Destinations []Destination
	// Replication is set on the messages of a replication stream: the reply that starts it, WAL data, and a status
	// update.
	Replication *Replication
	// BackendID is the server's id for this connection, such as the process id of a Postgres backend. It is set only
	// on the event that carries the id.
	BackendID uint64
	// Client is the name of the client's library. It is set on one event of a connection, as soon as the codec knows
	// the name, and again if better evidence changes the name.
	Client string
	// TransactionTimeout is set on a request that asks the server to end the session's idle transactions after this time.
	TransactionTimeout time.Duration
	// ShutdownNotice is set on the first event of the frame with which the server announces that it shuts down.
	ShutdownNotice string
	// IsCancelRequest is true if the connection carries a CancelRequest, which is not traffic of the target.
	IsCancelRequest bool
}

// Message is one message that is sent through a broker. Its slices are copies that belong to the event.
type Message struct {
	// RedeliveryDelay is how long the broker should wait before it redelivers a message that the consumer rejected.
	RedeliveryDelay time.Duration
	Subject         string
	// Key is the partition key or routing key, if the broker has such a key in addition to the subject.
	Key          string
	ReplySubject string
	Header       map[string][]string
	Data         []byte
	// Sequence is the message's position in the broker's log, or 0 if the frame does not carry it.
	Sequence uint64
	// DeliveryTag is a number that identifies a delivery within its connection. The tag is used for brokers that do not
	// report the message's position in the broker's log. The consumer's ack has the same tag.
	DeliveryTag uint64
	// Consumer is the consumer's name at the broker, if the delivery includes it.
	Consumer string
	// IsIdempotent means that the protocol makes a repeat of the message harmless.
	IsIdempotent bool
}

// ConsumerGroupMember identifies a client in its consumer group. After the client dies, the broker still treats the client as a
// member for a while.
type ConsumerGroupMember struct{ Group, ID string }

// Fetch says where a client starts reading from a broker that has partitions and offsets.
type Fetch struct {
	// Consumer is the consumer's name at the broker, or empty if the name is unknown.
	Consumer string
	// StartOffsets lists the offsets at which the connection starts reading. A partition is listed when the client reads
	// it for the first time on this connection, or goes back to an earlier offset.
	StartOffsets []PartitionOffset
}

// PartitionOffset is a position in one partition of a topic.
type PartitionOffset struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Replication is the content of one message of a replication stream.
type Replication struct {
	// Slot is the name of the stream's slot, if it has one. It is set on the reply that starts the stream.
	Slot string
	// WALPosition is a position in the Postgres write-ahead log (WAL). For a row, it is the start of the commit
	// record of the row's transaction. In a status update, the client confirms the WAL up to this position, and
	// the server may then discard that WAL. For a row of MySQL's binary log, the upper 32 bits are the number of the
	// file, and the lower ones the offset at which the row's event ends.
	WALPosition uint64
	// RowText holds the columns of the row, joined by newlines. A long row is truncated.
	RowText string
	// UndecodableReason is the reason why the codec cannot decode the rest of the stream. It is set only on the event at
	// which decoding stops.
	UndecodableReason string
}
