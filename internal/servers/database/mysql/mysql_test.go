package mysql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	gomysql "github.com/go-sql-driver/mysql"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// TestAServer shares one server among its parts, because a start costs more than all of them.
func TestAServer(t *testing.T) {
	s := startServer(t, database.Options{Settings: map[string]string{"time_zone": "+05:00"}})
	for name, test := range map[string]func(*testing.T, *Server){
		"a copy has all that its template had":        testCopy,
		"a schema file's mistake has its place":       testSchemaErrors,
		"the log has the rows of commits alone":       testCommits,
		"the log has every type of value":             testTypes,
		"a commit's time lies within its request":     testCommitTimes,
		"the log goes on after a crash":               testRestart,
		"a query cannot write":                        testQueries,
		"two queries are compared":                    testComparison,
		"the target's sessions and locks are seen":    testActivity,
		"the gate holds a statement that commits":     testGate,
		"time moves in the rows":                      testMoveTime,
		"time passes in all tables or in none":        testPassTime,
		"ids continue at a large number":              testCounters,
		"the built-in consumer applies an event once": testConsumer,
		"a server by URL keeps its other databases":   testExternal,
	} {
		t.Run(name, func(t *testing.T) { test(t, s) })
	}
	if err := s.CheckSettings(t.Context(), map[string]string{"sql_mode": "", "transaction_isolation": "READ-COMMITTED"}); err != nil {
		t.Error(err)
	}
	if err := s.CheckSettings(t.Context(), map[string]string{"sql_mood": ""}); err == nil {
		t.Error("a setting that does not exist is accepted")
	}
}

func testCopy(t *testing.T, s *Server) {
	db := newDatabase(t, s, `CREATE TABLE parent (id int PRIMARY KEY, note text, raw blob, twice int AS (id * 2), flag bit(1), doc json);
		CREATE TABLE child (parent int, FOREIGN KEY (parent) REFERENCES parent (id));
		INSERT INTO parent (id, note, raw, flag, doc) VALUES (1, 'it''s \\ é', X'ff00', 1, '{"a": 1}');
		CREATE FUNCTION plus(n int) RETURNS int DETERMINISTIC RETURN n + 1;
		CREATE VIEW z AS SELECT plus(id) AS n FROM parent; CREATE VIEW a AS SELECT n FROM z;
		DELIMITER //
		CREATE TRIGGER adopt AFTER INSERT ON parent FOR EACH ROW BEGIN INSERT INTO child VALUES (NEW.id); END//
		DELIMITER ;`)
	connect(t, db).run("INSERT INTO parent (id) VALUES (5)")
	got := valueOf(t, db, "SELECT CONCAT_WS('|', note, HEX(raw), twice, flag + 0, JSON_EXTRACT(doc, '$.a'), (SELECT SUM(n) FROM a), (SELECT SUM(parent) FROM child)) FROM parent WHERE id = 1")
	if want := `it's \ é|FF00|2|1|1|8|5`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	tables, err := db.Tables(t.Context())
	if must(t, err); len(tables) != 2 || !slices.Equal(tables[1].Key, []string{"id"}) {
		t.Errorf("the tables are %+v", tables)
	}
}

func testSchemaErrors(t *testing.T, s *Server) {
	for file, want := range map[string]string{
		"CREATE TABLE a (id int);\nCREATE TABLE a (id int);":        "26 Table 'a' already exists (error 1050)",
		"CREATE TABLE a (id int); BEGIN; INSERT INTO a VALUES (1);": "0 it leaves a transaction open, whose changes would be lost",
	} {
		err := s.SetTemplate(t.Context(), func(ctx context.Context, session database.Session) error {
			return session.ApplySchemaFiles(ctx, []io.Reader{strings.NewReader(""), strings.NewReader(file)})
		})
		if wrong, ok := errors.AsType[*database.SchemaError](err); !ok || wrong.File != 1 || fmt.Sprint(wrong.Position, " ", wrong.What) != want {
			t.Errorf("%s: got %#v, want %s", file, err, want)
		}
	}
}

func TestASyntaxErrorHasItsLineInTheFile(t *testing.T) {
	refusal := &gomysql.MySQLError{Number: 1064, Message: "near 'x' at line 2"}
	if got := problemOfRejectedSQL(refusal, sqlfile.Statement{SQL: "CREATE é (\nx)", Offset: 100}); got.Position != 112 || got.What != "near 'x' (error 1064)" {
		t.Errorf("got %+v", got)
	}
}

func startServerOnClock(t *testing.T, o database.Options) (*Server, *clock.Clock) {
	t.Helper()
	if testing.Short() || runtime.GOOS != "linux" {
		t.Skip("it needs a server on Linux")
	}
	library, err := clock.Install(t.Context(), t.TempDir())
	must(t, err)
	c, err := library.NewClock()
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	o.Clock = c
	s := startServer(t, o)
	must(t, newDatabase(t, s, "CREATE TABLE t (at bigint)").Drop(t.Context()))
	return s, c
}

// A run that stops at its first failure cancels the other trials, and its replays then use their servers.
func TestATrialThatIsCanceledDuringItsRestartLeavesTheServerRunning(t *testing.T) {
	s, c := startServerOnClock(t, database.Options{Kind: databases.MariaDB}) // MySQL needs no restart
	c.Advance(time.Hour)
	must(t, c.Reset())
	ctx, cancel := context.WithCancel(t.Context())
	killed := s.Done()
	go func() {
		<-killed
		cancel()
	}()
	if _, err := s.NewDatabase(ctx); !errors.Is(err, context.Canceled) {
		t.Fatalf("the canceled trial got the error %v", err)
	}
	_, err := s.NewDatabase(t.Context())
	must(t, err)
}

// The server's wall clock goes back between two trials, which makes its timers late.
func TestEachTrialBeginsAtTheRealTime(t *testing.T) {
	s, c := startServerOnClock(t, database.Options{})
	for range 3 {
		fresh, err := s.NewDatabase(t.Context())
		must(t, err)
		db := fresh.(*Database)
		session := connect(t, db)
		session.run("INSERT INTO t VALUES (UNIX_TIMESTAMP())")
		c.Advance(5 * time.Hour)
		session.run("DO SLEEP(0.2); INSERT INTO t VALUES (UNIX_TIMESTAMP())") // the timers notice the step
		wantLines(t, []string{valueOf(t, db, fmt.Sprintf("SELECT GROUP_CONCAT(ROUND((at - %d) / 3600) ORDER BY at) FROM t", time.Now().Unix()))}, "0,5")
		must(t, errors.Join(db.Drop(t.Context()), c.Reset()))
		// InnoDB has not flushed this write when the next trial begins.
		_, err = s.admin.ExecContext(t.Context(), "CREATE DATABASE IF NOT EXISTS other; CREATE TABLE IF NOT EXISTS other.t (id int); INSERT INTO other.t VALUES (1)")
		must(t, err)
	}
}

func testCommits(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (id int PRIMARY KEY, ref text)")
	c := connect(t, db)
	c.run("INSERT INTO t VALUES (0, 'before')")
	must(t, db.WatchCommits(t.Context()))
	c.run(`BEGIN; INSERT INTO t VALUES (1, 'o1'), (2, NULL); COMMIT; BEGIN; INSERT INTO t VALUES (3, 'undone'); ROLLBACK;
		UPDATE t SET ref = 'it''s' WHERE id = 2; DELETE FROM t WHERE id = 1;
		XA START 'a'; INSERT INTO t VALUES (4, 'undone'); XA END 'a'; XA PREPARE 'a'; XA ROLLBACK 'a';
		XA START 'b'; INSERT INTO t VALUES (5, 'one'); XA END 'b'; XA COMMIT 'b' ONE PHASE;
		XA START 'c'; INSERT INTO t VALUES (6, 'two'); XA END 'c'; XA PREPARE 'c'`)
	if n, err := db.CountPreparedTransactions(t.Context()); n != 1 {
		t.Errorf("%d transactions are prepared: %v", n, err)
	}
	want := []string{
		"INSERT t id[integer]:1 ref[text]:'o1'; INSERT t id[integer]:2 ref[text]:null", "UPDATE t id[integer]:2 ref[text]:'it''s'",
		"DELETE t id[integer]:1", "INSERT t id[integer]:5 ref[text]:'one'",
	}
	wantLines(t, describeCommits(t, db), want...)
	c.run("XA COMMIT 'c'; TRUNCATE TABLE t; XA START 'left'; INSERT INTO t VALUES (7, 'left'); XA END 'left'; XA PREPARE 'left'")
	wantLines(t, describeCommits(t, db), append(want, "INSERT t id[integer]:6 ref[text]:'two'", "TRUNCATE t")...)
}

func testTypes(t *testing.T, s *Server) {
	const id = "5c1ea760-0b3d-4f52-9d77-21c48e06b300"
	schema := "CREATE TABLE t (a bigint unsigned, b binary(16), c enum('new', 'sent'), d bit(1), e decimal(20, 2), f blob, g blob, h datetime(3), i timestamp NULL, j set('x', 'y'), `k l` tinyint(1));"
	want := []string{`INSERT t a[bigint]:18446744073709551615 b[uuid]:'` + id + `' c[text]:'sent' d[boolean]:true e[numeric]:123456789012345678.50 f[bytea]:'o1' ` +
		`g[bytea]:'\xff6f31' h[timestamp without time zone]:'2030-01-02 03:04:05.600' i[timestamp with time zone]:'2030-01-02 00:00:00+00' j[text]:'x,y' "k l"[smallint]:1`}
	writes := `INSERT INTO t VALUES (18446744073709551615, UNHEX(REPLACE('` + id + `', '-', '')), 'sent', 1, 123456789012345678.5, 'o1', X'ff6f31',
		'2030-01-02 03:04:05.6', '2030-01-02 05:00:00', 'x,y', true);`
	if s.kind == databases.MariaDB { // Hibernate uses both there
		schema += "CREATE SEQUENCE n NOCACHE START WITH 5; CREATE TABLE u (id uuid, n int DEFAULT nextval(n)); SELECT nextval(n)"
		writes, want = writes+"INSERT INTO u (id) VALUES ('"+id+"')", append(want, "INSERT u id[uuid]:'"+id+"' n[integer]:6")
	}
	db := newDatabase(t, s, schema)
	must(t, db.WatchCommits(t.Context()))
	connect(t, db).run(writes)
	wantLines(t, describeCommits(t, db), want...)
	if got := valueOf(t, db, "SELECT b FROM t") + " " + valueOf(t, db, "SELECT d FROM t"); got != id+" 1" {
		t.Errorf("a query returns %s", got)
	}
}

func testCommitTimes(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (id int)")
	must(t, db.WatchCommits(t.Context()))
	c, times := connect(t, db), []time.Time{time.Now().Truncate(time.Microsecond)}
	for range 200 {
		c.run("INSERT INTO t VALUES (1)")
		times = append(times, time.Now())
	}
	commits, err := db.Commits(t.Context())
	if must(t, err); len(commits) != 200 {
		t.Fatalf("%d commits", len(commits))
	}
	for i, commit := range commits {
		if commit.CommittedAt.Before(times[i]) || commit.CommittedAt.After(times[i+1]) || i > 0 && commit.Position <= commits[i-1].Position {
			t.Fatalf("commit %d is at %v and position %d, and its request lasted from %v to %v", i, commit.CommittedAt, commit.Position, times[i], times[i+1])
		}
	}
}

func testRestart(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (id int)")
	must(t, db.WatchCommits(t.Context()))
	connect(t, db).run("INSERT INTO t VALUES (1); BEGIN; INSERT INTO t VALUES (2)")
	must(t, s.Restart(t.Context()))
	wantLines(t, describeCommits(t, db), "INSERT t id[integer]:1")
	connect(t, db).run("INSERT INTO t VALUES (3)")
	answeredAt := time.Now()
	wantLines(t, describeCommits(t, db), "INSERT t id[integer]:1", "INSERT t id[integer]:3")
	if commits, _ := db.Commits(t.Context()); commits[1].CommittedAt.After(answeredAt) || valueOf(t, db, "SELECT SUM(id) FROM t") != "4" {
		t.Errorf("after the crash the commits are %v", commits)
	}
}

func testQueries(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (id int); INSERT INTO t VALUES (1)")
	for _, query := range []string{"DELETE FROM t", "SELECT 1; DELETE FROM t", "DROP TABLE t"} {
		if _, err := database.QueryValue(t.Context(), db, query); !isRefusal(err) {
			t.Errorf("%s: %v", query, err)
		}
	}
	session, err := db.OpenSession(t.Context())
	must(t, err)
	defer session.Close()
	if row, err := session.Run(t.Context(), "SELECT 7 AS n; INSERT INTO t VALUES (2); SELECT SUM(id) AS n, NULL AS m FROM t; DO 0"); err != nil || fmt.Sprint(row) != "map[n:3]" {
		t.Errorf("got %v, %v", row, err)
	}
	if _, err := session.Run(t.Context(), "DO 0; SELECT x FROM t"); !errors.As(err, new(*database.RefusedError)) {
		t.Errorf("a wrong second statement gives %v", err)
	}
	if _, err := session.Run(t.Context(), "BEGIN"); !errors.Is(err, database.ErrOpenTransaction) {
		t.Errorf("an open transaction gives %v", err)
	}
}

func testComparison(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (a text, b text, n int, m decimal(5, 2), at datetime); INSERT INTO t VALUES ('paid', 'PAID', 10, 10, NULL)")
	for actual, want := range map[string]string{
		"SELECT a, m FROM t;": "{1 0 []} {1 0 []}",
		"SELECT b, m FROM t":  "{1 1 [(paid,10)]} {1 1 [(PAID,10)]}",
		"SELECT a, at FROM t": "the column at of state.actual is a time",
		"SELECT a FROM t":     "state.expected returns 2 columns, and state.actual returns 1",
	} {
		compare, err := db.NewComparison(t.Context(), db, "SELECT a, n FROM t", actual)
		got := fmt.Sprint(err)
		if err == nil {
			diff, err := compare(t.Context(), 5)
			must(t, err)
			got = fmt.Sprint(diff.Expected, diff.Actual)
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", actual, got, want)
		}
	}
}

func testActivity(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
	holder, waiter, idle := connect(t, db), connect(t, db), connect(t, db)
	valueOf(t, db, "SELECT 1") // a session of the harness
	holder.run("BEGIN; DELETE FROM t")
	eventually(t, "one transaction among three sessions", func() bool {
		list, err := db.Backends(t.Context())
		must(t, err)
		return len(list) == 3 && list[0].ID == holder.id && list[0].Transaction != "" && list[1].Transaction == "" && list[2].Transaction == ""
	})
	isBlockedBy := func(other targetSession) bool {
		is, err := db.IsBlockedBy(t.Context(), []uint64{waiter.id}, []uint64{other.id})
		must(t, err)
		return is
	}
	if isBlockedBy(holder) {
		t.Error("an idle session is blocked")
	}
	done := make(chan error)
	go func() { done <- waiter.Exec(t.Context(), "DELETE FROM t") }()
	eventually(t, "the lock", func() bool { return isBlockedBy(holder) })
	if isBlockedBy(idle) {
		t.Error("a session without a transaction blocks another")
	}
	holder.run("ROLLBACK")
	must(t, <-done)
}

func testGate(t *testing.T, s *Server) {
	db := newDatabase(t, s, "CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY)")
	gate, err := db.PauseCommits(t.Context(), database.Writes{Last: database.Write{Kind: "insert", Table: "t"}})
	must(t, err)
	late, early, done := connect(t, db), connect(t, db), make(chan error)
	go func() { done <- late.Exec(t.Context(), "INSERT INTO t VALUES ()") }()
	eventually(t, "the paused commit", func() bool {
		ids, err := gate.WaitingBackends(t.Context())
		must(t, err)
		return slices.Equal(ids, []uint64{late.id})
	})
	must(t, gate.AllowBackendToCommit(t.Context(), early.id))
	early.run("INSERT INTO t VALUES ()")
	before := valueOf(t, db, "SELECT GROUP_CONCAT(id) FROM t")
	gate.AllowAllCommits()
	must(t, <-done)
	if after := valueOf(t, db, "SELECT GROUP_CONCAT(id) FROM t"); before != "2" || after != "1,2" {
		t.Errorf("the ids were %s, and then %s", before, after)
	}
}

const timedSchema = `CREATE TABLE jobs (id int PRIMARY KEY, due datetime(6), millis bigint, amount int, never datetime, touched timestamp NULL ON UPDATE CURRENT_TIMESTAMP);
	CREATE TABLE workers (seen timestamp(6) NULL);`

const timedRows = `INSERT INTO jobs VALUES (1, NOW(6) + INTERVAL 10 MINUTE, UNIX_TIMESTAMP() * 1000, 5, '9999-01-01', NULL); INSERT INTO workers VALUES (NOW(6))`

// agesSQL returns by how many hours the times are in the past, and then the values that are no times.
const agesSQL = `SELECT CONCAT_WS(' ', ROUND(TIMESTAMPDIFF(MINUTE, due, NOW()) / 60), ROUND((UNIX_TIMESTAMP() - millis / 1000) / 3600),
	(SELECT ROUND(TIMESTAMPDIFF(MINUTE, seen, NOW()) / 60) FROM workers), amount, YEAR(never), touched) FROM jobs`

func testMoveTime(t *testing.T, s *Server) {
	db, begin := newDatabase(t, s, timedSchema), time.Now()
	c := connect(t, db)
	c.run(timedRows + "; BEGIN; SELECT id FROM jobs FOR UPDATE")
	must(t, db.WatchCommits(t.Context()))
	shift := database.TimeShift{By: 2 * time.Hour, LiveSince: begin, HoldsEvents: func(table string) bool { return table == "jobs" }}
	moved, err := db.MoveTimeBack(t.Context(), shift)
	if must(t, err); len(moved.Columns) > 0 || !strings.Contains(moved.Refused, "locked rows") {
		t.Errorf("beside a lock the move gives %+v", moved)
	}
	c.run("COMMIT")
	moved, err = db.MoveTimeBack(t.Context(), shift)
	if must(t, err); fmt.Sprint(moved.Columns, moved.Future, moved.Refused) != "[jobs.due jobs.millis] [jobs.due]" || moved.Due > 10*time.Minute || moved.Due < 5*time.Minute {
		t.Errorf("the move gives %+v", moved)
	}
	wantLines(t, append(describeCommits(t, db), valueOf(t, db, agesSQL)), "2 2 0 5 9999")
	shift.Leased = []database.LeasedRows{{Table: "jobs", Column: "due", From: begin.Add(-2 * time.Hour), Until: begin}}
	for _, ages := range []string{"2 2 0 5 9999", "4 4 0 5 9999"} {
		_, err = db.MoveTimeBack(t.Context(), shift)
		must(t, err)
		wantLines(t, []string{valueOf(t, db, agesSQL)}, ages)
		shift.OnlyLeased = true
	}
}

func testPassTime(t *testing.T, s *Server) {
	db := newDatabase(t, s, timedSchema)
	c := connect(t, db)
	c.run(timedRows + "; BEGIN; INSERT INTO workers VALUES (NULL)")
	if err := db.PassTime(t.Context(), time.Hour, 0); !errors.Is(err, database.ErrTablesLocked) {
		t.Errorf("beside an open transaction: %v", err)
	}
	c.run("ROLLBACK")
	before, err := db.StoredTimes(t.Context(), func(table string) bool { return table == "workers" })
	must(t, errors.Join(err, db.PassTime(t.Context(), 3*time.Hour, time.Minute)))
	after, err := db.StoredTimes(t.Context(), func(table string) bool { return table == "workers" })
	if must(t, err); len(before) != 1 || !after[slices.Collect(maps.Keys(before))[0].MovedBack(3*time.Hour)] {
		t.Errorf("the stored times were %v, and are %v", before, after)
	}
	c.run("CREATE TRIGGER watch AFTER UPDATE ON workers FOR EACH ROW DO 0")
	if err := db.PassTime(t.Context(), time.Hour, time.Minute); !errors.Is(err, database.ErrTimeIsFixed) {
		t.Errorf("beside a trigger: %v", err)
	}
	wantLines(t, []string{valueOf(t, db, agesSQL)}, "3 3 3 5 9999")
}

func testCounters(t *testing.T, s *Server) {
	const large = 1 << 53
	db := newDatabase(t, s, "CREATE TABLE wide (id bigint AUTO_INCREMENT PRIMARY KEY); CREATE TABLE narrow (id int AUTO_INCREMENT PRIMARY KEY)")
	changed, err := db.ContinueSequencesAt(t.Context(), large)
	must(t, err)
	connect(t, db).run("INSERT INTO wide VALUES (); INSERT INTO narrow VALUES ()")
	if got := valueOf(t, db, "SELECT CONCAT(wide.id, ' ', narrow.id) FROM wide, narrow"); changed != 1 || got != fmt.Sprint(large, 1) || !s.HasSequenceFor(large) {
		t.Errorf("%d counters have changed, and the ids are %s", changed, got)
	}
}

func testConsumer(t *testing.T, s *Server) {
	db := newDatabase(t, s, ConsumerSchemaSQL)
	c := client{connect(t, db).session}
	for _, ids := range [][]string{{"a", "a"}, {"a"}, {"A", "a", strings.Repeat("x", 1500)}} {
		must(t, errors.Join(c.Begin(t.Context()), c.ApplyNewEvents(t.Context(), "c", ids, nil), c.Commit(t.Context())))
	}
	if got := valueOf(t, db, "SELECT GROUP_CONCAT(LEFT(event_id, 1) ORDER BY event_id) FROM outboxtest_effects"); got != "A,a,x" {
		t.Errorf("the effects are %s", got)
	}
}

func testExternal(t *testing.T, s *Server) {
	foreign := newDatabase(t, s, "CREATE TABLE t (id int)")
	user := connect(t, foreign)
	user.run("BEGIN; INSERT INTO t VALUES (1)")
	list := func() string {
		names, err := queryTexts(t.Context(), s.admin, "SHOW DATABASES")
		must(t, err)
		return fmt.Sprint(names)
	}
	before := list()
	t.Run("a run", func(t *testing.T) {
		external := startServer(t, database.Options{Options: server.Options{RunID: "given"}, URLOrStartMethod: s.URL("", "")})
		db := newDatabase(t, external, timedSchema)
		connect(t, db).run(timedRows)
		// Only MySQL's log says when a transaction has committed.
		if err := db.WatchCommits(t.Context()); (err == nil) != (s.kind == databases.MySQL) || external.Descriptor().Kind != s.kind {
			t.Errorf("the log of %s: %v", external.Descriptor().Kind, err)
		} else if must(t, db.PassTime(t.Context(), time.Hour, time.Minute)); err == nil {
			wantLines(t, describeCommits(t, db))
		}
		if err := external.Kill(); !errors.Is(err, server.ErrNotManaged) {
			t.Errorf("a kill gives %v", err)
		}
	})
	if user.run("COMMIT"); list() != before || valueOf(t, foreign, "SELECT COUNT(*) FROM t") != "1" {
		t.Errorf("the databases were %s, and are %s", before, list())
	}
}

func TestAMissingServerComesWithItsInstallCommand(t *testing.T) {
	_, err := Start(t.Context(), database.Options{Kind: databases.MariaDB, BinDir: t.TempDir()})
	if !errors.Is(err, server.ErrMissing) || !strings.Contains(err.Error(), "apt-get install mariadb-server-core") {
		t.Errorf("got %v", err)
	}
}

func TestVersions(t *testing.T) {
	for text, want := range map[string]string{
		"8.4.2":                         "{mysql 8.4.2} <nil>",
		"10.11.6-MariaDB-0+deb12u1-log": "{mariadb 10.11.6} <nil>",
		"10.5.1-MariaDB":                "{mariadb 10.5.1} is MariaDB 10.5.1: version 10.6 or newer is needed",
		"5.7.44":                        "{mysql 5.7.44} is MySQL 5.7.44: version 8.0 or newer is needed",
	} {
		if got := fmt.Sprint(parseVersion(text)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func FuzzTheStatusOfInnoDB(f *testing.F) {
	f.Add("\n---TRANSACTION 17, ACTIVE 3 sec\nLOCK WAIT 2 lock struct(s)\nMySQL thread id 9, OS thread\n---TRANSACTION (0x7f), not started\nMariaDB thread id 8, OS")
	f.Fuzz(func(t *testing.T, status string) {
		if open := parseTransactions(status); len(open) > strings.Count(status, ", ACTIVE") {
			t.Errorf("%q has the transactions %v", status, open)
		}
	})
}
