package compose

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// TestComposeCredentials: variables that have one part of what a client needs get the
// harness's, of the server that they are about; what nobody can tell stays as it is.
func TestComposeCredentials(t *testing.T) {
	const (
		postgres    = "db: {image: postgres, environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: s3cret, POSTGRES_DB: shop}}"
		rabbit      = "queue: {image: 'rabbitmq:3-management', environment: {RABBITMQ_DEFAULT_USER: shop, RABBITMQ_DEFAULT_PASS: hush, RABBITMQ_DEFAULT_VHOST: orders}}"
		alike       = "bus: {image: rabbitmq, environment: {RABBITMQ_DEFAULT_USER: shop, RABBITMQ_DEFAULT_PASS: s3cret, RABBITMQ_DEFAULT_VHOST: shop}}"
		bitnami     = "mq: {image: bitnami/rabbitmq, environment: {RABBITMQ_USERNAME: me, RABBITMQ_PASSWORD: hush, RABBITMQ_VHOST: v}}"
		nats        = "events: {image: nats, command: '-js --user shop --pass=hush'}"
		natsInFile  = "events: {image: nats, command: [-c, /nats.conf], environment: {NATS_USER: shop, NATS_PASSWORD: hush}}"
		natsForAll  = "events: {image: nats, command: [--user]}"
		user, pass  = "{{.Broker.User}}", "{{.Broker.Password}}"
		owner, word = "{{.Database.User}}", "{{.Database.Password}}"
	)
	for _, c := range []struct {
		name, kind, broker string
		env, want          map[string]string
	}{
		{"the broker's, in words of its own", "rabbitmq", rabbit,
			map[string]string{"QUEUE_HOST": "queue", "QUEUE_USER": "shop", "QUEUE_PASSWORD": "hush", "QUEUE_VHOST": "orders", "QUEUE_NAME": "shop", "DB_USER": "shop", "DB_PASSWORD": "s3cret", "DB_NAME": "shop"},
			map[string]string{"QUEUE_HOST": "{{.Broker.Host}}", "QUEUE_USER": user, "QUEUE_PASSWORD": pass, "QUEUE_VHOST": "{{.Stream}}", "QUEUE_NAME": "shop", "DB_USER": owner, "DB_PASSWORD": word, "DB_NAME": "{{.Database.Name}}"}},
		{"equal values", "rabbitmq", alike,
			map[string]string{"BUS_USER": "shop", "BUS_PASS": "s3cret", "SPRING_RABBITMQ_VIRTUAL_HOST": "shop", "SPRING_DATASOURCE_USERNAME": "shop", "PGPASSWORD": "s3cret", "USER": "shop", "PASSWORD": "s3cret", "EVENT_DB_USER": "shop"},
			map[string]string{"BUS_USER": user, "BUS_PASS": pass, "SPRING_RABBITMQ_VIRTUAL_HOST": "{{.Stream}}", "SPRING_DATASOURCE_USERNAME": owner, "PGPASSWORD": word}},
		{"about the server whose host is beside them", "rabbitmq", alike,
			map[string]string{"OUT_HOST": "bus", "OUT_USER": "shop", "OUT_PASSWORD": "s3cret", "HOST": "db", "USER": "shop", "PASSWORD": "s3cret"},
			map[string]string{"OUT_HOST": "{{.Broker.Host}}", "OUT_USER": user, "OUT_PASSWORD": pass, "HOST": "{{.Database.Host}}", "USER": owner, "PASSWORD": word}},
		{"about something else", "rabbitmq", rabbit,
			map[string]string{"REDIS_PASSWORD": "s3cret", "MYSQL_USER": "shop", "MONGODB_PASSWORD": "hush", "APP_NAME": "shop", "ADMIN_USER": "shop", "QUEUE_PASSWORD": "s3cret", "RABBITMQ_VHOST": "queue"}, nil},
		{"one that only one server has", "rabbitmq", rabbit, map[string]string{"PASSWORD": "hush", "USERNAME": "shop"}, map[string]string{"PASSWORD": pass}},
		{"another image", "rabbitmq", bitnami, map[string]string{"MQ_LOGIN": "me", "MQ_PWD": "hush", "MQ_VHOST": "v"}, map[string]string{"MQ_LOGIN": user, "MQ_PWD": pass, "MQ_VHOST": "{{.Stream}}"}},
		{"NATS by its command", "nats", nats, map[string]string{"NATS_USER": "shop", "NATS_PASSWORD": "hush"}, map[string]string{"NATS_USER": user, "NATS_PASSWORD": pass}},
		{"NATS by its environment, of a manifest that names no broker", "", natsInFile, map[string]string{"events.user": "shop", "events.password": "hush"}, map[string]string{"events.user": user, "events.password": pass}},
		{"Redis keeps its database", "redis", "cache: {image: valkey/valkey}", map[string]string{"JOBS": "redis://:hush@cache:6379/2"}, map[string]string{"JOBS": "{{.Broker.URL}}/2"}},
		{"NATS that lets in anybody", "nats", natsForAll, map[string]string{"NATS_USER": "shop", "NATS_PASSWORD": ""}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "compose.yml")
			text := "services:\n  " + postgres + "\n  " + c.broker + "\n  relay:\n    image: relay\n    environment:\n"
			for name, value := range c.env {
				text += fmt.Sprintf("      %s: %q\n", name, value)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			file, err := Read(path, Refuse)
			if err != nil {
				t.Fatal(err)
			}
			p, _ := file.Service("relay", "postgres", c.kind)
			want := maps.Clone(c.env)
			maps.Copy(want, c.want)
			for name := range want {
				if p.Env[name] != want[name] {
					t.Errorf("%s=%s became %s, want %s", name, c.env[name], p.Env[name], want[name])
				}
			}
		})
	}
}
