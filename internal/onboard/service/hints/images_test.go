package hints_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
)

func TestProposalsFromImages(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"Dockerfile": "FROM python\nWORKDIR /app\nCMD [\"/opt/serve\"]", "alembic.ini": "", "compose.yaml": `services:
  shop:
    build: .
    ports: ['80:8000']
    environment: {S3: 'http://object-store:9000', LOGIN_HOST: login, TRACES: 'http://traces:4317', MODE: admin}
    depends_on: {tables: {condition: service_completed_successfully}, admin: {condition: service_started}}
  background: {build: ., command: python relay.py}
  tables: {build: ., command: python manage.py migrate}
  db: {image: 'pgvector/pgvector:pg16'}
  cache: {image: redis}
  object-store: {image: minio/minio, ports: ['9001:9001', '8999:8999']}
  create-buckets: {image: minio/mc, depends_on: [object-store]}
  login: {image: keycloak, depends_on: [db]}
  traces: {image: jaegertracing/jaeger}
  admin: {image: adminer}
`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f, err := hints.ReadAs(t.Context(), dir, "", hints.FromImages)
	if err != nil {
		t.Fatal(err)
	}
	const run = "docker compose -f compose.yaml run "
	app := f.Starts[0]
	relays, isClear := f.RelaysOf(app)
	var schemas, services []string
	for _, s := range f.SchemasOf(app) {
		schemas = append(schemas, fmt.Sprint(s.Schema.Run))
	}
	for _, s := range f.SideServices {
		services = append(services, fmt.Sprint(s.Name, ":", s.Port, s.WhyLeftOut))
	}
	for got, want := range map[string]string{
		fmt.Sprint(app.Text, app.Port, app.PublishedPort):                                 run + "shop8000 80",
		fmt.Sprint(relays[0].Text, isClear, relays[0].InImage.Run, relays[0].InImage.Dir): run + "backgroundtrue [python relay.py]/app",
		fmt.Sprint(schemas):  "[[" + run + "tables] [" + run + "shop alembic -c alembic.ini upgrade head]]",
		fmt.Sprint(services): "[login:0it needs db, which a side service cannot reach object_store:9000 create_buckets:0]",
		fmt.Sprint(f.ServerImageByKind, f.CacheCommandByKind): "map[postgres:pgvector/pgvector:pg16 redis:redis] map[redis:[" + run + "cache]]",
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	if onHost, _ := hints.Read(t.Context(), dir); !onHost.HasOwnImages || len(onHost.SideServices) > 0 || onHost.Starts[0].InImage != nil {
		t.Errorf("on this machine, the folder has %+v", onHost)
	}
}
