// Package broker is what every broker gives a job: a life that faults can end,
// a fresh [Stream] for each trial, and the ledger of that stream. Each broker has
// a room of its own beside this one.
package broker

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Broker is a job's broker. Its methods may be called from several goroutines.
type Broker interface {
	// Descriptor returns the facts about this kind of broker.
	Descriptor() brokers.Descriptor
	// Codec returns a function that makes the decoder for each connection of one link.
	// Call Codec once for each link: the connections of a link may share state.
	Codec() func() frame.Conversation
	legacy
	// Version is the server's.
	Version() string
	// Addr is the server's own host:port.
	Addr() string
	// URL is how to connect to the server itself, with credentials.
	URL() string
	// Own says whether the stack started the server, so that Kill and Restart work.
	Own() bool
	// Stream makes what a trial publishes to. The caller drops it.
	Stream(ctx context.Context, l Layout) (Stream, error)
	// Strangers are the connections of clients that neither the harness nor a proxy
	// of the trial made, each as "a connection by ...". carried are the server's
	// own ids of the connections that the proxies have read. The error wraps
	// server.ErrUnknown where that cannot be found out.
	Strangers(ctx context.Context, carried []uint64) ([]string, error)
	// Kill sends SIGKILL to an own server and returns when it is dead. The error
	// wraps server.ErrNotOurs for a server given by URL.
	Kill() error
	// Restart starts an own server again on its port and data, killing it first
	// if it runs, and returns when it takes connections.
	Restart(ctx context.Context) error
	// Check returns an error when an own server is not running.
	Check() error
	// Close drops nothing of what streams hold: an own server goes with its data.
	Close() error
}

// Layout is what has to be there before the roles of a trial start.
type Layout struct {
	// Topics are what is published to: subjects of NATS, exchanges of RabbitMQ,
	// topics of Kafka, queues of SQS. Without any the stream gets one of its own.
	// Those given must not be taken by another stream of the server where it keeps
	// them apart by their names alone, so the one of the trial before is dropped first.
	Topics []string
	// Stream is the name of the stream of NATS, if the roles make it themselves: then
	// there is none before they start.
	Stream string
	// ExchangeType is that of the exchanges of RabbitMQ; empty is topic.
	ExchangeType string
	// DeduplicationScope is that of the FIFO queues of SQS, as SQS calls it; empty is queue.
	DeduplicationScope string
	// Queues are the queues of RabbitMQ that take whatever is published to the
	// topics. Other brokers have no use for them.
	Queues []string
	// Quorum are those of them that are quorum queues, with the limit of their deliveries; 0 is the
	// default of RabbitMQ 4.
	Quorum map[string]int
}

// Stream is what the events of one trial go to, with whatever the broker needs
// around it.
type Stream interface {
	// Name is its name on the server.
	Name() string
	// Topics are what it takes, patterns included.
	Topics() []string
	// Topic is the one to give to who publishes.
	Topic() string
	// Address is how a client reaches it through the given host:port, or through the
	// server's own when that is empty.
	Address(addr string) Address
	// Log reads the broker's log from a position on; 0 and 1 are its beginning.
	Log(ctx context.Context, from uint64) (Log, error)
	// Consumers lists who takes messages from it.
	Consumers(ctx context.Context) ([]Consumer, error)
	// Hasten has the broker deliver again, within the given time, what is not
	// acknowledged by then, to the consumers that asked for a longer wait.
	Hasten(ctx context.Context, within time.Duration) error
	// Expel has the broker give the places of members of consumer groups to others, as
	// it does by itself when it has not heard of them for the time that they asked for.
	// They have to be dead. Brokers without such groups do nothing.
	Expel(ctx context.Context, dead []Member) error
	// Drop removes it with its consumers. Calling it again does nothing.
	Drop(ctx context.Context) error
}

// Watched is a [Stream] whose broker tells what was published, and not whether any queue took it.
// The clients' connections show that.
type Watched interface {
	// Sent is told a message before it goes to the broker, and whether it waits there for the commit of
	// a transaction. What it returns is called when the connection shows whether a queue took it, and
	// may never be where a transaction does not commit.
	Sent(m Message, inTransaction bool) (became func(taken bool))
}

// Parking is a [Stream] whose consumers put off a message by publishing it to a topic of their own, which
// need not be part of the log. The clients' connections show which topics these are.
type Parking interface {
	// Parked is told the topics that consumers have published to, and of each whether a client has
	// fetched from it or looks for it. What waits there for a reader counts as pending from then on.
	Parked(fetched map[string]bool)
}

// Address is what a client is told of a broker.
type Address struct {
	// URL has the credentials in it.
	URL string
	// User and Password are those of the URL; for a NATS token the user is the token.
	User, Password string
}

// Message is one entry of the broker's log.
type Message struct {
	// Sequence is the broker's position or, where it has none for the whole
	// stream, the place in the order of reading, from 1.
	Sequence uint64
	// Topic is what it was published to, Key what the broker orders or routes by.
	Topic, Key string
	// Partition is the part of the stream within which the broker keeps the order;
	// empty where it keeps that of the whole stream.
	Partition string
	// Stored is the name by which the broker acknowledged it, where that is not the sequence.
	Stored string
	Header map[string][]string
	Data   []byte
	// Time is when the broker stored it; zero where it does not tell.
	Time time.Time
}

// Log is a reading of the broker's log from a position on, up to what it held
// when the reading began: everything that was acknowledged before is within.
type Log struct {
	Messages []Message
	// Last is the position up to which was read.
	Last uint64
	// Gone are the positions that were given out and are no longer held: what
	// the broker acknowledged and lost, or was told to delete.
	Gone []uint64
	// Open says that there may be messages behind Last which nobody is shown before a client's
	// transaction ends, or before the broker says whether it takes what was published.
	Open bool
	// Unroutable are the messages that the broker took and had nowhere to put: it
	// acknowledges them all the same.
	Unroutable []Message
}

// Consumer is what the broker says of a consumer of a stream.
type Consumer struct {
	Name string
	// Pending is how many messages it has still to be sent; AckPending how many
	// it was sent and has not acknowledged; Redelivered how many of those were
	// sent more than once.
	Pending, AckPending, Redelivered int
	// Delay is how long some of the pending messages may wait until they are sent, where that is how
	// a delayed retry is made.
	Delay time.Duration
	// AckWait is how long the broker waits for an acknowledgement before it
	// delivers again; 0 where it waits for the end of the connection.
	AckWait time.Duration
	// Backoff is how long it may wait in place of that for the messages that it has delivered again,
	// where the consumer has a time for each delivery.
	Backoff time.Duration
	// Unmarked are those of the pending messages that are in partitions of which it has
	// never told how far it is: where it goes on after a restart is for itself to say.
	Unmarked []Place
	// Durable: it stays when nobody uses it. Attended: somebody waits for its next
	// message.
	Durable, Attended bool
}

// Place is where a broker keeps a message that counts by partition.
type Place struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Member is a client in a group of consumers, by the id that the group has for it.
type Member struct{ Group, ID string }

// LongestAckWait is the longest of the consumers'; 0 when there is none.
func LongestAckWait(consumers []Consumer) time.Duration {
	var longest time.Duration
	for _, c := range consumers {
		longest = max(longest, c.AckWait)
	}
	return longest
}
