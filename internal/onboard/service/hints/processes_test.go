package hints_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
)

const goMain = "package main\nfunc main() {}"

// describeApp returns the likeliest start with all that comes with it.
func describeApp(f hints.Folder) string {
	if len(f.Starts) == 0 {
		return ""
	}
	app := f.Starts[0]
	parts := []string{app.Text, fmt.Sprint(app.Port)}
	for _, c := range app.Build {
		parts = append(parts, strings.Join(c.Run, " "))
	}
	for _, s := range app.Settings {
		parts = append(parts, s.Name+"="+s.PublicValue())
	}
	if app.Migration != nil {
		parts = append(parts, fmt.Sprint(app.Migration.Schema.Run))
	}
	if relays, isClear := f.RelaysOf(app); isClear {
		parts = append(parts, "relay "+relays[0].Text)
	}
	return strings.Join(parts, " | ")
}

func TestACommandOfAContainerRunsInTheFolder(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"cd shop && ../.venv/bin/uvicorn main:app --port 81 | 81 | A=file | B=own | PYTHONPATH=src | [../.venv/bin/alembic upgrade head] | relay cd shop && python3 -m relay": {
			"compose.yaml": "services:\n  api: {build: {context: shop, target: dev}, image: shop, env_file: .env, environment: {B: own}}\n  second: {image: shop, command: python -m relay}",
			"shop/Dockerfile": "FROM python AS base\nWORKDIR /app\nENV PYTHONPATH=/app/src \\\n PATH=/x\nCOPY . .\nENTRYPOINT [\"/app/enter.sh\"]\n" +
				"FROM base AS dev\nCMD alembic upgrade head && uv run uvicorn main:app --reload --port ${PORT:-81}\nFROM base\nCMD other",
			"shop/enter.sh": "set -e\nuntil nc db 1; do sleep 1; done\nexec \"$@\"", "shop/src/main.py": "",
			".env.example": "A=file\nB=file", ".venv/bin/uvicorn": "", ".venv/bin/alembic": "",
		},
		".outboxtest/bin/shop | 80 | go build -o .outboxtest/bin/shop ./cmd/shop | [.outboxtest/bin/tables -dsn {{.Database.URL}}]": {
			"compose.yaml": "services:\n  a: {build: {args: {P: shop}}, ports: ['81:80']}\n  migrate: {build: {args: {P: tables}}, command: -dsn postgres://a:b@prod/c}",
			"Dockerfile":   "FROM golang AS b\nARG P\nWORKDIR /src\nCOPY . .\nRUN A=1 go build -o /out/x ./cmd/${P}\nFROM scratch\nCOPY --from=b /out/x /usr/bin/\nENTRYPOINT [\"x\"]",
			"go.mod":       "", "cmd/shop/main.go": goMain, "cmd/tables/main.go": goMain,
		},
		"cd b && java -Da=b -jar target/b-1.jar | 82": {
			"b/Dockerfile": "FROM maven AS m\nWORKDIR /w\nCOPY pom.xml .\nFROM jre\nCOPY --from=m /w/target/*.jar app.jar\nENTRYPOINT java $OPTS -Xmx9g -Da=b -jar /app.jar",
			"a/pom.xml":    "", "a/target/a.jar": "", "b/pom.xml": "", "b/target/b-1.jar": "", "b/src/main/resources/application.properties": "server.port=82",
		},
		"node dist/src/main.js | 83 | PORT=83 | [npm run db:migrate]": {
			"package.json": `{"scripts":{"start":"yarn db:migrate && nest start --watch","db:migrate":"x"}}`, "dist/src/main.js": "", ".env.sample": "PORT=83",
		},
		"serve | 0 | PYTHONPATH=.": {"Dockerfile": "FROM a\nWORKDIR /app\nCOPY a.txt /app/\nENV PYTHONPATH=/app\nCMD serve", "a.txt": ""},
		"node api.js | 0": {
			"compose.yaml": "services:\n  api: {build: ., command: npm run check}", "Dockerfile": "FROM node\nCOPY . .",
			"package.json": `{"scripts":{"check":"jest --ci","api:start":"node api.js"}}`, "api.js": "",
		},
		"uvicorn shop:app | 8000": {
			"compose.yaml": "services:\n  beat: {build: ., command: celery beat}\n  django: {build: ., command: 'uvicorn shop:app'}", "Dockerfile": "FROM python\nEXPOSE 8000",
		},
		"cd back && node . | 0": {
			"package.json":      `{"scripts":{"server:console":"repl","server:start":"npm start --prefix back"}}`,
			"back/package.json": `{"main":"app.js","scripts":{"start":"nodemon"}}`,
		},
		"./api | 0 | relay ./relay":       {"Procfile": "web: docker compose run migrate; ./api & ./relay"},
		"sh -c './api $DATABASE_URL' | 0": {"Procfile": "web: ./api $DATABASE_URL"},
		"":                                {"Dockerfile": "FROM a\nCOPY . .\nCMD ./loop.sh", "loop.sh": "./loop.sh <(a) $(b)\n./loop.sh"},
	} {
		if got := describeApp(read(t, files)); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestAProposalHasNoSecret(t *testing.T) {
	got := describeApp(read(t, map[string]string{
		"compose.yaml": "services:\n  a: {build: ., env_file: .env, command: 'serve --token hunter2 ${ACCOUNT} ${BIND}'}",
		".env":         "ACCOUNT=AC99hunter2\nBIND=127.0.0.1\nCHAT=https://chat.example/AC98hunter2\nJWT_SECRET=hunter2\nMQ=amqp://a:hunter2@mq\nROUTING_KEY=orders\nTOKEN_TTL=15m",
	}))
	if strings.Contains(got, "hunter2") || !strings.Contains(got, " 127.0.0.1 |") || !strings.HasSuffix(got, "ROUTING_KEY=orders | TOKEN_TTL=15m") {
		t.Error(got)
	}
}

func TestASchemaHasOnlyTheFilesThatBelongTogether(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"[sql/schema.sql sql/seed.sql]": {
			"sql/schema.sql": table + strings.Repeat("\n", 300<<10), "sql/seed.sql": "INSERT INTO t VALUES ('a=?')",
			"sql/all.sql": "-- name: All :many\nSELECT 1", "sql/one.sql": "SELECT 1 WHERE a = $1",
		},
		"[sql/1.sql]": {"sql/schema.sql": "CREATE TABLE public.t ();", "sql/1.sql": table},
		"[b.sql]":     {"compose.yaml": stackFile, "b.sql": "CREATE ROLE shop;", "alembic.ini": ""},
	} {
		if got := read(t, files).Schemas; len(got) == 0 || fmt.Sprint(got[0].Schema.Files) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}
