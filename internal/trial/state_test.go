package trial

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

const stateManifest = `
name: library
database: {kind: %s}
broker: {kind: redis, topics: [loans]}
schema: [schema.sql]
services:
  cache: {start: [redis-server, --bind, 127.0.0.1, --port, '{{.Port}}', --dir, '{{.Files}}']}
setup:
  - sql: DELETE FROM books WHERE id = 7; INSERT INTO members (name) VALUES ('from the setup')
  - sql: %s
app: {start: [sleep, '1000'], stdio: true}
relay: {start: [sleep, '1000']}
committed: SELECT name FROM members
pending: SELECT 0
event: {order: 'body:$.order', id: 'body:$.id'}
`

// stateEngine has the SQL that differs between the engines.
type stateEngine struct {
	kind          databases.Kind
	schema, setup string
	// extraWrite changes what only this engine has, and extraQuery reads it.
	extraWrite, extraQuery string
}

var postgresState = stateEngine{
	kind: databases.Default,
	schema: `CREATE TABLE members (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text, size int GENERATED ALWAYS AS (length(name)) STORED);
		CREATE TABLE loans (member bigint REFERENCES members ON DELETE CASCADE);
		CREATE TABLE books (id int PRIMARY KEY, title text); INSERT INTO books SELECT n, 'old' FROM generate_series(1, 40000) n;
		CREATE TABLE secrets AS SELECT random() AS secret;
		CREATE UNLOGGED TABLE audit (name text);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (NEW.name); RETURN NEW; END $$;
		CREATE TRIGGER note AFTER INSERT ON members FOR EACH ROW EXECUTE FUNCTION note();
		CREATE TABLE scans (id int PRIMARY KEY, page oid) PARTITION BY RANGE (id); CREATE TABLE all_scans PARTITION OF scans DEFAULT;`,
	setup:      "SELECT pg_create_logical_replication_slot('relay', 'test_decoding')",
	extraWrite: "SET synchronous_commit = off; INSERT INTO scans VALUES (1, lo_from_bytea(0, 'a page'))",
	extraQuery: "SELECT id, lo_get(page) FROM scans",
}

var mariaDBState = stateEngine{
	kind: databases.MariaDB,
	schema: `CREATE TABLE members (id bigint AUTO_INCREMENT PRIMARY KEY, name text, size int GENERATED ALWAYS AS (length(name)) STORED);
		CREATE TABLE loans (member bigint, FOREIGN KEY (member) REFERENCES members (id) ON DELETE CASCADE);
		CREATE TABLE books (id int PRIMARY KEY, title text); INSERT INTO books SELECT seq, 'old' FROM seq_1_to_3000;
		CREATE TABLE secrets AS SELECT rand() AS secret;
		CREATE TABLE audit (name text);
		CREATE TRIGGER note AFTER INSERT ON members FOR EACH ROW INSERT INTO audit VALUES (NEW.name);
		CREATE SEQUENCE tickets NOCACHE;`,
	setup: "SELECT 1", extraWrite: "SELECT NEXTVAL(tickets)", extraQuery: "SELECT next_not_cached_value FROM tickets",
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newJob returns a job with servers of its own.
func (e stateEngine) newJob(t *testing.T) *Job {
	t.Helper()
	target, err := targets.Parse("outboxtest.yaml", fmt.Appendf(nil, stateManifest, e.kind, e.setup), fstest.MapFS{"schema.sql": {Data: []byte(e.schema)}}, nil)
	noError(t, err)
	libraryDir := t.TempDir()
	noError(t, os.Chmod(filepath.Dir(libraryDir), 0o755)) // the database has another user
	servers, err := stack.Start(t.Context(), stack.Options{
		DatabaseKind: e.kind, DatabaseSource: stack.Local, BrokerKind: "redis", BrokerSource: stack.Local,
		InstallClock: func() (*clock.Library, error) { return clock.Install(t.Context(), libraryDir) },
	})
	noError(t, err)
	t.Cleanup(func() { noError(t, servers.Close()) })
	job, err := NewJob(t.Context(), Config{
		Target: target, Stack: servers, LogsDir: t.TempDir(), ConfigFilesDir: t.TempDir(),
		SelfCommand: func(string) (argv, env []string) { return []string{"false"}, nil },
	})
	noError(t, err)
	return job
}

// stateTrial lets a test write and read in place of the target.
type stateTrial struct {
	*Live
	t *testing.T
}

func runFromState(t *testing.T, j *Job, s *State, use func(stateTrial)) {
	t.Helper()
	_, err := j.RunLive(t.Context(), Options{State: s}, func(wire.Observation) {}, func(_ context.Context, l *Live) error {
		use(stateTrial{l, t})
		return nil
	})
	noError(t, err)
}

func (l stateTrial) save() *State {
	l.t.Helper()
	s, err := l.SaveState(l.t.Context())
	noError(l.t, err)
	return s
}

func (l stateTrial) sql(statements string) map[string]string {
	l.t.Helper()
	session, err := l.DB.OpenSession(l.t.Context())
	noError(l.t, err)
	defer session.Close()
	row, err := session.Run(l.t.Context(), statements)
	noError(l.t, err)
	return row
}

// redis sends a command to the database 3 of the destination and of the side service.
func (l stateTrial) redis(command string, args ...any) (replies []any) {
	l.t.Helper()
	for _, addr := range []string{l.trial.launcher.Stack.Broker.Addr(), l.Instances.Get(faults.App.Instance(0)).Addresses.Services["cache"].Addr} {
		conn, err := redis.Dial("tcp", addr, redis.DialDatabase(3))
		noError(l.t, err)
		reply, err := conn.Do(command, args...)
		noError(l.t, err)
		noError(l.t, conn.Close())
		replies = append(replies, reply)
	}
	return replies
}

func (l stateTrial) file() string {
	return filepath.Join(l.trial.launcher.ConfigFilesDir, "data", "card")
}

func (l stateTrial) readAll(queries ...string) (lines []string) {
	l.t.Helper()
	for _, query := range append(queries, "SELECT * FROM members", "SELECT * FROM loans", "SELECT * FROM secrets", "SELECT * FROM audit",
		"SELECT * FROM books WHERE id < 10", "SELECT count(*) FROM books") {
		rows, err := l.DB.Query(l.t.Context(), query)
		noError(l.t, err)
		for rows.Next() {
			lines = append(lines, fmt.Sprintf("%s: %q\n", query, rows.RawValues()))
		}
		rows.Close()
		noError(l.t, rows.Err())
	}
	slices.Sort(lines)
	file, _ := os.ReadFile(l.file()) // the first state has none
	return append(lines, string(file), fmt.Sprint(l.redis("GET", "login"), l.redis("XRANGE", "loans", "-", "+")))
}

func (l stateTrial) expect(what string, got, want any) {
	l.t.Helper()
	if !reflect.DeepEqual(got, want) {
		l.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (l stateTrial) messageCount() int {
	log, err := l.trial.stream.Log(l.t.Context(), 0)
	noError(l.t, err)
	return len(log.Messages)
}

func TestATrialOnOtherServersBeginsFromAState(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs servers")
	}
	for _, e := range []stateEngine{postgresState, mariaDBState} {
		t.Run(string(e.kind), func(t *testing.T) {
			first, second := e.newJob(t), e.newJob(t)
			state := e.checkContent(t, first, second)
			e.checkStateOfRestoredTrial(t, state, first, second)
			for _, ahead := range []time.Duration{time.Hour, -30 * time.Second} {
				checkTimeOfState(t, second, *state, ahead)
			}
		})
	}
}

func (e stateEngine) checkContent(t *testing.T, first, second *Job) (late *State) {
	var early *State
	var earlyContent, lateContent []string
	runFromState(t, first, nil, func(l stateTrial) {
		early, earlyContent = l.save(), l.readAll(e.extraQuery)
		l.sql("INSERT INTO members (name) VALUES ('O''Neil\t'), (NULL); INSERT INTO loans VALUES (2), (3); UPDATE books SET title = 'new' WHERE id = 1")
		noError(t, os.WriteFile(l.file(), []byte("old"), 0o600))
		l.save()
		l.save() // only now does the saver take the loans for unchanged
		l.sql("DELETE FROM members WHERE id = 3; UPDATE books SET id = -2 WHERE id = 2")
		l.redis("SET", "login", "\x00\xff", "EX", 3600)
		l.redis("XADD", "loans", "*", "body", `{"order": "o1", "id": "1"}`)
		l.expect("messages", l.messageCount(), 1)
		noError(t, os.WriteFile(l.file(), []byte("new"), 0o600))
		l.sql("UPDATE books SET title = '" + l.file() + "' WHERE id = 20")
		l.sql(e.extraWrite)
		late, lateContent = l.save(), l.readAll(e.extraQuery)
	})
	runFromState(t, second, early, func(l stateTrial) { l.expect("the early state", l.readAll(e.extraQuery), earlyContent) })
	runFromState(t, second, late, func(l stateTrial) {
		l.expect("the late state", l.readAll(e.extraQuery), lateContent)
		l.expect("messages", l.messageCount(), 0)
		l.expect("a stored path", l.sql("SELECT title FROM books WHERE id = 20")["title"], l.file())
		l.expect("keys that expire", l.redis("PERSIST", "login"), []any{int64(1), int64(1)})
		l.expect("the next id", l.sql("INSERT INTO members (name) VALUES ('next') RETURNING id")["id"], "4")
		l.expect("rows of the trigger", l.sql("SELECT count(*) AS n FROM audit")["n"], "4")
		if e.kind == postgresState.kind {
			l.expect("rows in the slot", l.sql("SELECT count(*) FROM pg_logical_slot_peek_changes('relay', NULL, NULL) WHERE data ~ '^table'")["count"], "1")
		}
	})
	return late
}

func (e stateEngine) checkStateOfRestoredTrial(t *testing.T, state *State, first, second *Job) {
	for _, step := range []struct{ write, query string }{
		{"DELETE FROM books WHERE id = 3; TRUNCATE loans", e.extraQuery},
		{"CREATE TABLE fines (amount int); INSERT INTO fines VALUES (5)", "SELECT * FROM fines"},
	} {
		var want []string
		runFromState(t, second, state, func(l stateTrial) {
			l.sql(step.write)
			l.save()
			l.sql("UPDATE books SET title = concat(title, '!') WHERE id = 4")
			state, want = l.save(), l.readAll(step.query)
		})
		runFromState(t, first, state, func(l stateTrial) { l.expect(step.write, l.readAll(step.query), want) })
	}
}

func checkTimeOfState(t *testing.T, j *Job, state State, ahead time.Duration) {
	state.time = time.Now().Add(ahead)
	runFromState(t, j, &state, func(l stateTrial) {
		date := exec.CommandContext(t.Context(), "date", "+%s")
		date.Env = l.trial.launcher.Clock.Env(nil)
		output, err := date.Output()
		noError(t, err)
		seconds, err := strconv.ParseInt(strings.TrimSpace(string(output)), 10, 64)
		noError(t, err)
		l.expect("a process has the state's time", seconds >= state.time.Unix() && seconds <= time.Now().Add(ahead).Unix(), true)
		before := l.Elapsed()
		l.sql("INSERT INTO loans VALUES (1)")
		after := l.Elapsed()
		commits, err := l.trial.commitLog.RawCommits(t.Context(), false)
		noError(t, err)
		if len(commits) != 1 || commits[0].At < before || commits[0].At > after {
			t.Errorf("%v ahead, the commits are %v, want one between %v and %v", ahead, commits, before, after)
		}
	})
}
