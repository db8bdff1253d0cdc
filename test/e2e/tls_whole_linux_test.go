//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

func TestRealClientsSurviveACutThroughTLS(t *testing.T) {
	const endpoint = "https://api.example.com/events"
	s := borrowSession(t)
	for _, c := range []struct {
		name        string
		kind        brokers.Kind
		url, client string
	}{
		{"Go", brokers.HTTP, endpoint, ""},
		{"Python", brokers.HTTP, endpoint, "python3 @/post.py"},
		{"Node", brokers.HTTP, endpoint, "node @/post.mjs"},
		{"Java", brokers.HTTP, endpoint, "java -XX:TieredStopAtLevel=1 @/Post.java"},
		{"STARTTLS", brokers.SMTP, "smtp://{{.Broker.Addr}}", "python3 @/mail.py"},
		{"smtps", brokers.SMTP, "smtps://mail.example.com:465", "python3 @/mail.py"},
		{"amqps", brokers.RabbitMQ, "amqps://shop:any@mq.example.com/shop", ""},
		{"rediss", brokers.Redis, "rediss://queue.example.com:6380", "sh @/xadd.sh"},
		{"Kafka", brokers.Kafka, "kafka://kafka.example.com:9093", ""},
		{"NATS", brokers.NATS, "tls://mq.example.com:4222", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := targetInTLS(t, c.kind, c.url, c.client)
			target.Drain.Seconds = 60 // a client starts anew for each event
			v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, cutBeforePublishInTLS)))
			wantViolated(t, v, err)
		})
	}
}

func TestAClientThatRefusesTheCertificateIsToldWhatToSet(t *testing.T) {
	s := borrowSession(t)
	for url, client := range map[string]string{
		"https://{{.Broker.Addr}}/python": "env -u SSL_CERT_FILE no_proxy=* python3 @/post.py",
		"https://{{.Broker.Addr}}/node":   "env -u SSL_CERT_FILE -u NODE_EXTRA_CA_CERTS node @/post.mjs",
		"https://api.example.com/python":  "env -u SSL_CERT_FILE python3 @/post.py",
	} {
		out := runDoctor(t, s, targetInTLS(t, brokers.HTTP, url, client))
		if wrong := out.Wrong(); wrong == nil || !strings.Contains(wrong.Mend, "{{.TLS.CAFile}}") {
			t.Errorf("%s: %s", url, stepsText(out.Steps))
		}
	}
}

func TestASideServiceGetsThePlainTextOfTLS(t *testing.T) {
	target := cloneTarget(reference(t))
	target.TLS, target.Isolate, target.Schema.Run = true, true, strings.Fields("redis-cli -e -u rediss://cache.example.com:6380 PING")
	cache := targets.Service{Replaces: []int{6380}}
	cache.Start, cache.Ready.Port = strings.Fields("redis-server --bind 127.0.0.1 --port {{.Port}} --dir {{.Files}}"), true
	target.Services = map[string]targets.Service{"cache": cache}
	v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, oneOrder))
	wantViolated(t, v, err)
}

func TestAMigrationGetsTLS(t *testing.T) {
	wantMigrationNeedsTLS(t, databases.Postgres, "psql '"+verifiedPostgresURL+"' -c 'SELECT 1'")
}

const mariaDBInTLS = "mariadb --no-defaults --ssl-verify-server-cert --ssl-ca=$SSL_CERT_FILE -h {{.Database.Host}} -P {{.Database.Port}} -u {{.Database.User}} -p{{.Database.Password}}"

func TestAMigrationGetsTLSOnMariaDB(t *testing.T) {
	wantMigrationNeedsTLS(t, databases.MariaDB, mariaDBInTLS+" -e 'SELECT 1'")
}

// The first command empties the server's cache of logins, so the second has to send its password.
func TestAMigrationGetsTLSOnMySQL(t *testing.T) {
	wantMigrationNeedsTLS(t, databases.MySQL, mariaDBInTLS+" -e 'FLUSH PRIVILEGES' && "+mariaDBInTLS+" -e 'SELECT 1'")
}

// wantMigrationNeedsTLS also shows that roles in plain text still work, since the reference has no TLS.
func wantMigrationNeedsTLS(t *testing.T, kind databases.Kind, script string) {
	turns.Take(t)
	s := openOnDatabase(t, kind, serverFolder(t, kind), 1)
	for _, m := range []targets.Manifest{{}, {TLS: true}, {TLS: true, Isolate: true}} {
		target := cloneTarget(reference(t))
		target.TLS, target.Isolate, target.Schema.Run = m.TLS, m.Isolate, []string{"sh", "-c", script}
		out := runDoctor(t, s, target)
		if wrong := out.Wrong(); (wrong == nil) != m.TLS || !m.TLS && !strings.Contains(wrong.Mend, "tls: true") {
			t.Errorf("tls %v, isolate %v: %s", m.TLS, m.Isolate, stepsText(out.Steps))
		}
	}
}
