package logcause

import (
	"strings"
	"testing"
	"unicode/utf8"
)

const javaFrames = "\tat shop.Main.run(Main.java:12)\n\tat shop.Main.main(Main.java:5)\n\t... 20 common frames omitted\n"

var logs = map[string]struct{ log, want string }{
	"the last cause of a JVM": {"2024-05-01 ERROR 7 --- [main] o.s.boot.SpringApplication : Application run failed\n\n" +
		"org.springframework.beans.factory.BeanCreationException: Error creating bean with name 'flyway'\n" + javaFrames +
		"Caused by: org.flywaydb.core.api.FlywayException: Migration V2 failed\n" + javaFrames +
		"Caused by: org.postgresql.util.PSQLException: ERROR: type \"citext\" does not exist\n  Position: 31\n" + strings.Repeat(javaFrames, 200) +
		"2024-05-01 INFO 7 --- [main] HikariDataSource : Shutdown completed, 0 errors\n",
		`Caused by: org.postgresql.util.PSQLException: ERROR: type "citext" does not exist`},
	"Spring's report": {"2024 ERROR 7 --- [main] LoggingFailureAnalysisReporter : \n\n*****\nAPPLICATION FAILED TO START\n*****\n\nDescription:\n\n" +
		"Web server failed to start. Port 8080 was already in use.\n\nAction:\n\nStop the process, or this will fail again.\n",
		"Web server failed to start. Port 8080 was already in use."},
	"NestJS in colour": {"\x1b[32m[Nest] 9 - \x1b[39m10:00:00 \x1b[31m  ERROR\x1b[39m [ExceptionHandler] \x1b[31mJwtStrategy requires a key\x1b[39m\r\n" +
		"TypeError: JwtStrategy requires a key\r\n    at new JwtStrategy (/app/jwt.js:45:15)\nnpm ERR! code 1\nnpm ERR! command failed\n",
		"TypeError: JwtStrategy requires a key"},
	"Node": {"node:internal/modules/cjs/loader:1143\n  throw err;\n  ^\n\nError: Cannot find module '/app/dist/main'\n    at Module._load (loader:981:27) {\n" +
		"  code: 'MODULE_NOT_FOUND'\n}\n\nNode.js v22.1.0\n", "Error: Cannot find module '/app/dist/main'"},
	"Python under uvicorn": {"ERROR:    Traceback (most recent call last):\n  File \"main.py\", line 3, in start\n    raise ConnectionError(x)\n" +
		"aio_pika.exceptions.ChannelNotFoundEntity: NOT_FOUND - no exchange 'shop'\n\nERROR:    Application startup failed. Exiting.\n",
		"aio_pika.exceptions.ChannelNotFoundEntity: NOT_FOUND - no exchange 'shop'"},
	"Python's missing variable": {"Traceback (most recent call last):\n  File \"a.py\", line 1\nKeyError: 'DATABASE_URL'\n", "KeyError: 'DATABASE_URL'"},
	"Alembic": {"INFO  [alembic.runtime.migration] Running upgrade\nTraceback (most recent call last):\n  File \"env.py\", line 9\n" +
		"sqlalchemy.exc.ProgrammingError: relation \"orders\" does not exist\n\n[SQL: ALTER TABLE orders ADD note text]\n(Background on this error at: see the manual)\n",
		`sqlalchemy.exc.ProgrammingError: relation "orders" does not exist`},
	"Prisma":                     {"Error: P3018\n\nA migration failed to apply.\n\nDatabase error:\nERROR: column \"x\" does not exist\n\n", `ERROR: column "x" does not exist`},
	"a message on the next line": {"PrismaClientInitializationError: \nThe server at db:5432 is out of reach\n", "PrismaClientInitializationError: The server at db:5432 is out of reach"},
	"a panic":                    {"panic: assignment to entry in nil map\n\ngoroutine 1 [running]:\nmain.main()\n\t/app/main.go:9 +0x1d\nexit status 2\n", "panic: assignment to entry in nil map"},
	"log.Fatal":                  {"2024/05/01 starting\n2024/05/01 RABBIT_URL is required\nexit status 1\n", "2024/05/01 RABBIT_URL is required"},
	"slog":                       {`{"level":"ERROR","msg":"connect","error":"dial tcp: refused"}` + "\n" + `{"level":"INFO","msg":"shutdown after error"}`, "connect: dial tcp: refused"},
	"a warning with an error":    {`{"level":"WARN","msg":"publish","err":"unknown topic"}`, "publish: unknown topic"},
	"a mere warning":             {`{"level":"WARN","msg":"slow query"}`, ""},
	"pino":                       {`{"level":60,"err":{"message":"no queue"},"msg":"cannot start"}`, "cannot start: no queue"},
	"a long statement": {"FATAL migrate: " + strings.Repeat("x", 900) + ": no such role\n",
		"FATAL migrate: " + strings.Repeat("x", 247) + " ... " + strings.Repeat("x", 119) + ": no such role"},
	"a shell": {"sh: 1: nest: not found\n", "sh: 1: nest: not found"},
	"an exception that was survived": {"java.io.IOException: no tracing\n" + javaFrames + strings.Repeat("INFO serving\n", 40) + "ERROR the outbox table is missing\n",
		"ERROR the outbox table is missing"},
	"passwords":            {"FATAL cannot reach postgres://shop:hunter@2@db/shop with password=hunter2 or {\"password\": \"hunter 2\"}", `FATAL cannot reach postgres://shop:***@db/shop with password=*** or {"password": ***}`},
	"an escaped password":  {`{"level":"fatal","msg":"amqp:\/\/guest:hunter2@mq"}`, "amqp://guest:***@mq"},
	"no error":             {"INFO started with 0 errors\nlistening on :8080\n", ""},
	"an earlier complaint": {"the file .env is missing\nlistening on :8080\n", ""},
}

func TestTheCauseOfALog(t *testing.T) {
	for name, c := range logs {
		if got := Find(Clean(c.log)).Text; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func FuzzFind(f *testing.F) {
	for _, c := range logs {
		f.Add(c.log[:min(len(c.log), 600)])
	}
	f.Fuzz(func(t *testing.T, log string) {
		clean := Clean(log + "\nsee amqp://user:swordfish@host\n")
		c := Find(clean)
		if len(c.Text) > MaxBytes || !utf8.ValidString(c.Text) || strings.ContainsAny(c.Text, "\x1b\n\r") || !strings.Contains(clean, c.Line) {
			t.Errorf("the cause is %q, of the line %q", c.Text, c.Line)
		}
		if strings.Contains(clean, "\x1b") || strings.HasSuffix(clean, "swordfish@host\n") {
			t.Errorf("the clean log is %q", clean)
		}
	})
}
