// Package manifest defines the manifest, which describes a target to the harness. It reads and
// checks manifests, expands their templates, and applies their rules to events and responses.
//
// Three packages below this one each do one part: yamlfile decodes the YAML, fieldrule finds
// values in messages, and compose reads Docker Compose files.
package manifest

import (
	"context"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Manifest describes an outbox implementation to the harness: what to start, how to place orders, and how to read
// the results. A user writes the manifest as a YAML file (see docs/reference/manifest.md).
type Manifest struct {
	// Name is the name of the target in reports.
	Name string `yaml:"name"`
	// Isolate runs each of the target's processes in a network of its own, in which the addresses and logins that
	// the program uses by itself lead to the trial's servers. See docs/guides/isolate.md.
	Isolate bool `yaml:"isolate,omitempty"`
	// Protocols is a map from an address to the server whose greeting its clients wait for: mysql, nats, smtp, or other for none.
	// It needs Isolate.
	Protocols map[string]string `json:",omitempty" yaml:"protocols,omitempty"`
	// Unpack runs each image as a process of this machine, and not in the container engine. It needs Isolate. See
	// docs/guides/containers.md.
	Unpack bool `json:",omitempty" yaml:"unpack,omitempty"`
	// ServerImages is a map from a kind of database or broker to the image that has its programs. They run as processes of this machine.
	ServerImages map[string]string `json:",omitempty" yaml:"server-images,omitempty"`
	// TLS makes the proxies offer TLS beside plain text, with an authority that only the target's processes trust. See
	// docs/guides/tls.md.
	TLS bool `yaml:"tls,omitempty"`
	// Build is a list of commands that run once, in order, before anything else.
	Build []Command `yaml:"build,omitempty"`
	// Schema says how to create the template database. Each trial gets a copy of that database.
	Schema Schema `yaml:"schema,omitempty"`
	// Database holds the kind of database. The zero value means PostgreSQL.
	Database DatabaseServer `yaml:"database,omitempty"`
	// Postgres holds settings in the same way as Database, and only for PostgreSQL.
	Postgres Postgres `yaml:"postgres,omitempty"`
	// Broker holds the kind of broker and the topics. The zero value means NATS with a new topic for each trial.
	Broker   Broker    `yaml:"broker,omitempty"`
	App      App       `yaml:"app"`
	Relay    Relay     `yaml:"relay"`
	Consumer *Consumer `yaml:"consumer,omitempty"`
	// Consumers takes the place of Consumer if several programs apply the events. It is a map from a program's name.
	Consumers map[string]Consumer `yaml:"consumers,omitempty"`
	// Destinations is a map from a name to a further place to which the events go, beside Broker.
	Destinations map[string]Destination `json:",omitempty" yaml:"destinations,omitempty"`
	// State holds two queries that judge a consumer by the state that it keeps. It is nil for most targets.
	State *State `yaml:"state,omitempty"`
	// Handlers says how to read the effects of a target without a broker. It is set only with "broker: none".
	Handlers *Handlers `yaml:"handlers,omitempty"`
	// Services is a map from a name to a side service that the roles need, such as Redis.
	Services map[string]Service `yaml:"services,omitempty"`
	// NotStarted is a map from a process of the service that no trial starts to the reason. Only reports use it.
	NotStarted map[string]string `json:",omitempty" yaml:"not-started,omitempty"`
	// Setup lists the steps that run once in each trial, before the first order.
	Setup []SetupStep `yaml:"setup,omitempty"`
	// Requests says where the owner's requests come from. Routes is a map from the name of a route to what it owes.
	Requests *Requests        `json:",omitempty" yaml:"requests,omitempty"`
	Routes   map[string]Route `json:",omitempty" yaml:"routes,omitempty"`
	// Committed is an SQL query that returns the committed orders. The query selects the order's name, such as o1,
	// and optionally the row's own id.
	Committed string `yaml:"committed"`
	// Operations is a map from a name to something else that a client does to an order, such as a payment.
	Operations map[string]Operation `yaml:"operations,omitempty"`
	// Outbox names the tables that hold the events. It is needed only if a run does not find them by itself.
	Outbox []string `yaml:"outbox,omitempty"`
	// Pending is a query that counts the events that the relay has not published yet.
	Pending string     `yaml:"pending,omitempty"`
	Event   EventRules `yaml:"event,omitempty"`
	// Drain is the delivery deadline. A healthy outbox must publish an event within Drain.Polls polls or within
	// Drain.Seconds seconds, whichever is longer.
	Drain  Drain    `yaml:"drain,omitempty"`
	Claims []string `yaml:"claims,omitempty"`
	Limits Limits   `yaml:"limits,omitempty"`
	// Alarm is what pages somebody when events stop. It is nil for most targets.
	Alarm *Alarm `yaml:"alarm,omitempty"`
	// Clock says whether trials skip idle time. The default is [ClockAuto].
	Clock ClockKind `yaml:"clock,omitempty"`
}

// Broker holds the kind of broker and its topics.
type Broker struct {
	// Kind is one of [BrokerKinds].
	Kind string `yaml:"kind,omitempty"`
	// Topics is needed only if the target cannot read its topic from OUTBOXTEST_TOPIC. It lists the NATS subjects
	// (wildcards are allowed), RabbitMQ exchanges, Kafka topics, SQS queues or HTTP paths that the target publishes to.
	Topics []string `yaml:"topics,omitempty"`
	// Stream is the name of the NATS stream that the target creates itself. It is empty if the target uses an
	// existing stream.
	Stream string `yaml:"stream,omitempty"`
	// ExistingStream is the name of a NATS stream that the target expects to exist. The harness creates it for Topics.
	ExistingStream string `yaml:"existing-stream,omitempty"`
	// ExchangeType is the type of the RabbitMQ exchanges in Topics. It is one of [ExchangeTypes], by default
	// topic.
	ExchangeType string `yaml:"exchange-type,omitempty"`
	// DeduplicationScope says where the SQS FIFO queues in Topics look for duplicates: queue (the default) or
	// messageGroup.
	DeduplicationScope string `yaml:"deduplication-scope,omitempty"`
	// Queues are RabbitMQ queues that the harness creates before the target starts. They receive everything that
	// is published to the topics.
	Queues []string `yaml:"queues,omitempty"`
	// QueuesAs is like Queues, but is a map from each queue's name to its settings.
	QueuesAs map[string]Queue `yaml:"queues,omitempty" hint:"write the names: [kitchen]; or what each of them is: {kitchen: quorum}"`
	// Answer is how an HTTP endpoint answers an event that it accepts.
	Answer Answer `yaml:"answer,omitempty"`
}

// Answer is a response of the HTTP endpoint. The default is the status 200 with an empty JSON object.
type Answer struct {
	Status int    `yaml:"status,omitempty"`
	Body   string `yaml:"body,omitempty"`
	// Service names a side service, such as the user's mock, that answers every request.
	Service string `yaml:"service,omitempty"`
}

// Queue holds the settings that a RabbitMQ queue has in production.
type Queue struct {
	// Type is one of [QueueTypes]. The default is classic.
	Type string `yaml:"type,omitempty"`
	// DeliveryLimit is the number of times that a quorum queue redelivers a message before dropping it. With 0,
	// RabbitMQ's default limit applies.
	DeliveryLimit int `yaml:"delivery-limit,omitempty"`
}

// Process returns the process of a role, or of a side service by its [ServiceKey]. It returns the zero Process if the
// target has none of that name.
func (m Manifest) Process(role string) Process {
	if name, isService := strings.CutPrefix(role, ServiceKey("")); isService {
		return m.Services[name].Process
	}
	switch {
	case role == RoleApp:
		return m.App.Process
	case role == RoleRelay:
		return m.Relay.Process
	}
	for _, c := range ConsumersOf(m) {
		if c.Key == role {
			return c.Process
		}
	}
	return Process{}
}

// HasBuiltinConsumer reports whether the harness plays the consumer. It does so if the manifest has none, unless
// messages end at the destination, or the manifest has only routes.
func (m Manifest) HasBuiltinConsumer() bool {
	return !HasOwnConsumer(m) && !brokers.Of(m.Broker.Kind).IsFinal && !HasOnlyRoutes(m)
}

// PoolerTransaction is the value of [Process.Pooler] for PgBouncer in transaction mode.
const PoolerTransaction = "transaction"

// Process describes how a role is started.
type Process struct {
	// Start is the command and its arguments, which may contain templates. A role that is a Go function has no
	// command.
	Start []string `yaml:"start,omitempty"`
	// Dir is the working directory, relative to the manifest. The default is the manifest's folder.
	Dir string `yaml:"dir,omitempty"`
	// Settings lists the files that give variables. A later file replaces the values of an earlier one, and Env replaces all.
	Settings []Settings `json:",omitempty" yaml:"settings,omitempty"`
	// Env holds extra environment variables for the process. The values may contain templates.
	Env map[string]string `yaml:"env,omitempty"`
	// Files is a map from a relative path, with forward slashes, to the content of a file. The content may contain
	// templates. Each instance gets these files in its own folder, {{.Files}}.
	Files map[string]string `yaml:"files,omitempty"`
	// Beside lists further commands that start and end with each instance, such as one that frees old claims.
	Beside []Command `json:",omitempty" yaml:"beside,omitempty"`
	// Replicas is the number of instances; 0 means 1.
	Replicas int `yaml:"replicas,omitempty"`
	// Ready says how the harness detects that an instance is ready. With the zero value, an instance is ready as
	// soon as it has started.
	Ready Ready `yaml:"ready,omitempty"`
	// ReadyWithin is how many seconds an instance may take to become ready. For the default, see
	// [Process.StartBudget].
	ReadyWithin float64 `yaml:"ready-within,omitempty"`
	// Pooler puts PgBouncer between the role and PostgreSQL. Its only value is [PoolerTransaction].
	Pooler string `yaml:"pooler,omitempty"`
	// Container is set if the role runs in a container. Start is then an optional command in the container, and
	// Dir is a path in the container.
	Container `yaml:",inline"`
}

// App is the role that writes orders. Exactly one of Stdio, Place and SQL is
// set.
type App struct {
	Process `yaml:",inline"`
	// Stdio means that the app reads each order as a line of JSON and answers with a line of JSON. See
	// docs/reference/stdio.md.
	Stdio bool `yaml:"stdio,omitempty"`
	// Place is the list of HTTP requests that place one order. The response to the last request tells the harness
	// whether the order succeeded. Status 202 means that the order is accepted, but may not be committed yet.
	Place []Request `yaml:"place,omitempty"`
	// Abort means that an app with Stdio can be asked to roll an order back.
	Abort bool `yaml:"abort,omitempty"`
	// AbortBy is the list of HTTP requests that make the app roll one order back. The once-per-customer requests
	// of Place are sent before these requests.
	AbortBy []Request `yaml:"abort,omitempty" hint:"write true if the app has stdio, or the request that makes it roll back: {http: POST /orders, body: '...'}"`
	// SQL is a list of statements that write one order, and may contain templates. The harness's own app process
	// runs the statements in one transaction for each order.
	SQL []string `yaml:"sql,omitempty"`
}

// Relay is the role that publishes events. InApp (written "relay: app") means that the app's process is also the
// relay.
type Relay struct {
	Process `yaml:",inline"`
	InApp   bool `yaml:"-"`
	// Debezium makes the relay a Kafka Connect worker, which the harness installs and starts.
	Debezium Debezium `yaml:"debezium,omitempty"`
	// Every is set for a relay that works once and ends. It is the period at which a scheduler runs it in production. See
	// docs/guides/scheduled.md.
	Every time.Duration `yaml:"every,omitempty"`
	// Request is what the scheduler sends to the app, in place of starting a command. It implies InApp.
	Request *Request `yaml:"request,omitempty"`
}

// Debezium describes a Kafka Connect worker that runs a connector of Debezium. See docs/destinations/debezium.md.
type Debezium struct {
	// Connector is the path of the JSON file with which the connector is deployed.
	Connector string `yaml:"connector"`
	// Worker holds settings of the worker, by their names in connect-distributed.properties.
	Worker map[string]string `yaml:"worker,omitempty"`
}

// IsSet reports whether the relay is such a worker.
func (d Debezium) IsSet() bool { return d.Connector != "" || len(d.Worker) > 0 }

// Consumer is the target's own consumer, if it has one.
type Consumer struct {
	Process `yaml:",inline"`
	// In is "app" or "relay" if the consumer runs in that role's process, and has none of its own.
	In string `yaml:"in,omitempty"`
	// Effects lists what the consumer commits for each event, such as "insert invoices". It takes the place of Names, Applied
	// and Events. See docs/guides/consumers.md.
	Effects []string `yaml:"effects,omitempty"`
	// EffectsByType is like Effects, but is a map from the type of an event.
	EffectsByType map[string][]string `yaml:"effects,omitempty" hint:"write what each event causes: [insert invoices]; or what each type does: {OrderPaid: [insert invoices]}"`
	// Names is the list of consumers whose effects the harness checks. Each name must be spelled exactly as the
	// query in Applied returns it.
	Names []string `yaml:"names,omitempty"`
	// Applied is a query that selects the event id, the consumer, and the number of effects. A manifest that has
	// [Manifest.State] may leave out both Names and Applied.
	Applied string `yaml:"applied,omitempty"`
	// Events holds the types of the events that each of Names applies. A name without an entry applies every event.
	Events map[string][]string `yaml:"events,omitempty"`
	// Database is nil unless the consumer has a database of its own. Applied and [State.Actual] then read that database.
	Database *Database `yaml:"database,omitempty"`
	// State is [Manifest.State] for this program alone.
	State *State `yaml:"state,omitempty"`
}

// Handlers describes the functions that a relay calls for each event, in place of publishing it. See docs/destinations/handlers.md.
type Handlers struct {
	// Effects holds what each handler commits, such as "insert invoices". It takes the place of Names and Applied.
	Effects map[string]string `yaml:"effects,omitempty"`
	// Names lists the handlers, spelled as the query in Applied returns them. Each has to leave one effect for each
	// committed order.
	Names []string `yaml:"names"`
	// Applied is a query that selects the order, the handler, and the number of effects. The order is its name, its
	// UUID, or the id of its row.
	Applied string `yaml:"applied"`
}

// EventRules says how to extract an event's fields from a message in the broker's log. Each field except When
// and Format holds a field rule, such as body:$.order. See docs/guides/events.md.
type EventRules struct {
	// Each is the rule that selects the array of events, if one message holds several events. Rules that read the
	// body then apply to each element of that array.
	Each string `yaml:"each,omitempty"`
	// Order is the rule that selects the order's name, the order's UUID, or the id of the order's row. ID is the
	// rule that selects the event's id.
	Order string `yaml:"order"`
	ID    string `yaml:"id"`
	Key   string `yaml:"key,omitempty"`
	// Row is set if Order selects the key of another row that was added with the order. It is a table and a column, as in notifications.id.
	Row string `yaml:"row,omitempty"`
	// Type is the rule that selects the event's type, by which [Operation.Events] names it.
	Type string `yaml:"type,omitempty"`
	// Sequence is the rule that selects the event's sequence number among the events of the same order or key.
	Sequence string `yaml:"sequence,omitempty"`
	// When is an optional condition that selects the messages that are events, such as body:$.type == OrderPlaced.
	When string `yaml:"when,omitempty"`
	// Format says how to decode a body that is not plain JSON, before the rules read it.
	Format Format `yaml:"format,omitempty"`
}

// Drain is the delivery deadline of a manifest.
type Drain struct {
	Polls   int     `yaml:"polls,omitempty"`
	Seconds float64 `yaml:"seconds,omitempty"`
	// IsDefault is set by [Target.WithDefaults] if the manifest has neither key.
	IsDefault bool `yaml:"-"`
}

// IsStated reports whether the user has chosen the deadline.
func (d Drain) IsStated() bool {
	return d != Drain{} && d != Drain{Polls: defaultDrainPolls, Seconds: defaultDrainSeconds, IsDefault: true}
}

// Time returns Seconds as a duration.
func (d Drain) Time() time.Duration { return time.Duration(d.Seconds * float64(time.Second)) }

// Limits are the restrictions that the target's documentation states.
type Limits struct {
	// Replicas is the largest number of relays that may run at once. 0 means no limit.
	Replicas int `yaml:"replicas,omitempty"`
	// Partitioned means that each relay publishes its own part of the events. The harness then starts all relays,
	// even if a scenario asks for fewer.
	Partitioned bool `yaml:"partitioned,omitempty"`
	// Ordering is "none" if events may be published in any order.
	Ordering string `yaml:"ordering,omitempty"`
	// ExitsOnError means that a role exits when a server fails, and expects a supervisor to restart it.
	ExitsOnError bool `yaml:"exits-on-error,omitempty"`
	// GivesUp is for a sender that stops after some failed attempts by design. It is a query that returns the orders whose
	// event the sender has given up.
	GivesUp string `yaml:"gives-up,omitempty"`
	// DeadLetters names the queues or topics in which a consumer may park an event after a failure, with commas between them.
	DeadLetters string `yaml:"dead-letters,omitempty"` // a list would end the comparability of this released type
}

// DeadLetterQueues returns the names in DeadLetters.
func (l Limits) DeadLetterQueues() (names []string) {
	for name := range strings.SplitSeq(l.DeadLetters, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// orderingNone is the only valid value of Limits.Ordering.
const orderingNone = "none"

// RoleFunc is a role that is written as a Go function. It runs in its own process, reads its addresses from the
// OUTBOXTEST_ variables, and returns when the role ends. The harness kills the process instead of cancelling the
// context.
type RoleFunc func(ctx context.Context) error

// Target is a manifest that has been read and checked, with everything that is needed to run it.
type Target struct {
	Manifest
	// Dir is the folder that the manifest's relative paths start from.
	Dir string
	// Ref is the target's name in a scenario file: the name of a built-in target, or the manifest's path. If Ref
	// is empty, scenario files name no target.
	Ref string
	// SchemaSQL is the text of the schema files. For a file of 4 MiB or more, and for an archive, it has a line that refers to the file.
	SchemaSQL []string
	// MySQLSchemaSQL replaces SchemaSQL when an option moves the target to MySQL or MariaDB. No key of a manifest sets it.
	MySQLSchemaSQL []string
	// ConsumerSchemaSQL is the same for the consumers' own databases, by the consumer's key in the manifest.
	ConsumerSchemaSQL map[string][]string
	// ConnectorJSON is the text of the file Relay.Debezium.Connector.
	ConnectorJSON string
	// Secrets are masked in logs and results, beside those that the harness recognizes. Loading adds each {{.Secret.NAME}}.
	Secrets []string `json:"-"`
	// Go is a map from a role's name (app, relay, consumer or consumers.NAME) to the Go function that implements the role.
	Go map[string]RoleFunc
}

// Relays returns how many relays run when a scenario asks for the given number. If asked is 0, or if the relays
// are partitioned, the manifest's relay.replicas is used instead. The result never exceeds Limits.Replicas. The
// result is 0 if the app's process is also the relay.
func (t Target) Relays(asked int) int {
	if t.Relay.InApp {
		return 0
	}
	n := asked
	if n == 0 || t.Limits.Partitioned {
		n = max(1, t.Relay.Replicas)
	}
	if limit := t.Limits.Replicas; limit > 0 {
		n = min(n, limit)
	}
	return n
}

// CanRunTwoApps reports whether two instances of the app may run at once. They may not if each is also a relay, and only
// one relay is allowed.
func (m Manifest) CanRunTwoApps() bool {
	return !m.Relay.InApp || m.Relay.Request != nil || m.Limits.Replicas != 1
}
