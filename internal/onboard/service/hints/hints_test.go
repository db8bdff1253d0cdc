package hints_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func read(t *testing.T, files map[string]string) hints.Folder {
	t.Helper()
	folder := t.TempDir()
	for name, text := range files {
		name = filepath.Join(folder, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	f, err := hints.Read(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

const (
	table      = "CREATE TABLE t ();"
	dotenvFile = "\ufeff# comment\r\nexport SHOP_DB_URL='postgres://a:b@prod/shop'\r\n\r\nREDIS_URL=redis://localhost\r\nAPP_PORT=\"8080\"\r\nMQ=amqp://localhost\r\nRABBITMQ_VHOST=/\r\n"
	springFile = "spring:\n  datasource:\n    url: jdbc:postgresql://${DB_HOST:localhost}:5432/shop\n---\nversion: @project.version@\nspring.kafka.bootstrap-servers: k:9092\n"
	stackFile  = "services:\n  db:\n    image: postgres:17\n    volumes: [./b.sql:/docker-entrypoint-initdb.d/2.sql, ./a.sql:/docker-entrypoint-initdb.d/10.sql:ro]\n  app:\n    build: .\n    environment:\n      NATS_URL: ${URL:-nats://bus:4222}\n"
)

func TestSettings(t *testing.T) {
	for _, c := range []struct {
		files  map[string]string
		broker brokers.Kind
		want   []string // name, template, source, IsLoaded and PointsOutside
	}{
		{map[string]string{".env": dotenvFile, "node_modules/a/.env": "KAFKA_BROKERS=a:9092"}, brokers.RabbitMQ, []string{
			"SHOP_DB_URL {{.Database.URL}} .env:2 true true", "REDIS_URL  .env:4 true true", "APP_PORT  .env:5 true false",
			"MQ {{.Broker.URL}} .env:6 true false", "RABBITMQ_VHOST {{.Stream}} .env:7 true false",
		}},
		{map[string]string{"application.yml": springFile}, brokers.Kafka, []string{
			"SPRING_DATASOURCE_URL jdbc:postgresql://{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}} application.yml:3 true false",
			"DB_HOST {{.Database.Host}} application.yml:3 true false", "SPRING_KAFKA_BOOTSTRAPSERVERS {{.Broker.Host}}:{{.Broker.Port}} application.yml:6 true true",
		}},
		{map[string]string{"compose.yaml": stackFile, "package.json": `{"dependencies":{"nats":"2"}}`}, brokers.NATS, []string{"NATS_URL nats://{{.Broker.Addr}} compose.yaml:8 false true"}},
		{map[string]string{"compose.yaml": "services:\n  app:\n    build: .\n    environment:\n      - DB_URL=postgresql://a:${PASS:?set it}@localhost/shop\n"}, "", []string{
			"DB_URL postgresql://{{urlquery .Database.User}}:{{urlquery .Database.Password}}@{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}} compose.yaml:5 false false",
		}},
		{map[string]string{"application.properties": "sqs.url = http://localhost:4566/000000000000/orders"}, brokers.SQS, []string{
			"SQS_URL {{.Broker.URL}}/000000000000/orders application.properties:1 true false", "AWS_SECRET_ACCESS_KEY any application.properties:1 false false",
		}},
		{map[string]string{".env.example": "A=nats://localhost\nB=amqp://localhost\nPAY=", ".env.local": "PAY=https://pay.example"}, "", []string{"PAY  .env.local:1 true true"}},
	} {
		f := read(t, c.files)
		var got []string
		for _, s := range f.Settings {
			got = append(got, fmt.Sprintf("%s %s %s %t %t", s.Name, s.Template, s.Source, s.IsLoaded, s.PointsOutside))
		}
		for _, want := range c.want {
			if !slices.Contains(got, want) || f.Broker != c.broker {
				t.Errorf("want %q and the broker %q, got %q and:\n%s", want, c.broker, f.Broker, strings.Join(got, "\n"))
			}
		}
	}
	if got := read(t, map[string]string{".env": dotenvFile + "TIMEOUT=8080"}).PortVariables(8080); len(got) != 1 || got[0].Name != "APP_PORT" {
		t.Errorf("the variables of the port: %v", got)
	}
}

func TestTemplateFor(t *testing.T) {
	for name, want := range map[string]string{
		"DATABASE_URL": "{{.Database.URL}}", "PGPASSWORD": "{{.Database.Password}}", "SHOP_DB_NAME": "{{.Database.Name}}", "BROKER_URL": "{{.Broker.URL}}",
		"KAFKA_BROKERS": "", "REDIS_DB": "", "DB_POOL_NAME": "", "STRIPE_KEY": "",
	} {
		if got := hints.TemplateFor(name, databases.PostgresDialect, brokers.NATS); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestCommandsAndSchemas(t *testing.T) {
	f := read(t, map[string]string{
		"Procfile": "web: ./shop\r\nrelay: ./relay -v\r\nrelease: ./migrate\r\n", "package.json": `{"scripts":{"start":"node .","db:migrate":"x"}}`,
		"pom.xml": "", "target/a.jar": "", "target/a-sources.jar": "", "go.mod": "", "cmd/api/main.go": "package main\nfunc main() {}",
		"compose.yaml": stackFile, "a.sql": table, "b.sql": table, "alembic.ini": "", ".venv/bin/alembic": "",
		"migrations/10_b.up.sql": "", "migrations/2_a.up.sql": table, "migrations/2_a.down.sql": "", "x/migrations/1.sql": table + "\n-- +goose Down",
	})
	got := ""
	for _, p := range slices.Concat(f.Starts, f.Relays) {
		got += "{" + p.Text + " " + p.Source + "}"
	}
	for _, s := range f.Schemas {
		got += fmt.Sprint(" ", slices.Concat(s.Schema.Files, s.Schema.Run))
	}
	const want = "{./shop Procfile:1}{.outboxtest/bin/api cmd/api/main.go:2}{node . package.json:1}{java -jar target/a.jar pom.xml:1}{./relay -v Procfile:2}" +
		" [b.sql a.sql] [migrations/2_a.up.sql migrations/10_b.up.sql] [x/migrations/1.sql]" +
		" [.venv/bin/alembic -c alembic.ini upgrade head] [npm run db:migrate] [./migrate]"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestTopicsInSettings(t *testing.T) {
	f := read(t, map[string]string{".env.example": "KAFKA_TOPIC=shop.orders\nDLQ_TOPIC=shop.failed\nTOPIC_PARTITIONS=3\nCREATE_TOPICS=false\nGROUP=shop\n"})
	if got := f.Topics(); !slices.Equal(got, []string{"shop.orders"}) {
		t.Errorf("the topics are %q, want only shop.orders", got)
	}
}

func FuzzRead(f *testing.F) {
	for _, seed := range []string{dotenvFile, springFile, stackFile, "DB_URL=postgres+x://h/d?a={{", "a: &a [*a]", "FROM a\nCOPY . .\nCMD cd a && b $C", "\\u12"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		files := map[string]string{}
		for name := range strings.FieldsSeq(".env application.yml application.properties compose.yaml Dockerfile Makefile Procfile package.json pyproject.toml Cargo.toml schema.sql") {
			files[name] = text
		}
		for _, s := range read(t, files).Settings {
			if _, err := manifest.Expand(s.Template, manifest.Addresses{}); err != nil {
				t.Errorf("%s: %v", s.Name, err)
			}
		}
	})
}
