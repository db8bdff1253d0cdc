package manifest

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const shopFile = `version: '3.8'
x-env: &env
  LOG: ${LEVEL:-info}
services:
  db:
    image: docker.io/library/postgres:16@sha256:0000000000000000000000000000000000000000000000000000000000000000
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret, POSTGRES_DB: orders}
    networks: {default: {aliases: [database]}}
  queue: {image: 'rabbitmq:3-management'}
  nats: {image: 'nats:2', container_name: shop-nats}
  shop:
    image: shop:${TAG}
    command: serve --greeting "hello {{you}}"
    entrypoint: [/shop]
    working_dir: /app
    user: "1000"
    stop_signal: SIGQUIT
    env_file: shop.env
    environment:
      <<: *env
      DATABASE_URL: postgres://shop:secret@db:5432/orders?pool=3&sslmode=require
      NATS_URL: nats://nats:4222
      HOME_PAGE: http://nats:8222/
      TEMPLATE: '{{name}}'
      EMPTY: ''
    ports: ['80:8000', '53:53/udp']
    expose: ['8000']
    volumes: ['./etc:/etc/shop:ro', 'data:/data']
    secrets: [key]
    depends_on: [db, nats]
    restart: always
  relay:
    build: {context: relay, target: dev, args: {A: 1}}
    expose: ['80', '443']
volumes: {data: }
secrets: {key: {file: ./key.txt}}
`

// composeFiles writes a manifest with one text of the sound one replaced, and a compose
// file and what it names beside it.
func composeFiles(t *testing.T, old, new, compose string) string {
	t.Helper()
	if !strings.Contains(sound, old) {
		t.Fatalf("the manifest has no %q", old)
	}
	path := written(t, strings.Replace(sound, old, new, 1))
	for name, text := range map[string]string{
		"compose.yml": compose, "shop.env": "DB_PASSWORD=secret\nFROM_FILE=yes\nLOG=debug\n", ".env": "TAG=7\n", "relay/Dockerfile": "FROM scratch AS run\n",
	} {
		name = filepath.Join(filepath.Dir(path), name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

func TestComposeSaysWhatARoleIs(t *testing.T) {
	path := composeFiles(t, "relay: {start: [./relay], replicas: 2}", "relay: {compose: compose.yml, service: shop, env: {LOG: all}, hosts: {db2: postgres}}", shopFile)
	target, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Dir(path)
	want := Process{
		Start: []string{"serve", "--greeting", `hello {{"{{"}}you}}`}, Dir: "/app", Replicas: 1,
		Env: map[string]string{
			"DATABASE_URL": "postgres://{{urlquery .Database.User}}:{{urlquery .Database.Password}}@{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}}?pool=3&sslmode=disable",
			"NATS_URL":     "{{.Broker.URL}}", "HOME_PAGE": "http://nats:8222/", "TEMPLATE": `{{"{{"}}name}}`, "EMPTY": "",
			"DB_PASSWORD": "{{.Database.Password}}", "FROM_FILE": "yes", "LOG": "all",
		},
		Container: Container{
			Image: "shop:7", Entrypoint: []string{"/shop"}, User: "1000", StopSignal: "SIGQUIT", Port: 8000,
			Hosts:   map[string]string{"db2": HostPostgres},
			Aliases: map[string]string{"db": HostPostgres, "database": HostPostgres, "nats": HostBroker, "shop-nats": HostBroker},
			Mounts:  map[string]string{"/etc/shop": filepath.Join(dir, "etc"), "/run/secrets/key": filepath.Join(dir, "key.txt")},
		},
	}
	if !reflect.DeepEqual(target.Relay.Process, want) {
		t.Errorf("got  %+v\nwant %+v", target.Relay.Process, want)
	}
	if err := target.Validate(); err != nil {
		t.Errorf("as made in Go: %v", err)
	}
	for name, value := range target.Relay.Env {
		a := Addresses{Database: DatabaseAddress{User: "u", Password: "p/1", Host: "db", Port: "5432", Name: "d"}, Broker: BrokerAddress{URL: "nats://u:p@h"}}
		got, err := Expand(value, a)
		if want := map[string]string{"TEMPLATE": "{{name}}", "DATABASE_URL": "postgres://u:p%2F1@db:5432/d?pool=3&sslmode=disable"}[name]; err != nil || want != "" && got != want {
			t.Errorf("%s is %q, %v", name, got, err)
		}
	}
}

func TestComposeSaysWhatToBuild(t *testing.T) {
	path := composeFiles(t, "relay: {start: [./relay], replicas: 2}", "relay: {compose: compose.yml, service: relay, start: [run]}", shopFile)
	target, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	r := target.Relay
	if r.Stage != "dev" {
		t.Errorf("the stage is %q, want dev", r.Stage)
	}
	dir, file := target.BuildFolder(r.Container)
	if dir != filepath.Join(filepath.Dir(path), "relay") || file != "Dockerfile" || r.Arguments["A"] != "1" || r.Image != "" || !slices.Equal(r.Start, []string{"run"}) {
		t.Errorf("%s in %s of %+v", file, dir, r)
	}
}

func TestComposeRefusals(t *testing.T) {
	const relay = "relay: {start: [./relay], replicas: 2}"
	for _, c := range []struct{ name, old, new, compose, want string }{
		{"a service that is not there", relay, "relay: {compose: compose.yml, service: shp}", shopFile,
			`8:40: relay.service: compose.yml has no service "shp"; did you mean "shop"?`},
		{"a file that is not there", relay, "relay: {compose: docker.yml, service: shop}", shopFile,
			`8:18: relay.compose: there is no file docker.yml; paths start at the manifest's folder`},
		{"keys that are not understood", relay, "relay: {compose: compose.yml, service: a}", "services: {a: {image: a, privileged: true, cap_add: [ALL], restart: always}}\n",
			`8:40: relay.service: the harness does not understand cap_add and privileged in the service a of compose.yml; leave it out there, or describe the container here, with image or dockerfile`},
		{"several ports", "  start: [./service, --port, 8080]\n  dir: .\n  env: {DATABASE_URL: '{{.Postgres.URL}}', RETRIES: 3}\n  stdio: true", "  compose: compose.yml\n  service: relay\n  place: {http: 'GET /{{.Order}}'}", shopFile,
			`3:1: app.port: the key is missing, and the service relay of compose.yml has several ports: 80 443; write the port that the harness should connect to`},
		{"a network for a build", relay, "relay: {compose: compose.yml, service: a}", "services: {a: {build: {context: relay, network: host}}}\n",
			`8:40: relay.service: the harness does not understand build.network in the service a of compose.yml; leave it out there, or describe the container here, with image or dockerfile`},
		{"a variable that has to be there", relay, "relay: {compose: compose.yml, service: a}", "services: {a: {image: 'a:${NO_SUCH_TAG:?say which}'}}\n",
			`8:18: relay.compose: compose.yml cannot be read: error while interpolating services.a.image: required variable NO_SUCH_TAG is missing a value: say which`},
		{"what Docker would refuse", relay, "relay: {compose: compose.yml, service: a}", "services: {a: {image: 'a b', environment: ['=x']}}\n",
			`8:8: relay.env.: "" cannot be a variable's name
8:8: relay.image: "a b" is not an image name; write it as for docker run: ghcr.io/me/shop:latest`},
		{"a Dockerfile that is not there", relay, "relay: {compose: compose.yml, service: a}", "services: {a: {build: {context: relay, dockerfile: ../Dockerfile}}}\n",
			`8:8: relay.dockerfile: `},
		{"a secret that is no file", relay, "relay: {compose: compose.yml, service: a}", "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {environment: HOME}}\n",
			`8:40: relay.service: the harness does not understand secrets in the service a of compose.yml; leave it out there, or describe the container here, with image or dockerfile`},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := composeFiles(t, c.old, c.new, c.compose)
			_, err := Load(path)
			if err == nil {
				t.Fatal("it was taken")
			}
			if got := sortedLines(strings.ReplaceAll(err.Error(), path+":", "")); got != c.want && !(strings.HasSuffix(c.want, ": ") && strings.HasPrefix(got, c.want)) {
				t.Errorf("got:\n%s\nwant:\n%s", got, c.want)
			}
		})
	}
	path := composeFiles(t, relay, "relay: {compose: compose.yml, service: a}", "services: {a: {image: [a}}\n")
	if _, err := Load(path); err == nil || !strings.Contains(err.Error(), "8:18: relay.compose: compose.yml cannot be read: ") || strings.Contains(err.Error(), "\n") {
		t.Errorf("a compose file that is none: %v", err)
	}
}
