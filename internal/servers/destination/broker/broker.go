// Package broker defines what every broker offers to a job: a server that faults can kill and restart, a fresh
// [Stream] for each trial, and the log of that stream. Each broker is implemented in a package beside this one.
package broker

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Broker is a job's message broker. Its methods are safe for concurrent use.
type Broker interface {
	// Descriptor returns the facts about this kind of broker.
	Descriptor() brokers.Descriptor
	// Codec returns a function that creates a protocol decoder for each connection through one proxy. Call Codec
	// once for each proxy, because the decoders of one proxy may share state.
	Codec() func() frame.Conversation
	// Version returns the server's version.
	Version() string
	// Addr returns the host:port at which clients reach the server without a proxy.
	Addr() string
	// URL returns the URL for a direct connection, with credentials.
	URL() string
	// IsManaged reports whether the harness started the server. Kill and Restart work only on such a server.
	IsManaged() bool
	// TakeOver reports whether no other job shares the server. If so, none will from now on. A shared server cannot be ended.
	TakeOver() bool
	// LocalPID returns the id of the server's process, or 0 if it has no process of its own on this machine.
	LocalPID() int
	// NewStream creates the stream that a trial publishes to. The caller must drop the stream.
	NewStream(ctx context.Context, l Layout) (Stream, error)
	// UnproxiedConnections lists the client connections that come neither from the harness nor from a trial's
	// proxy. Each entry has the form "a connection to the broker by ...". The argument proxiedIDs holds the ids
	// that the server gave to the proxied connections. The error wraps server.ErrUnknown if the connections cannot
	// be listed.
	UnproxiedConnections(ctx context.Context, proxiedIDs []uint64) ([]string, error)
	// Kill sends SIGKILL to a managed server and waits until it is dead. For an external server the error wraps
	// server.ErrNotManaged.
	Kill() error
	// RequestShutdown asks a managed server to shut down in order. The channel of Done is closed when it has exited.
	RequestShutdown() error
	Done() <-chan struct{}
	// Restart kills a managed server if it is running, starts it on the same port and data, and waits until it
	// accepts connections.
	Restart(ctx context.Context) error
	// Check returns an error if a managed server is not running.
	Check() error
	// Close disconnects from the broker. It also stops a managed server, whose data is then lost. Close does not
	// drop streams.
	Close() error
}

// Layout lists the topics and queues that must exist on the broker before the target's processes start.
type Layout struct {
	// Topics are the destinations of messages: NATS subjects, RabbitMQ exchanges, Kafka topics or SQS queues. If
	// the list is empty, the stream gets one generated topic. Most servers do not let two streams share a topic
	// name, so drop the previous trial's stream first.
	Topics []string
	// TargetStreamName is the name of a NATS stream that the target creates itself. That stream does not exist before the
	// target's processes start.
	TargetStreamName string
	// ExistingStreamName is the name of the NATS stream that the harness creates. The default is a generated name.
	ExistingStreamName string
	// ExchangeType is the type of the RabbitMQ exchanges. The default is "topic".
	ExchangeType string
	// DeduplicationScope is the value of the SQS attribute DeduplicationScope for FIFO queues. The default is
	// "queue".
	DeduplicationScope string
	// Queues are RabbitMQ queues that receive everything published to the topics. Other brokers ignore them.
	Queues []string
	// BuiltinConsumerQueue is the queue in Queues that the built-in consumer has to itself, if there is that consumer.
	BuiltinConsumerQueue string
	// DeliveryLimitByQuorumQueue is a map from the name of each quorum queue to its delivery limit. A limit of 0 means the default
	// limit of RabbitMQ 4.
	DeliveryLimitByQuorumQueue map[string]int
	// AnswerStatus and AnswerBody replace the defaults with which an HTTP endpoint accepts an event.
	AnswerStatus int
	AnswerBody   string
}

// BuiltinConsumerReads reports whether the built-in consumer is to get the messages that are published to a topic.
func (l Layout) BuiltinConsumerReads(topic string) bool {
	return l.BuiltinConsumerQueue != "" && (len(l.Topics) == 0 || Names(l.Topics).Matches(topic))
}

// Stream holds the topics and queues to which the events of one trial are published.
type Stream interface {
	// Name returns the stream's name on the server.
	Name() string
	// Topics returns the names of the stream's topics. A name may be a pattern with wildcards.
	Topics() []string
	// Topic returns the topic that publishers should use.
	Topic() string
	// Address returns the URL and credentials with which a client reaches the stream through the given host:port.
	// An empty addr means the server's own address.
	Address(addr string) Address
	// Log reads the broker's log, starting at the given sequence number. Both 0 and 1 mean the beginning of the
	// log.
	Log(ctx context.Context, from uint64) (Log, error)
	// Consumers lists the consumers of the stream.
	Consumers(ctx context.Context) ([]Consumer, error)
	// ForceRedelivery makes the broker redeliver unacknowledged messages within the given time, even if their
	// consumers asked for a longer wait.
	ForceRedelivery(ctx context.Context, within time.Duration) error
	// RemoveMembers removes dead members from their consumer groups, as the broker would do after their session
	// timeout. The caller must be sure that the members are dead. On a broker without consumer groups,
	// RemoveMembers does nothing.
	RemoveMembers(ctx context.Context, dead []Member) error
	// Drop removes the stream with its consumers. A second call does nothing.
	Drop(ctx context.Context) error
}

// PublishObserver is a [Stream] whose broker reports each published message, but not whether a queue accepted the
// message. The proxies see on the clients' connections whether a queue accepted the message, and tell the stream.
type PublishObserver interface {
	// ObservePublish is called before a message goes to the broker. If inTransaction is true, the broker holds the
	// message until the client commits. The caller calls resolve when the connection shows whether a queue
	// accepted the message. If a transaction never commits, resolve may never be called.
	ObservePublish(m Message, inTransaction bool) (resolve func(accepted bool))
}

// Extender is a [Stream] that can get further topics while its clients stay connected.
type Extender interface {
	// Extend returns the stream for a layout that has at least the present topics. Dropping either stream drops both.
	Extend(ctx context.Context, l Layout) (Stream, error)
}

// Inventoried is a [Stream] that can tell what it loses in a restart of the broker, and by which setting.
type Inventoried interface {
	// TakeInventory is called just before the broker ends, while the proxies hold back the clients' requests.
	TakeInventory(ctx context.Context) (server.LossFinder, error)
}

// Deduplicator is a [Stream] that drops a message whose id it has seen within a window of real time.
type Deduplicator interface {
	// ForgetIDsAfter forgets all ids if the window is no longer than the given time. It reports whether it did.
	ForgetIDsAfter(ctx context.Context, sinceLastMessage time.Duration) (bool, error)
}

// Forgetter is a [Stream] that would take a message for one of an earlier trial, if the two were alike.
type Forgetter interface {
	// ForgetMessages gets those of the log since its last call. They stay in the log.
	ForgetMessages(ctx context.Context, stored []Message) error
}

// NackObserver is a [Stream] that has to know when a client requeues a message without counting it as failed.
type NackObserver interface {
	// ObserveNack is called for each basic.nack with requeue. The client must get no further delivery before the
	// call has returned.
	ObserveNack()
}

// DeclarationObserver is a [Stream] that has to know what its clients declare.
type DeclarationObserver interface {
	// ObserveDeclaration is called before the request goes to the broker. On NATS, it is called with the broker's reply.
	ObserveDeclaration(frame.Destination)
}

// KeyValueStore is a [Stream] whose broker also keeps keys, which expire by the real clock.
type KeyValueStore interface {
	// BucketOf returns the bucket that a request uses or a reply describes, or "". The result ttl is nil unless the message shows
	// how long a key lives.
	BucketOf(*frame.Message) (bucket string, ttl *time.Duration)
}

// JobScheduler is a [Stream] that keeps delayed retries together with the service's periodic jobs.
type JobScheduler interface {
	// IgnoreScheduledJobs keeps the jobs that wait now out of [Consumer.MaxRetryDelay]. A daily job would make each missing effect wait a day.
	IgnoreScheduledJobs(ctx context.Context) error
}

// RetryTopicObserver is a [Stream] whose consumers postpone a message by publishing it to a retry topic. Such a
// topic need not be part of the log. The proxies learn the retry topics from the clients' connections.
type RetryTopicObserver interface {
	// ObserveRetryTopics receives a map whose keys are the retry topics that consumers have published to. The
	// value is true if a client has fetched from the topic or is looking for the topic. After this call, unread
	// messages in a retry topic count as pending if a client reads that topic.
	ObserveRetryTopics(fetched map[string]bool)
}

// DeadLetterReader is a [Stream] that can tell what has been set aside.
type DeadLetterReader interface {
	// DeadLetters returns the messages of the included queues or topics that may be dead letters, and leaves them there. It
	// must not be called concurrently.
	DeadLetters(ctx context.Context, includes func(queue string) bool) ([]DeadLetter, error)
}

// MaxDeadLetters is the number of messages after which a look into one queue may stop.
const MaxDeadLetters = 20_000

// DeadLetter is a message in a queue or a topic that no consumer is expected to empty.
type DeadLetter struct {
	Queue   string
	Message Message
	// WasMoved means that the broker has moved the message from another queue.
	WasMoved bool
}

// Address holds what a client needs to connect to a broker.
type Address struct {
	// URL is the broker's URL, including the credentials.
	URL string
	// User and Password are the credentials in the URL. If a NATS server uses a token, User holds the token.
	User, Password string
}

// Message is one entry of the broker's log.
type Message struct {
	// Sequence is the message's position in the broker's log. Some brokers have no single order for the whole
	// stream. For those brokers, the harness numbers the messages from 1, in the order in which it reads them.
	Sequence uint64
	// Topic is the topic that the message was published to. Key is the value that the broker uses to order or
	// route the message.
	Topic, Key string
	// Partition is the part of the stream in which the broker keeps messages in order. It is empty if the whole
	// stream is ordered.
	Partition string
	// BrokerID is the message id in the broker's acknowledgement. It is empty if the broker uses Sequence as the
	// id.
	BrokerID string
	Header   map[string][]string
	Data     []byte
	// StoredAt is when the broker stored the message. It is zero if the broker does not report it.
	StoredAt time.Time
	// ReachedOnlyHarness means that the broker had no queue for the message but that of the built-in consumer.
	ReachedOnlyHarness bool
}

// Log is a part of the broker's log, from a given sequence number to the current end. It includes every message
// that the broker acknowledged before the log was read.
type Log struct {
	Messages []Message
	// LastSequence is the last sequence number that was read.
	LastSequence uint64
	// MissingSequences lists the sequence numbers of messages that the broker no longer has. The broker lost those messages
	// after acknowledging them, or a client deleted them.
	MissingSequences []uint64
	// IsIncomplete means that the log may have more messages that are not visible yet. Such a message stays hidden
	// until a client's transaction ends, or until the broker confirms or refuses the message.
	IsIncomplete bool
	// Unroutable lists the messages that the broker acknowledged although it had no queue for them.
	Unroutable []Message
}

// Consumer is the state of one consumer, as the broker reports it.
type Consumer struct {
	Name string
	// Pending is the number of messages that the broker has not delivered yet. AckPending is the number of
	// messages that are delivered but not acknowledged. Redelivered is the number of unacknowledged messages that
	// were delivered more than once.
	Pending, AckPending, Redelivered int
	// MaxRetryDelay is the longest time that a pending message may have to wait for a delayed retry.
	MaxRetryDelay time.Duration
	// AckWait is how long the broker waits for an acknowledgement before it redelivers. It is 0 if the broker
	// waits until the connection ends.
	AckWait time.Duration
	// RedeliveryAckWait is the acknowledgement timeout for redelivered messages, and replaces AckWait for them. It is set
	// only if the consumer has a separate timeout for each delivery attempt.
	RedeliveryAckWait time.Duration
	// PendingWithoutOffset lists the pending messages in partitions for which the consumer has never committed an offset.
	// The consumer's own settings decide whether it reads those messages after a restart.
	PendingWithoutOffset []RecordPosition
	// Durable means that the broker keeps the consumer while no client is connected. HasReader means that a client
	// is waiting for the next message.
	Durable, HasReader bool
	// IsUntimed means that no timer of the broker redelivers, expires or counts these messages.
	IsUntimed bool
}

// RecordPosition is the location of a message on a broker that has partitions.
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

// ErrorInjector is a stream that injects errors of its own after a connection has ended.
type ErrorInjector interface {
	// AllowError is called when a fault fires, and allows one error for each topic. The end of a connection is no
	// reason alone, because a client may end every connection by itself.
	AllowError()
}
