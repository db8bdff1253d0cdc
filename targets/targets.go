// Package targets describes an outbox to the harness: what to start, how to place orders, and how to read the
// results.
//
// A [Target] is a validated manifest. [Load] reads a target from a file. [Parse] reads a target from text, and
// also accepts roles that are Go functions ([RoleFunc]). docs/reference/manifest.md describes every manifest key. A role
// reads the addresses of the database and the broker from its environment variables.
package targets

import (
	"io/fs"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// These types describe a target. They are aliases, and their fields are documented in the package
// internal/spec/manifest.
type (
	Target         = manifest.Target         // an outbox that can be tested
	Manifest       = manifest.Manifest       // the file that a user writes
	Command        = manifest.Command        // a command that is no role
	Settings       = manifest.Settings       // a file from which a process gets variables
	Schema         = manifest.Schema         // how the database of a trial is created
	DatabaseServer = manifest.DatabaseServer // the kind of database, and its settings
	Postgres       = manifest.Postgres       // the settings of the PostgreSQL server
	Broker         = manifest.Broker         // the kind of broker and its topics
	Destination    = manifest.Destination    // a further place to which the events go
	Queue          = manifest.Queue          // the settings of a RabbitMQ queue
	Answer         = manifest.Answer         // how an HTTP endpoint answers an event
	Process        = manifest.Process        // how a role is started
	Container      = manifest.Container      // the optional container that a role runs in
	Ready          = manifest.Ready          // how the harness detects that a role is ready
	App            = manifest.App            // the role that writes orders
	Request        = manifest.Request        // an HTTP request, a gRPC call or a command
	Requests       = manifest.Requests       // where the owner's requests come from
	TestServers    = manifest.TestServers    // whose servers a test command gets
	Route          = manifest.Route          // what one kind of those requests owes
	Operation      = manifest.Operation      // something else that a client does to an order
	EventState     = manifest.EventState     // how far an earlier event may have come before an operation
	ClockKind      = manifest.ClockKind      // whether trials skip idle time
	Relay          = manifest.Relay          // the role that publishes events
	Debezium       = manifest.Debezium       // a relay that is a Kafka Connect worker
	Consumer       = manifest.Consumer       // the target's own consumer
	Database       = manifest.Database       // a database that a consumer has to itself
	State          = manifest.State          // the queries that judge a consumer by the state that it keeps
	Handlers       = manifest.Handlers       // the handlers of a target without a broker
	Service        = manifest.Service        // a side service that the roles need
	SetupStep      = manifest.SetupStep      // a step that runs before the first order
	EventRules     = manifest.EventRules     // how to read an event of the broker's log
	Format         = manifest.Format         // how the body of a message is encoded
	Alarm          = manifest.Alarm          // what pages somebody when events stop
	Drain          = manifest.Drain          // the delivery deadline
	Limits         = manifest.Limits         // the restrictions that the target documents
	RoleFunc       = manifest.RoleFunc       // a role that is a Go function
	Problem        = manifest.Problem        // one mistake in a manifest, with its position and its fix
	Problems       = manifest.Problems       // the error of Load and Parse for a manifest with mistakes
)

// These constants are the values of Requests.Servers.
const (
	SharedServers = manifest.SharedServers
	OwnServers    = manifest.OwnServers
	EmptyServers  = manifest.EmptyServers
)

// RequestKind says how a request reaches the app.
type RequestKind = manifest.RequestKind

// These constants are the kinds of request.
const (
	RequestHTTP    = manifest.RequestHTTP
	RequestGRPC    = manifest.RequestGRPC
	RequestCommand = manifest.RequestCommand
)

// These constants are the names of the roles. They are the keys of Target.Go, and the first part of an instance's
// name.
const (
	RoleApp      = manifest.RoleApp
	RoleRelay    = manifest.RoleRelay
	RoleConsumer = manifest.RoleConsumer
)

// These environment variables tell a role where the database and the broker are. Every instance gets different
// addresses, because each instance connects through its own proxies.
const (
	EnvDatabaseURL = manifest.EnvDatabaseURL
	EnvPostgresURL = manifest.EnvPostgresURL
	EnvBrokerURL   = manifest.EnvBrokerURL
	EnvTopic       = manifest.EnvTopic
	EnvStream      = manifest.EnvStream
	EnvInstance    = manifest.EnvInstance
	EnvSharedURL   = manifest.EnvSharedURL
	EnvPort        = manifest.EnvPort
)

// Load reads and checks the manifest at path, and the schema files that it names. An error of type [Problems]
// lists every mistake with its position and its fix. Any other error means that the file could not be read.
func Load(path string) (Target, error) { return manifest.Load(path) }

// Parse decodes and validates a manifest that is given as text, such as an embedded manifest. The argument name
// identifies the manifest in error messages. The argument files is the file system that holds the schema files.
// The argument roles holds the roles that are written as Go functions. Such a role needs no start command in the
// manifest. The errors are the same as for [Load].
func Parse(name string, text []byte, files fs.FS, roles map[string]RoleFunc) (Target, error) {
	return manifest.Parse(name, text, files, roles)
}
