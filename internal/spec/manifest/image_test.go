package manifest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const marketCompose = `services:
  db: {image: postgres}
  api:
    build: .
    image: market
    environment: {DATABASE_URL: 'postgres://market:secret@db/market', CACHE_URL: 'redis://:secret@cache'}
    volumes: ['keys:/keys', /app/node_modules]
  migrate: {image: market, command: [up], working_dir: /db, extra_hosts: ['a:10.0.0.1']}
  cache: {image: 'redis:7', depends_on: {store: {condition: service_healthy}}}
  store: {image: minio, container_name: files, healthcheck: {test: ready}}
volumes: {keys: {}}
`

func loadMarket(t *testing.T, composeFile, keys string) (Target, error) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"compose.yaml": composeFile, "Dockerfile": "", "outbox.yaml": keys + `
name: market
app: {compose: compose.yaml, service: api, stdio: true}
relay: app
committed: SELECT 1
event: {order: 'body:$.order', id: 'header:Id'}`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Load(filepath.Join(dir, "outbox.yaml"))
}

const unpacked = "isolate: true\nunpack: true"

const marketServices = unpacked + "\nservices: {cache: {compose: compose.yaml, service: cache}, store: {compose: compose.yaml, service: store}}"

func TestAnUnpackedServiceKeepsItsAddresses(t *testing.T) {
	const inEngine = "postgres://{{urlquery .Database.User}}:{{urlquery .Database.Password}}@{{.Database.Host}}:{{.Database.Port}}/{{.Database.Name}} redis://:secret@cache"
	for keys, want := range map[string]string{
		unpacked:        "postgres://market:secret@db/market redis://cache",
		marketServices:  "postgres://market:secret@db/market redis://:secret@cache",
		"":              inEngine,
		"isolate: true": inEngine, // as in the releases before the key unpack
	} {
		target, err := loadMarket(t, marketCompose, keys)
		if got := target.App.Env["DATABASE_URL"] + " " + target.App.Env["CACHE_URL"]; err != nil || got != want {
			t.Errorf("with %q: %s, %v", keys, got, err)
		}
	}
}

func TestAMigrationFromAnImage(t *testing.T) {
	const schema = "schema: {compose: compose.yaml, service: migrate}"
	target, err := loadMarket(t, marketCompose, schema+"\n"+unpacked)
	if p := MigrationOf(target.Schema); err != nil || fmt.Sprint(p.Start, p.Dir, filepath.Base(p.Dockerfile)) != "[up]/dbDockerfile" {
		t.Errorf("the migration is %+v, %v", p, err)
	}
	if _, err := loadMarket(t, marketCompose, schema); err == nil || !strings.Contains(err.Error(), "only from an unpacked image") {
		t.Errorf("without unpack: %v", err)
	}
}

func TestTheKeysOfImagesAreChecked(t *testing.T) {
	for keys, want := range map[string]string{
		"unpack: true":                      "write isolate: true too",
		"server-images: {nats: 'nats:2'}":   `cannot run a server of the kind "nats"`,
		"server-images: {redis: ' '}":       "the name of an image",
		"server-images: {rabbitmq: 'mq:4'}": "<nil>",
	} {
		if _, err := loadMarket(t, marketCompose, keys); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s gives %v, want %s", keys, err, want)
		}
	}
}

func TestServicesKeepTheirDeployment(t *testing.T) {
	target, err := loadMarket(t, marketCompose, marketServices)
	store := DeploymentOf(target.Services["store"].Container)
	got := fmt.Sprint(target.ServicesUsedBy("cache"), store.HostNames, store.MustBeHealthy, store.HealthCheck, DeploymentOf(target.App.Container).VolumeByTarget)
	if want := "[store] [files store] true [CMD-SHELL ready] map[/app/node_modules: /keys:keys]"; err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	cycle := strings.Replace(marketCompose, "container_name: files", "depends_on: [cache]", 1)
	if _, err := loadMarket(t, cycle, marketServices); err == nil || !strings.Contains(err.Error(), "neither can start first") {
		t.Errorf("a cycle gives %v", err)
	}
}
