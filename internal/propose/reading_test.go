package propose

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTables(t *testing.T) {
	s := newSource("schema.sql", sqlText, `
-- CREATE TABLE old (a text);
CREATE TABLE IF NOT EXISTS public."Orders" (
	id BIGSERIAL, -- the row's own, not the caller's
	"orderRef" character varying(40) NOT NULL DEFAULT 'it''s, new' UNIQUE,
	price numeric(10, 2) CHECK (price > 0),
	customer_id uuid NOT NULL REFERENCES customers (id),
	placed timestamp with time zone DEFAULT now(),
	PRIMARY KEY (id), CONSTRAINT one UNIQUE (customer_id)
);
CREATE UNLOGGED TABLE pair (a int, b int, PRIMARY KEY (a, b));
ALTER TABLE ONLY "Orders" ADD COLUMN IF NOT EXISTS note text, DROP COLUMN price, ADD CONSTRAINT x CHECK (true);
ALTER TABLE nowhere ADD a int;
CREATE TABLE empty ();
CREATE TABLE unfinished (a int,
`)
	var lines []string
	for _, table := range tablesIn(s, nil) {
		lines = append(lines, fmt.Sprintf("%s %s key %q", table.name, table.where, table.primaryKey()))
		for _, c := range table.columns {
			lines = append(lines, fmt.Sprintf("  %s %s %s", c.name, c.kind, flagsOf(c)))
		}
	}
	const want = `Orders schema.sql:3 key "id"
  id bigserial itself primary
  orderRef character varying(40) default unique notnull
  customer_id uuid refers unique notnull
  placed timestamp with time zone default
  note text 
pair schema.sql:11 key ""
  a int primary
  b int primary
unfinished schema.sql:15 key ""
  a int `
	if got := strings.Join(lines, "\n"); got != want {
		t.Errorf("it reads\n%s\nwant\n%s", got, want)
	}
}

func flagsOf(c column) string {
	var flags []string
	for _, f := range []struct {
		set  bool
		name string
	}{{c.byItself, "itself"}, {c.hasDefault, "default"}, {c.refers, "refers"}, {c.unique && !c.notNull, "unique"}, {c.unique && c.notNull, "unique notnull"}, {c.notNull && !c.unique, "notnull"}, {c.primary, "primary"}} {
		if f.set {
			flags = append(flags, f.name)
		}
	}
	return strings.Join(flags, " ")
}

func TestTemplates(t *testing.T) {
	for _, c := range []struct{ name, sample, want string }{
		{"DATABASE_URL", "", postgresURL},
		{"DATABASE_URL", "postgres://a:b@c/d?sslmode=disable", postgresURL},
		{"DATABASE_URL", "mysql://a", ""},
		{"SQLALCHEMY_DATABASE_URI", "postgresql+psycopg://a/b", "postgresql+psycopg://{{.Postgres.User}}:{{.Postgres.Password}}@{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}"},
		{"JDBC_URL", "jdbc:postgresql://a/b", "jdbc:postgresql://{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}?sslmode=disable"},
		{"PGHOST", "", "{{.Postgres.Host}}"},
		{"PGDATABASE", "", "{{.Postgres.Database}}"},
		{"POSTGRES_PASSWORD", "", "{{.Postgres.Password}}"},
		{"DB_NAME", "shop", "{{.Postgres.Database}}"},
		{"DB_POOL_SIZE", "5", ""},
		{"DB_SSLMODE", "require", "disable"},
		{"databaseUrl", "", postgresURL},
		{"NATS_URL", "", brokerURL},
		{"NATS", "nats://x", brokerURL},
		{"JDBC_DATABASE_URL", "", "jdbc" + postgresOfJava + "?sslmode=disable"},
		{"NATS_HOST", "", "{{.Broker.Host}}"},
		{"BROKER", "localhost:4222", "{{.Broker.Addr}}"},
		{"NATS_CLUSTER", "", ""},
		{"BROKER_URL", "amqp://guest@localhost", ""},
		{"RABBITMQ_URL", "", ""},
		{"KAFKA_TOPIC", "", ""},
		{"ORDERS_TOPIC", "", topicName},
		{"NATS_SUBJECT", "", topicName},
		{"SUBJECT_PREFIX", "", ""},
		{"STREAM_NAME", "", streamName},
		{"HTTP_PORT", "8080", portNumber},
		{"METRICS_PORT", "9090", ""},
		{"DB_PORT", "5432", "{{.Postgres.Port}}"},
		{"MONGO_DB_PORT", "27017", ""},
		{"REDIS_DB", "0", ""},
		{"LISTEN_ADDR", ":8080", localPort},
		{"HOST", "0.0.0.0", "127.0.0.1"},
		{"OUTBOXTEST_POSTGRES_URL", "", ""},
		{"LOG_LEVEL", "info", ""},
	} {
		if got := template("", c.name, c.sample); got != c.want {
			t.Errorf("%s=%s is %q, want %q", c.name, c.sample, got, c.want)
		}
	}
}

// TestTemplatesOfRabbitMQ: what is told by NATS's names is no address of another broker.
func TestTemplatesOfRabbitMQ(t *testing.T) {
	for _, c := range []struct{ name, sample, want string }{
		{"RABBITMQ_URL", "", brokerURL},
		{"AMQP_URL", "amqp://guest:guest@localhost:5672/", brokerURL},
		{"CLOUDAMQP_URL", "", brokerURL},
		{"BROKER_URL", "amqps://x", brokerURL},
		{"QUEUE_URL", "amqp://x", brokerURL},
		{"BROKER_URL", "nats://x", ""},
		{"NATS_URL", "", ""},
		{"RABBITMQ_HOST", "localhost", "{{.Broker.Host}}"},
		{"RABBITMQ_HOST", "localhost:5672", "{{.Broker.Addr}}"},
		{"RABBITMQ_PORT", "5672", "{{.Broker.Port}}"},
		{"RABBIT_MQ_USER", "", "{{.Broker.User}}"},
		{"RABBITMQ_DEFAULT_PASS", "", "{{.Broker.Password}}"},
		{"RABBITMQ_VHOST", "/", streamName},
		{"RABBITMQ_VIRTUAL_HOST", "/", streamName},
		{"RABBITMQ_EXCHANGE", "shop", topicName},
		{"EVENTS_EXCHANGE_NAME", "", topicName},
		{"EXCHANGE_RATE", "", ""},
		{"RABBITMQ_MANAGEMENT_URL", "", ""},
		{"RABBITMQ_QUEUE", "", ""},
		{"RABBITMQ_ROUTING_KEY", "", ""},
		{"ORDERS_TOPIC", "", ""},
		{"DATABASE_URL", "", postgresURL},
		{"PORT", "", portNumber},
	} {
		if got := template(rabbitKind, c.name, c.sample); got != c.want {
			t.Errorf("%s=%s is %q, want %q", c.name, c.sample, got, c.want)
		}
	}
}

func TestVersions(t *testing.T) {
	want := []string{"schema.sql", "V1__a.sql", "V1.2__b.sql", "V2__c.sql", "V10__d.sql", "R__view.sql"}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortStableFunc(got, compareVersions)
	if !slices.Equal(got, want) {
		t.Errorf("%v", got)
	}
}

// TestSchemas: which files make the tables, and which do not.
func TestSchemas(t *testing.T) {
	const orders = "CREATE TABLE orders (ref text);"
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{"the way back", map[string]string{"db/1_a.up.sql": orders, "db/1_a.down.sql": "DROP TABLE orders;", "db/rollback.sql": orders}, "db/1_a.up.sql"},
		{"a column that is dropped", map[string]string{"m/1.sql": orders, "m/002_drop_note.sql": "ALTER TABLE orders DROP COLUMN note;"}, "m/1.sql m/002_drop_note.sql"},
		{"rows", map[string]string{"schema.sql": orders, "seed.sql": "CREATE TABLE x (a int);", "insert.sql": "INSERT INTO orders VALUES (1)"}, "schema.sql"},
		{"migrations rather than a dump", map[string]string{"dump.sql": orders, "migrations/1.sql": orders}, "migrations/1.sql"},
		{"what a container is given", map[string]string{"a/x.sql": orders, "init/y.sql": orders,
			"compose.yml": "services: {db: {image: postgres, volumes: ['./init:/docker-entrypoint-initdb.d']}}"}, "init/y.sql"},
		{"both ways in a file", map[string]string{"db/migrations/1.sql": "-- +goose Up\n" + orders + "\n-- +goose Down\nDROP TABLE orders;"}, "goose -dir db/migrations postgres {{.Postgres.URL}} up"},
		{"Prisma", map[string]string{"prisma/migrations/2_b/migration.sql": "CREATE TABLE b (a int);", "prisma/migrations/1_a/migration.sql": orders}, "prisma/migrations/1_a/migration.sql prisma/migrations/2_b/migration.sql"},
		{"a script", map[string]string{"package.json": `{"scripts": {"db:migrate": "knex migrate:latest"}}`}, "npm run db:migrate"},
		{"the app reads them", map[string]string{"schema.sql": orders, "app.py": aService + "db.run(open(\"schema.sql\").read())\n"}, "by app"},
		{"nothing", map[string]string{"README.sql": "-- nothing"}, ""},
	} {
		folder := fstest.MapFS{}
		for name, text := range c.files {
			folder[name] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := look(t, folder).Value(Schema); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// TestSecretsStay: what may be a secret is not copied into a file that is committed.
func TestSecretsStay(t *testing.T) {
	p := look(t, fstest.MapFS{
		"app.py":                 {Data: []byte(aService + `KEY = os.environ["KEY"]; MODE = os.environ["MODE"]; DB = os.environ["MY_DB"]` + "\n")},
		".env":                   {Data: []byte("KEY=hunter2\nMY_DB=postgres://me:hunter2@db/x\n")},
		".env.example":           {Data: []byte("MODE={{fast}}\n")},
		"docker-compose.yml":     {Data: []byte("services: {db: {image: postgres, environment: {POSTGRES_PASSWORD: hunter2}}}\n")},
		"application.properties": {Data: []byte("x=${KEY:hunter2}\n")},
	})
	complete(t, p)
	text := p.render("outbox.yaml")
	if strings.Contains(text, "hunter2") {
		t.Errorf("it copies a secret:\n%s", text)
	}
	for _, want := range []string{"# KEY: ''   # app.py:", "    MODE: '{{\"{{\"}}fast}}'   # app.py:", "    MY_DB: '{{.Postgres.URL}}'"} {
		if !strings.Contains(text, want) {
			t.Errorf("there is no %q in\n%s", want, text)
		}
	}
	mustBeSound(t, p)
}

// TestWhatIsSetStands: what was set stays, and what follows from it is proposed anew.
func TestWhatIsSetStands(t *testing.T) {
	p := look(t, fstest.MapFS{
		"schema.sql": {Data: []byte("CREATE TABLE orders (id uuid PRIMARY KEY, code text); CREATE TABLE outbox (id bigserial, sent_at timestamptz);")},
		"a.py":       {Data: []byte(aService + "A = os.environ['DATABASE_URL']\n")},
		"b.py":       {Data: []byte("import os\nB = os.environ['PG_URL']\n@app.post('/purchases')\ndef buy():\n    data = request.get_json()\n    db.run('INSERT INTO orders (code) VALUES (%s)', (data['code'],))\nif __name__ == '__main__':\n    run()\n")},
	})
	set := func(part Part, text string) {
		t.Helper()
		if err := p.Set(part, text); err != nil {
			t.Fatal(err)
		}
	}
	want := func(part Part, text string) {
		t.Helper()
		if got := p.Value(part); got != text {
			t.Errorf("%s is %q, want %q", part, got, text)
		}
	}
	want(Start, "python3 a.py")
	set(EventID, "header:X")
	set(Order, "POST /purchases")
	want(Order, `POST /purchases {"code":"{{.Order}}"}`)
	want(Start, "python3 b.py")
	want(Committed, "SELECT code, id FROM orders")
	if env := p.m.App.Env; len(env) != 1 || env["PG_URL"] != postgresURL {
		t.Errorf("the environment is %v", env)
	}
	set(Order, `POST /purchases {"id":"{{.UUID}}"}`)
	want(Committed, "SELECT id FROM orders")
	set(Order, "sql INSERT INTO orders (id, code) VALUES ('{{.UUID}}', 'a; b'); SELECT 1")
	want(Order, "sql INSERT INTO orders (id, code) VALUES ('{{.UUID}}', 'a; b'); SELECT 1")
	want(Start, "")
	want(Committed, "SELECT id FROM orders")
	want(EventID, "header:X")
	set(Pending, "")
	want(Pending, "")
	for part, text := range map[Part]string{Order: "post orders", Start: "x", Ready: "soon", Relay: "'", Schema: "", EventID: ""} {
		if err := p.Set(part, text); err == nil {
			t.Errorf("%s %q is taken", part, text)
		}
	}
	want(EventID, "header:X")
}

// TestPlainNodeRoutes: what a server on node:http answers, as it compares it.
func TestPlainNodeRoutes(t *testing.T) {
	for text, want := range map[string]string{
		`if (req.method === 'POST' && req.url === '/orders') {`:                 "POST /orders",
		`if (pathname == "/orders" && req.method == "POST") {`:                  "POST /orders",
		`if (req.method !== 'POST' || req.url !== '/orders') return missing();`: "POST /orders",
		`if (url !== '/orders' || request.method !== 'POST') {`:                 "POST /orders",
		"switch (`${req.method} ${req.url}`) { case 'POST /orders': {":          "POST /orders",
		`if (req.method === 'POST' || retry) log('/orders')`:                    "",
	} {
		got := ""
		for _, r := range nodeRoutes(newSource("server.js", node, text+"\n")) {
			got += r.method + " " + r.path
		}
		if got != want {
			t.Errorf("%s is taken for %q, want %q", text, got, want)
		}
	}
}
