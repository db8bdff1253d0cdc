package story

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Client says how a client library is made to notice a silent connection.
type Client struct {
	// Name is the library's usual name.
	Name string
	// Fix is one or two sentences that can follow "With NAME, ".
	Fix string
	// nameOnWire is the value of [history.Wire.Client], if that differs from Name.
	nameOnWire string
}

// Clients lists the libraries whose settings a story can name. It has no Kafka client and no NATS library, because
// each of those notices a silent connection with its default settings.
func Clients() []Client {
	return []Client{
		{"libpq (as in psycopg)", "add `keepalives_idle=10 keepalives_interval=5 tcp_user_timeout=20000` to the connection string. " +
			"Keepalives end the wait for a reply, and the user timeout ends a request that never arrives.", "libpq"},
		{"pgx", "give each call a context with a deadline, and set `PingTimeout` if you use pgxpool.", ""},
		{"lib/pq", "pass `Connector.Dialer` a dialer that sets short TCP keepalives and `TCP_USER_TIMEOUT`. A context's deadline does not end its wait for a reply.", ""},
		{"node-postgres", "set `query_timeout`, and discard a client whose query has timed out. A connection that only listens needs `keepAlive` and `keepAliveInitialDelayMillis`.", ""},
		{"postgres.js", "set `query_timeout` and a short `keep_alive`. If your version has no `query_timeout`, give each query a deadline, and end the connection when it passes.", ""},
		{"asyncpg", "set `command_timeout`, and call `terminate()` on a connection whose query has timed out.", ""},
		{"pgJDBC", "set `socketTimeout`, in seconds, to a time that is longer than your longest query.", ""},
		{"Npgsql", "keep `Command Timeout` short and above 0. A connection that only waits for notifications needs `Keepalive`.", ""},
		{"sqlx", "wrap each call in a timeout such as `tokio::time::timeout`. When it expires, `detach()` the connection from its pool and drop it.", ""},
		{"go-sql-driver/mysql", "give each call a context with a deadline, or set `readTimeout` in the DSN.", ""},
		{"Connector/J", "set `socketTimeout`, in milliseconds.", "MySQL Connector/J"},
		{"mysql2", "give each query a `timeout`, and destroy a connection whose query has timed out.", ""},
		{"PyMySQL", "set `read_timeout`.", ""},
		{"pika", "set `heartbeat` in `ConnectionParameters` to a few seconds instead of 0.", "Pika Python Client Library"},
		{"amqplib", "add `?heartbeat=10` to the URL.", ""},
		{"amqp091-go", "set `Config.Heartbeat` to a few seconds, and leave `heartbeat=0` out of the URL.", "AMQP 0.9.1 Client"},
		{"Bunny", "set the option `heartbeat` to a few seconds instead of 0.", ""},
		{"php-amqplib", "set `heartbeat` to a few seconds instead of 0.", "AMQPLib"},
		{"RabbitMQ's Java client", "call `ConnectionFactory.setRequestedHeartbeat` with a few seconds instead of 0.", "RabbitMQ Java"},
		{"RabbitMQ's .NET client", "set `ConnectionFactory.RequestedHeartbeat` to a few seconds instead of 0.", "RabbitMQ .NET"},
		{"Boto3", "set `read_timeout` in `botocore.config.Config` to a little more than the `WaitTimeSeconds` of a poll.", ""},
		{"the AWS SDK for Go", "give each call a context whose deadline is a little later than the `WaitTimeSeconds` of a poll.", "aws-sdk-go-v2"},
		{"the AWS SDK for JavaScript", "set `requestTimeout` and `throwOnRequestTimeout` in the client's `requestHandler`.", "aws-sdk-js"},
		{"the AWS SDK for Java", "set `apiCallAttemptTimeout` to a little more than the `WaitTimeSeconds` of a poll.", "aws-sdk-java"},
	}
}

// silentClientAdvice names the settings of the library whose connections went silent. The advice is general unless all
// of those connections that have a name have the same one.
func (t *orderTrace) silentClientAdvice() string {
	silence := t.firstFault(t.owingRole, faults.Silence)
	if silence == nil {
		return ""
	}
	if name := cmp.Or(libraryOfOpenConnections(t.view.Events, silence), libraryOfLink(t.whole.Events, silence.Fault.On)); name != "" {
		for _, c := range Clients() {
			if cmp.Or(c.nameOnWire, c.Name) == name {
				return "With " + c.Name + ", " + c.Fix
			}
		}
	}
	if history.ServerOf(silence.Fault.On) == faults.Postgres {
		return "TCP keepalives together with TCP_USER_TIMEOUT work too. " + t.view.Database.StatementTimeout + " does not, because the server's error never reaches the client. " +
			"docs/reference/rules.md lists the settings of common clients."
	}
	return ""
}

// libraryOfOpenConnections returns the library of the connections that a fault met, or "" if there is none or more than one.
func libraryOfOpenConnections(h []history.Event, fault *history.Event) string {
	nameByConn := map[int]string{}
	for _, e := range h {
		switch w := e.Wire; {
		case e.Seq > fault.Seq || w == nil || !strings.HasPrefix(w.Link, fault.Fault.On):
		case w.What == history.WireClose:
			delete(nameByConn, w.Conn)
		case w.Client != "":
			nameByConn[w.Conn] = w.Client
		}
	}
	if names := slices.Compact(slices.Sorted(maps.Values(nameByConn))); len(names) == 1 {
		return names[0]
	}
	return ""
}

// libraryOfLink returns the library of a link on which only one library was ever seen, or "". A fault may come before
// a client has shown its habits, and the client shows them after its restart.
func libraryOfLink(h []history.Event, link string) (name string) {
	for _, e := range h {
		if w := e.Wire; w != nil && w.Client != "" && strings.HasPrefix(w.Link, link) {
			if name != "" && name != w.Client {
				return ""
			}
			name = w.Client
		}
	}
	return name
}
