package frame

import "time"

// Destination says what a client did with one exchange, queue, topic, stream or subject of a broker.
type Destination struct {
	Kind DestinationKind
	Name string
	Use  DestinationUse
	// Type, IsDurable, IsAutoDeleted and HasArguments are the settings with which a client declares an exchange.
	Type                                   string
	IsDurable, IsAutoDeleted, HasArguments bool
	// Subjects are the subjects with which a client creates a stream.
	Subjects []string
	// CreatedAt is set if this declaration has created a stream. It is a time on the server's clock.
	CreatedAt time.Time
}

// DestinationKind is the broker's word for a [Destination].
type DestinationKind string

// These are the kinds of destination of all brokers.
const (
	Exchange DestinationKind = "exchange"
	Queue    DestinationKind = "queue"
	Topic    DestinationKind = "topic"
	Stream   DestinationKind = "stream"
	Subject  DestinationKind = "subject"
)

// DestinationUse is what a client did with a [Destination], or what the broker told it.
type DestinationUse string

// These are the uses of a destination.
const (
	// Declared means that the client asked the broker to create the destination.
	Declared DestinationUse = "declared"
	// Missed means that the broker told the client that the destination does not exist.
	Missed DestinationUse = "missed"
	// MissedAtFirst is like Missed, but the broker has begun to create the destination, and a client that asks again finds it.
	MissedAtFirst DestinationUse = "missed at first"
	// Conflicted means that the broker refused a declaration, because the destination exists with other settings.
	Conflicted DestinationUse = "conflicted"
	// Called means that another client answered a request to a subject, so no stream may store that subject.
	Called DestinationUse = "called"
	// Listed means that the client asked for all destinations. It may then miss one without ever sending its name.
	Listed DestinationUse = "listed"
	// Published means that the client sent a message there. A codec reports that by [Event.Message] alone.
	Published DestinationUse = "published"
)

// BuiltinConsumer describes the harness's own consumer, which stands for the consumers that exist in production.
type BuiltinConsumer struct {
	Queue string
	// Reads reports whether the consumer is to get the messages with this [Message.Subject].
	Reads func(subject string) bool
}

// Feeder is a codec that has to change requests so that the built-in consumer gets a client's messages.
type Feeder interface {
	// Feed is called before the first frame, and only in a trial that has a built-in consumer.
	Feed(BuiltinConsumer)
}
