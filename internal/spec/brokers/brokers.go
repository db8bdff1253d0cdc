// Package brokers describes each kind of broker once, as plain data. Other packages read a
// field of a [Descriptor] and do not compare kinds. The package imports no server and no
// client library, so that a manifest can be checked without them.
//
// A new kind needs a file with its descriptor, a line in [All], a package beside internal/servers/destination/natsbroker, and a
// row in internal/servers/destination/driver that names that package.
package brokers

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Kind is the name of a broker product, as written in the manifest key broker.kind.
type Kind string

// Descriptor holds the facts about one kind of broker. The zero value of a field means
// that the broker does not have the feature.
type Descriptor struct {
	Kind Kind
	// DisplayName is the product's name as it is shown to users, for example "RabbitMQ".
	DisplayName string
	// Noun is set for a destination that is no broker.
	Noun Noun
	// ServerURLScheme is the scheme of the URL that a user passes to --broker to use a running server. It is empty if
	// only the harness itself can be the server.
	ServerURLScheme string
	// ClientURLScheme is the scheme of the broker URL that the target's processes get.
	ClientURLScheme string
	// DefaultPort is the broker's default port.
	DefaultPort string
	// DefaultImage is the container image that the harness runs by default.
	DefaultImage string
	// CanBeUnpacked means that the server's programs can come from an image, and run as processes of this machine.
	CanBeUnpacked bool
	// Compose describes how to recognize this broker in a Docker Compose file.
	Compose Compose
	// Opening describes how to recognize a connection to this broker.
	Opening Opening
	// Hints describes how to recognize this broker in the files of a service.
	Hints Hints

	// WordForTopic is what error messages call an entry of broker.topics, for example "a subject".
	WordForTopic string
	// CheckTopic validates an entry of broker.topics. If the entry is invalid, the error says how to fix it.
	CheckTopic func(name string) error

	// IsAbsent means that there is no server, proxy, address or message. The effects of the manifest's handlers take
	// the place of the broker's log.
	IsAbsent bool
	// HasStreams means that the broker stores a message only if a stream covers the message's subject. The
	// manifest key broker.stream applies only to brokers with streams.
	HasStreams bool
	// HasExchanges means that the broker drops a message unless a queue is bound to the
	// exchange that the message was published to.
	HasExchanges bool
	// HasVirtualHosts means that each trial has its own virtual host. Clients must give the name of that virtual
	// host when they connect.
	HasVirtualHosts bool
	// HasConsumerGroups means that a consumer joins a group and commits offsets.
	HasConsumerGroups bool
	// HasFIFOQueues means that the broker has FIFO queues. The manifest key broker.deduplication-scope applies
	// only to brokers with FIFO queues.
	HasFIFOQueues bool
	// HasDeadLetters means that the harness can read the place that the manifest key limits.dead-letters names.
	HasDeadLetters bool
	// HoldsWithoutTimer means that a message usually waits for its consumer with no real timer, so that the clock can skip meanwhile.
	HoldsWithoutTimer bool
	// HasKafkaConnect means that a Kafka Connect worker can publish to the broker, as relay.debezium requires.
	HasKafkaConnect bool
	// MayBeCache means that many services use such a server for other things than events. So neither a connection to it
	// nor a mention in a file shows that it is the destination.
	MayBeCache bool
	// IsWebEndpoint means that any HTTP request may carry an event, and that the manifest key broker.answer applies.
	IsWebEndpoint bool
	// TakesMail means that each message is a mail, which a person reads.
	TakesMail bool
	// IsFinal means that messages end at this destination: nobody subscribes to it, so there is no built-in consumer.
	IsFinal bool
	// HasSharedURL means that services keep the destination's address in their database, so that an instance may dial
	// an address that is not its own.
	HasSharedURL bool
	// CallsConsumer means that the target's consumer is a server, to which the destination passes each request.
	CallsConsumer bool
	// IsEmulatedInMemory means that the harness runs an emulator which would lose everything in a restart.
	IsEmulatedInMemory bool

	// AutoCommitInterval is how often clients commit their offsets by default.
	AutoCommitInterval time.Duration
	// ConnectsOnDemand means that clients connect only when they have a request to send.
	ConnectsOnDemand bool
	// DefaultRefusals are the passing errors with which outboxtest refuses a publish if the user names none. The
	// likeliest one comes first.
	DefaultRefusals []faults.Refusal
	// PoisonRefusal is the error for a message that the broker will never accept.
	PoisonRefusal faults.Refusal
	// Refusals lists all errors with which the broker can answer a publish.
	Refusals func() []Refusal
}

// Compose describes how a broker appears as a service in a Docker Compose file.
type Compose struct {
	// Images are the names of the broker's images, without registry and tag.
	Images []string
	// URLSchemes lists the schemes of this broker's URLs. The harness can replace such a URL with the URL of its own
	// broker.
	URLSchemes []string
	// KeepsURLPath means that the path of such a URL still holds in a trial, as the number of a database does.
	KeepsURLPath bool
	// Port is the port that the broker listens on in all of Images. Port is empty if the images use different
	// ports.
	Port string
	// EnvNameHints are prefixes, such as "RABBIT". An environment variable counts as a setting for this broker if
	// a word in the variable's name begins with one of these prefixes.
	EnvNameHints []string
	// User, Password and VirtualHost describe where the Compose service sets each of these three values.
	User, Password, VirtualHost Setting
}

// Setting describes where a Docker Compose service sets one value, such as a password. The value comes from the
// command-line flag if the service has that flag. Otherwise it comes from the first non-empty environment variable
// in the list, or else from the default.
type Setting struct {
	Flag         string
	EnvVariables []string
	Default      string
}

// Find returns the first descriptor that matches. It builds no later one, because every view of a history looks one up.
func Find(matches func(Descriptor) bool) (Descriptor, bool) {
	for _, build := range builders() {
		if d := build(); matches(d) {
			return d, true
		}
	}
	return Descriptor{}, false
}

// Of returns the descriptor for a manifest's broker.kind. For an empty or unknown kind it returns the descriptor
// of [Default]. So check a user's input against [Kinds] before you call Of.
func Of[K ~string](kind K) Descriptor {
	if d, ok := Find(func(d Descriptor) bool { return d.Kind == cmp.Or(Kind(kind), Default) }); ok {
		return d
	}
	return Of(Default)
}

// Kinds returns the valid values of broker.kind.
func Kinds() []string { return fieldOfEachBroker(func(d Descriptor) string { return string(d.Kind) }) }

// Schemes returns the schemes of the URLs that --broker accepts.
func Schemes() []string {
	return fieldOfEachBroker(func(d Descriptor) string { return d.ServerURLScheme })
}

// DisplayNames returns the names of the brokers that match.
func DisplayNames(matches func(Descriptor) bool) (names []string) {
	for _, d := range All() {
		if matches(d) {
			names = append(names, d.DisplayName)
		}
	}
	return names
}

func fieldOfEachBroker(field func(Descriptor) string) (values []string) {
	for _, d := range All() {
		if value := field(d); value != "" {
			values = append(values, value)
		}
	}
	return values
}
