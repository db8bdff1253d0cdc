// Package broker defines what every broker offers to a job: a server that faults can kill and restart, a fresh
// [Stream] for each trial, and the log of that stream. Each broker is implemented in a package beside this one.
package broker

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Broker is a job's message broker. Its methods are safe for concurrent use.
type Broker interface {
	// Descriptor returns the facts about this kind of broker.
	Descriptor() brokers.Descriptor
	// Codec returns a function that makes the decoder for each connection of one link.
	// Call Codec once for each link: the connections of a link may share state.
	Codec() func() frame.Conversation
	// Version returns the server's version.
	Version() string
	// Addr returns the host:port at which clients reach the server without a proxy.
	Addr() string
	// URL returns the URL for a direct connection, with credentials.
	URL() string
	// IsManaged reports whether the harness started the server. Kill and Restart work only then.
	IsManaged() bool
	// NewStream creates the stream that a trial publishes to. The caller drops it.
	NewStream(ctx context.Context, l Layout) (Stream, error)
	// UnproxiedConnections describes each client connection that comes neither from the harness nor from a trial's
	// proxy, as "a connection to the broker by ...". proxiedIDs are the ids that the server gave to the proxied
	// connections. The error wraps server.ErrUnknown if the connections cannot be listed.
	UnproxiedConnections(ctx context.Context, proxiedIDs []uint64) ([]string, error)
	// Kill sends SIGKILL to a managed server and waits until it is dead. For an external server the error wraps
	// server.ErrNotManaged.
	Kill() error
	// Restart kills a managed server if it is running, starts it on the same port and data, and waits until it
	// accepts connections.
	Restart(ctx context.Context) error
	// Check returns an error if a managed server is not running.
	Check() error
	// Close disconnects and stops a managed server, whose data is then lost. It does not drop streams.
	Close() error
}

// Layout lists what must exist on the broker before the roles of a trial start.
type Layout struct {
	// Topics are the destinations of messages: NATS subjects, RabbitMQ exchanges, Kafka topics or SQS queues. If
	// the list is empty, the stream gets one generated topic. Most servers do not let two streams share a topic
	// name, so drop the previous trial's stream first.
	Topics []string
	// Stream names a NATS stream that the target creates itself. That stream does not exist before the roles
	// start.
	Stream string
	// ExchangeType is the type of the RabbitMQ exchanges. Empty means topic.
	ExchangeType string
	// DeduplicationScope is the SQS attribute of that name, for FIFO queues. Empty means queue.
	DeduplicationScope string
	// Queues are RabbitMQ queues that receive everything published to the topics. Other brokers ignore them.
	Queues []string
	// Quorum maps the names of quorum queues to their delivery limits. A limit of 0 means the default of RabbitMQ
	// 4.
	Quorum map[string]int
}

// Stream is the destination for the events of one trial, together with everything that the broker needs for it.
type Stream interface {
	// Name returns the stream's name on the server.
	Name() string
	// Topics returns the topics that the stream covers, including patterns.
	Topics() []string
	// Topic returns the topic that publishers should use.
	Topic() string
	// Address returns how a client reaches the stream through the given host:port. An empty addr means the
	// server's own address.
	Address(addr string) Address
	// Log reads the broker's log, starting at a position. Both 0 and 1 mean the beginning.
	Log(ctx context.Context, from uint64) (Log, error)
	// Consumers lists the consumers of the stream.
	Consumers(ctx context.Context) ([]Consumer, error)
	// ForceRedelivery makes the broker redeliver unacknowledged messages within the given time, even if their
	// consumers asked for a longer wait.
	ForceRedelivery(ctx context.Context, within time.Duration) error
	// RemoveMembers removes dead members from their consumer groups, as the broker would do after their session
	// timeout. The members must really be dead. A broker without consumer groups does nothing.
	RemoveMembers(ctx context.Context, dead []Member) error
	// Drop removes the stream with its consumers. A second call does nothing.
	Drop(ctx context.Context) error
}

// PublishObserver is a [Stream] whose broker reports what was published, but not whether a queue accepted it. The
// proxies see that on the clients' connections and pass it on.
type PublishObserver interface {
	// ObservePublish is called before a message goes to the broker. inTransaction means that the message waits
	// there for a commit. The caller calls resolve when the connection shows whether a queue accepted the message.
	// If a transaction never commits, resolve may never be called.
	ObservePublish(m Message, inTransaction bool) (resolve func(accepted bool))
}

// RetryTopicObserver is a [Stream] whose consumers postpone a message by publishing it to a retry topic. Such a
// topic need not be part of the log. The proxies learn the retry topics from the clients' connections.
type RetryTopicObserver interface {
	// ObserveRetryTopics receives the topics that consumers have published to. A topic maps to true if a client
	// has fetched from it or is looking for it. From then on, messages that wait there for a reader count as
	// pending.
	ObserveRetryTopics(fetched map[string]bool)
}

// Address holds what a client needs to connect to a broker.
type Address struct {
	// URL includes the credentials.
	URL string
	// User and Password are the credentials in the URL. A NATS token is in User.
	User, Password string
}

// Message is one entry of the broker's log.
type Message struct {
	// Sequence is the message's position in the broker's log. If the broker has no single order for the stream,
	// messages are numbered from 1 as the harness reads them.
	Sequence uint64
	// Topic is where the message was published. Key is what the broker orders or routes it by.
	Topic, Key string
	// Partition is the part of the stream in which the broker keeps messages in order. It is empty if the whole
	// stream is ordered.
	Partition string
	// BrokerID is the id that the broker gave in its acknowledgement, if that id is not the sequence.
	BrokerID string
	Header   map[string][]string
	Data     []byte
	// Time is when the broker stored the message. It is zero if the broker does not report it.
	Time time.Time
}

// Log is a part of the broker's log, from some position to the end at the time of reading. It includes every
// message that the broker had acknowledged before.
type Log struct {
	Messages []Message
	// Last is the last position that was read.
	Last uint64
	// Missing lists positions that the broker assigned but no longer holds. The broker lost those messages after
	// acknowledging them, or a client deleted them.
	Missing []uint64
	// Incomplete means that there may be hidden messages after Last. They become visible when a client's
	// transaction ends, or when the broker confirms or refuses them.
	Incomplete bool
	// Unroutable are messages that the broker acknowledged although it had no queue for them.
	Unroutable []Message
}

// Consumer is the state of one consumer, as the broker reports it.
type Consumer struct {
	Name string
	// Pending counts the messages that the broker has not delivered yet. AckPending counts those that are
	// delivered but not acknowledged. Redelivered counts the unacknowledged messages that were delivered more than
	// once.
	Pending, AckPending, Redelivered int
	// Delay is the longest time for which a pending message may be held back for a delayed retry.
	Delay time.Duration
	// AckWait is how long the broker waits for an acknowledgement before it redelivers. It is 0 if the broker
	// waits until the connection ends.
	AckWait time.Duration
	// Backoff replaces AckWait for redelivered messages, if the consumer has a separate wait for each delivery.
	Backoff time.Duration
	// WithoutOffset lists the pending messages in partitions for which the consumer has never committed an offset.
	// After a restart, the consumer's own settings decide whether it reads them.
	WithoutOffset []RecordPosition
	// Durable means that the consumer survives without clients. HasReader means that a client is waiting for the
	// next message.
	Durable, HasReader bool
}

// RecordPosition locates a message on a broker that has partitions.
type RecordPosition struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Member is a client in a consumer group, with the id that the group gave it.
type Member struct{ Group, ID string }

// LongestAckWait returns the longest AckWait of the consumers, or 0 if there are none.
func LongestAckWait(consumers []Consumer) time.Duration {
	var longest time.Duration
	for _, c := range consumers {
		longest = max(longest, c.AckWait)
	}
	return longest
}
