package manifest

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func sortedLines(text string) string {
	lines := strings.Split(text, "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// refusal is a manifest and, line by line, what is said of it. The manifest
// is the sound one with one text replaced.
type refusal struct {
	name     string
	old, new string
	want     string
}

var refusals = []refusal{
	{"nothing at all", sound, "# nothing\n",
		`m.yaml:1:1: the file is empty; write at least name, app, relay, committed and event`},
	{"no mapping", sound, "just words\n",
		`m.yaml:1:1: this is "just words"; write a mapping with some of: name, isolate, protocols, unpack, server-images, tls, build, schema, database, postgres, broker, app, relay, consumer, consumers, destinations, state, handlers, services, not-started, setup, requests, routes, committed, operations, outbox, pending, event, drain, claims, limits, alarm, clock`},
	{"no YAML", "name: my-outbox", "name: [my-outbox",
		`m.yaml:2:1: this is not YAML: ',' or ']' must be specified`},
	{"two documents", "committed:", "---\ncommitted:",
		`m.yaml:14:10: a second document begins here; write only one document in a file`},
	{"a key twice", "  dir: .", "  dir: .\n  dir: sub",
		`m.yaml:6:3: this is not YAML: mapping key "dir" already defined at [5:3]`},
	{"an unknown key at the top", "committed:", "comitted:",
		`m.yaml:13:1: unknown key "comitted"; did you mean "committed"?`},
	{"an unknown key in a role", "  start: [./service", "  strat: [./service",
		`m.yaml:4:3: app: unknown key "strat"; did you mean "start"?`},
	{"an unknown key like nothing", "relay: {start", "relay: {colour: red, start",
		`m.yaml:8:9: relay: unknown key "colour"; known: start, dir, settings, env, files, beside, replicas, ready, ready-within, pooler, image, dockerfile, context, compose, service, port, hosts, debezium, every, request`},
	{"a text for a list", "start: [./relay]", "start: ./relay",
		`m.yaml:8:16: relay.start: this is "./relay"; write a list: [./relay]`},
	{"a list for a text", "applied: SELECT 1", "applied: [SELECT 1]",
		`m.yaml:12:12: consumer.applied: this is a list; write a string`},
	{"a text for a number", "replicas: 2", "replicas: two",
		`m.yaml:8:37: relay.replicas: this is "two"; write a whole number`},
	{"a fraction for a whole number", "replicas: 2", "replicas: 2.5",
		`m.yaml:8:37: relay.replicas: this is "2.5"; write a whole number`},
	{"a text for a truth", "stdio: true", "stdio: 'true'",
		`m.yaml:7:10: app.stdio: this is "true"; write true or false`},
	{"a list for a role", "relay: {start: [./relay], replicas: 2}", "relay: [./relay]",
		`m.yaml:8:8: relay: this is a list; write "relay: app" if the app's process publishes too, or "relay: {start: [./relay]}"`},
	{"a word for the relay", "relay: {start: [./relay], replicas: 2}", "relay: service",
		`m.yaml:8:8: relay: this is "service"; write "relay: app" if the app's process publishes too, or "relay: {start: [./relay]}"`},
	{"an empty relay", "relay: {start: [./relay], replicas: 2}", "relay:",
		`m.yaml:8:7: relay: this is empty; write "relay: app" if the app's process publishes too, or "relay: {start: [./relay]}"`},
	{"a list for the environment", "env: {DATABASE_URL: '{{.Postgres.URL}}', RETRIES: 3}", "env: [A=B]",
		`m.yaml:6:8: app.env: this is a list; write a mapping: {NAME: value}`},
	{"an alias of nothing", "start: [./relay]", "start: *command",
		`m.yaml:8:16: relay.start: alias *command has no anchor before it`},
	{"a tag", "name: my-outbox", "name: !!str my-outbox",
		`m.yaml:1:7: name: YAML tags are not supported; leave out !!str`},
	{"no relay", "relay: {start: [./relay], replicas: 2}\n", "",
		`m.yaml:1:1: relay.start: the key is missing; write the command and its arguments, such as [./service, --verbose], or "relay: app" if the app's process publishes too`},
	{"a name with a slash", "name: my-outbox", "name: my/outbox",
		`m.yaml:1:7: name: "my/outbox" cannot be part of a file's name; use up to 64 letters, digits, dots, dashes and underscores`},
	{"stdio and sql", "  stdio: true", "  stdio: true\n  sql: [SELECT 1]",
		`m.yaml:3:1: app: stdio and sql are set; keep one of them: stdio if the app's own process takes orders on its standard input, place if it takes them by HTTP, sql if the harness should write them`},
	{"neither stdio nor sql", "  stdio: true\n", "",
		`m.yaml:3:1: app: none of stdio, place and sql is set; write one of them: stdio if the app's own process takes orders on its standard input, place if it takes them by HTTP, sql if the harness should write them`},
	{"sql with a command and abort", "  stdio: true", "  sql: [SELECT 1]\n  abort: true",
		`m.yaml:3:1: app: sql is run by the harness's own process; leave out start, dir and env
m.yaml:8:10: app.abort: the harness can roll sql back without it; leave it out`},
	{"no command for the consumer", "  start: [./consumer]\n", "",
		`m.yaml:9:1: consumer.start: the key is missing; write the command and its arguments, such as [./service, --verbose]`},
	{"an empty command", "start: [./relay]", "start: ['']",
		`m.yaml:8:16: relay.start: the command is empty; write the program first and then its arguments`},
	{"effects beside a query", "names: [kitchen]", "effects: [insert tickets]",
		`m.yaml:11:12: consumer.effects: applied and effects both say what the consumer commits; leave one of them out`},
	{"a consumer's name twice", "names: [kitchen]", "names: [kitchen, kitchen]",
		`m.yaml:11:20: consumer.names[1]: "kitchen" is listed twice`},
	{"a broker that is not there", "committed:", "broker: {kind: nat}\ncommitted:",
		`m.yaml:13:16: broker.kind: there is no broker "nat"; did you mean "nats"?`},
	{"a consumer and a topic of a mail server", "committed:", "broker: {kind: smtp, topics: [ann]}\ncommitted:",
		`m.yaml:9:1: consumer: messages end at the mail server, so a consumer would get nothing; leave the key out
m.yaml:13:31: broker.topics[0]: the mail server takes mail for every recipient; leave topics out, and select the mails that are events with event.when`},
	{"an exchange that is RabbitMQ's own", "committed:", "broker: {kind: rabbitmq, topics: [amq.topic]}\ncommitted:",
		`m.yaml:13:35: broker.topics[0]: "amq.topic" is reserved by RabbitMQ: names that begin with amq. cannot be declared; leave it out, because it already exists`},
	{"a scope that there is not", "committed:", "broker: {deduplication-scope: all}\ncommitted:",
		`m.yaml:13:31: broker.deduplication-scope: there is no scope "all"; known: queue, messageGroup`},
	{"a scope without a FIFO queue", "committed:", "broker: {deduplication-scope: queue, kind: sqs}\ncommitted:",
		`m.yaml:13:31: broker.deduplication-scope: only an SQS FIFO queue has a deduplication scope; name such a queue in topics, for example orders.fifo, or leave this key out`},
	{"a type of exchange that does not exist", "committed:", "broker: {kind: rabbitmq, exchange-type: random}\ncommitted:",
		`m.yaml:13:41: broker.exchange-type: there is no exchange type "random" here; known: topic, fanout, headers, direct`},
	{"a queue without a name", "committed:", "broker: {kind: rabbitmq, queues: ['']}\ncommitted:",
		`m.yaml:13:35: broker.queues[0]: the key is missing; write the name of a queue`},
	{"one queue without a list", "committed:", "broker: {kind: rabbitmq, queues: kitchen}\ncommitted:",
		`m.yaml:13:34: broker.queues: this is "kitchen"; write the names: [kitchen]; or what each of them is: {kitchen: quorum}`},
	{"queues that are nothing", "committed:", "broker: {kind: rabbitmq, queues: {a: quorums, b: {delivery-limit: 3}, c: {type: quorum, delivery-limit: 0}, d: {typ: quorum}}}\ncommitted:",
		`m.yaml:13:38: broker.queues.a: there is no type of queue "quorums" here; did you mean "quorum"?
m.yaml:13:67: broker.queues.b.delivery-limit: only a quorum queue has a delivery limit; write {type: quorum, delivery-limit: 3}, or leave it out
m.yaml:13:105: broker.queues.c.delivery-limit: 0 is out of range; write 1 to 1000000, or leave it out for RabbitMQ's own limit
m.yaml:13:113: broker.queues.d: unknown key "typ"; did you mean "type"?`},
	{"a topic that Kafka refuses", "committed:", "broker: {kind: kafka, topics: [orders/new]}\ncommitted:",
		`m.yaml:13:32: broker.topics[0]: "orders/new" is not a Kafka topic; write up to 249 letters, digits, dots, dashes and underscores, "*" for any number of them`},
	{"a bad topic", "committed:", "broker: {topics: [a..b]}\ncommitted:",
		`m.yaml:13:19: broker.topics[0]: "a..b" is not a NATS subject; write names with dots between them, "*" for one name, ">" at the end for the rest`},
	{"an unknown claim", "committed:", "claims: [writes-survive-outage, no-lost-event]\ncommitted:",
		`m.yaml:13:10: claims[0]: there is no claim "writes-survive-outage"; known: writes-survive-broker-outage, survives-silent-connections, per-customer-order, position-never-passes-delivery, wal-is-bounded, one-owner, event-matches-row, event-in-transaction, one-event-per-change, every-change-has-event, events-in-order, no-deadlock, others-not-held-up, others-get-no-duplicates, reaches-a-queue, repeats-have-a-key, survives-poison, survives-long-downtime, survives-pooler, survives-lost-slots, survives-lagging-standby
m.yaml:13:33: claims[1]: no-lost-event is judged for every target; leave it out`},
	{"one owner among one relay", "committed:", "claims: [one-owner]\nlimits: {replicas: 1}\ncommitted:",
		`m.yaml:13:10: claims[0]: one-owner is claimed, and limits allows only one relay: leave one of them out
m.yaml:8:37: relay.replicas: 2 relays are more than limits.replicas allows, which is 1`},
	{"a template that names nothing", "{{.Postgres.URL}}", "{{.Postgress.URL}}",
		`m.yaml:6:23: app.env.DATABASE_URL: expand the template "{{.Postgress.URL}}": can't evaluate field Postgress; known: .Database.URL, .Database.Addr, .Database.Host, .Database.Port, .Database.User, .Database.Password, .Database.Name, .Broker.URL, .Broker.Addr, .Broker.Host, .Broker.Port, .Broker.User, .Broker.Password, .Topic, .Stream, .Instance, .Index, .Port, .Data`},
	{"a template that does not close", "{{.Postgres.URL}}", "{{.Postgres.URL",
		`m.yaml:6:23: app.env.DATABASE_URL: read the template "{{.Postgres.URL": unclosed action; known: .Database.URL, .Database.Addr, .Database.Host, .Database.Port, .Database.User, .Database.Password, .Database.Name, .Broker.URL, .Broker.Addr, .Broker.Host, .Broker.Port, .Broker.User, .Broker.Password, .Topic, .Stream, .Instance, .Index, .Port, .Data`},
	{"an order where none is known", "--port", "'{{.Order}}'",
		`m.yaml:4:22: app.start[1]: expand the template "{{.Order}}": can't evaluate field Order; known: .Database.URL, .Database.Addr, .Database.Host, .Database.Port, .Database.User, .Database.Password, .Database.Name, .Broker.URL, .Broker.Addr, .Broker.Host, .Broker.Port, .Broker.User, .Broker.Password, .Topic, .Stream, .Instance, .Index, .Port, .Data`},
	{"a bad field rule", "'body:$.order'", "'$.order'",
		`m.yaml:14:16: event.order: "$.order" is not a field rule; write header:NAME, body:$.path, body (the whole body), key, subject or topic; or one of them, " ~ " and a REGEXP with one group`},
	{"a bad path", "'body:$.order'", "'body:$.lines[x]'",
		`m.yaml:14:16: event.order: "body:$.lines[x]": "$.lines[x]" has "x" for an index; write $ and then .name, [0] or ["a name"]`},
	{"a bad condition", "event: {", "event: {when: body:$.type, ",
		`m.yaml:14:15: event.when: "body:$.type" is not a condition; write RULE == VALUE or RULE != VALUE, such as body:$.type == OrderPlaced, and " and " between several`},
	{"a promise out of range", "committed:", "drain: {polls: -1, seconds: 1e9}\ncommitted:",
		`m.yaml:13:16: drain.polls: -1 is out of range; write 1 to 1000
m.yaml:13:29: drain.seconds: 1e+09 is out of range; write more than 0 and at most 3600`},
	{"no number of seconds", "committed:", "drain: {seconds: .nan}\ncommitted:",
		`m.yaml:13:18: drain.seconds: this is ".nan"; write a number`},
	{"too many replicas", "replicas: 2", "replicas: 17",
		`m.yaml:8:37: relay.replicas: 17 is out of range; write 1 to 16`},
	{"more replicas than the limit", "committed:", "limits: {replicas: 1}\ncommitted:",
		`m.yaml:8:37: relay.replicas: 2 relays are more than limits.replicas allows, which is 1`},
	{"a part of the events for one relay", ", replicas: 2}", "}\nlimits: {partitioned: true}",
		`m.yaml:9:23: limits.partitioned: a single relay publishes all events; set relay.replicas to the number of partitions, or leave the key out`},
	{"a part of the events for the app", "{start: [./relay], replicas: 2}", "app\nlimits: {partitioned: true}",
		`m.yaml:9:23: limits.partitioned: the app's process is the relay, and the harness chooses whether one or two apps run; leave the key out`},
	{"a schema file that is not there", "[schema.sql]", "[schema.sql, db/more.sql]",
		`m.yaml:2:22: schema[1]: there is no file db/more.sql; paths start at the manifest's folder`},
	{"a folder that is not there", "dir: .", "dir: schema.sql",
		`m.yaml:5:8: app.dir: there is no folder schema.sql; paths start at the manifest's folder`},
	{"several mistakes at once", sound, `nmae: my-outbox
app: {stdio: yes, start: [./service]}
relay: {start: [./relay], replicas: many}
committed: SELECT 1
event: {order: body:order, id: body}
`, `m.yaml:1:1: name: the key is missing; write the name that reports use for the target
m.yaml:1:1: unknown key "nmae"; did you mean "name"?
m.yaml:2:14: app.stdio: this is "yes"; write true or false
m.yaml:3:37: relay.replicas: this is "many"; write a whole number
m.yaml:5:16: event.order: "body:order": "order" does not begin with $; write $ and then .name, [0] or ["a name"]`},
}

func TestRefusals(t *testing.T) {
	files := fstest.MapFS{"schema.sql": {Data: []byte("-- empty")}}
	for _, r := range slices.Concat(refusals, keyRefusals, containerRefusals) {
		t.Run(r.name, func(t *testing.T) {
			if !strings.Contains(sound, r.old) {
				t.Fatalf("the manifest has no %q", r.old)
			}
			_, err := Parse("m.yaml", []byte(strings.Replace(sound, r.old, r.new, 1)), files, nil)
			if err == nil {
				t.Fatal("it was taken")
			}
			if got := sortedLines(err.Error()); got != sortedLines(r.want) {
				t.Errorf("got:\n%s\nwant:\n%s", got, sortedLines(r.want))
			}
		})
	}
}
