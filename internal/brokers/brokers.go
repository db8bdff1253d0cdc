// Package brokers describes each kind of broker once, as plain data. Other packages read a
// field of a [Descriptor] and do not compare kinds. The package imports no server and no
// client library, so that a manifest can be checked without them.
//
// A new kind needs a descriptor in [All], a package beside internal/stack/natsbroker, and a
// row in internal/stack/driver that names that package.
package brokers

import (
	"slices"
	"time"
)

// Kind names a broker, as the manifest's broker.kind does.
type Kind string

// The kinds of broker.
const (
	NATS     Kind = "nats"
	RabbitMQ Kind = "rabbitmq"
	Kafka    Kind = "kafka"
	SQS      Kind = "sqs"

	// Default is the broker of a manifest that names none.
	Default = NATS
)

// Descriptor holds the facts about one kind of broker. The zero value of a field means
// that the broker does not have the feature.
type Descriptor struct {
	Kind Kind
	// Title is the product's name, for people.
	Title string
	// Scheme begins the URL with which --broker names a running server.
	Scheme string
	// ClientScheme begins the URL that the roles of a target get.
	ClientScheme string
	// Port is where clients expect the server by default.
	Port string
	// Image is the container image that the harness runs by default.
	Image string
	// Compose says how to recognize the server in a compose file.
	Compose Compose

	// TopicNoun says what an entry of broker.topics is, for messages: "a subject".
	TopicNoun string
	// CheckTopic returns an error that says how to fix an invalid entry of broker.topics.
	CheckTopic func(name string) error

	// HasStreams means that the broker stores only the messages whose subject a stream
	// covers. The manifest key broker.stream applies.
	HasStreams bool
	// HasExchanges means that the broker drops a message unless a queue is bound to the
	// exchange that the message was published to.
	HasExchanges bool
	// HasVirtualHosts means that each trial has a virtual host, which clients must name.
	HasVirtualHosts bool
	// HasConsumerGroups means that a consumer joins a group and commits offsets.
	HasConsumerGroups bool
	// HasFIFOQueues means that the manifest key broker.deduplication-scope applies.
	HasFIFOQueues bool

	// AutoCommitInterval is how often clients commit their offsets by default.
	AutoCommitInterval time.Duration
	// ConnectsOnDemand means that clients connect only when they have a request to send.
	ConnectsOnDemand bool
}

// Compose describes a broker as a service of a compose file.
type Compose struct {
	// Images are the names of the broker's images, without registry and tag.
	Images []string
	// Schemes begin the URLs that the URL of the harness's broker can replace.
	Schemes []string
	// Port is the port that all those images listen on. It is empty if they differ.
	Port string
	// NameHints begin the words that mark an environment variable as a setting for this broker.
	NameHints []string
	// User, Password and VirtualHost say where the service configures its login.
	User, Password, VirtualHost Setting
}

// Setting says where a compose service sets a value: in a flag of its command, or else in
// the first of the variables that is not empty. Otherwise the default applies.
type Setting struct {
	Flag      string
	Variables []string
	Default   string
}

// All returns the descriptors, in the order in which messages list them.
func All() []Descriptor { return []Descriptor{nats(), rabbitMQ(), kafka(), sqs()} }

// Find returns the first descriptor that matches.
func Find(matches func(Descriptor) bool) (Descriptor, bool) {
	all := All()
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i], true
	}
	return Descriptor{}, false
}

// Of returns the descriptor for a manifest's broker.kind. An empty or unknown kind gets
// the descriptor of [Default]: check a user's input against [Kinds] first.
func Of[K ~string](kind K) Descriptor {
	if d, ok := Find(func(d Descriptor) bool { return d.Kind == Kind(kind) }); ok {
		return d
	}
	return Of(Default)
}

// Kinds returns the valid values of broker.kind.
func Kinds() []string { return collect(func(d Descriptor) string { return string(d.Kind) }) }

// Schemes returns the schemes of the URLs that --broker accepts.
func Schemes() []string { return collect(func(d Descriptor) string { return d.Scheme }) }

func collect(field func(Descriptor) string) (values []string) {
	for _, d := range All() {
		values = append(values, field(d))
	}
	return values
}
