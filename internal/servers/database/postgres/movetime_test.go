package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const tenMinutes = 10 * time.Minute

// The subtests share one server, because a start costs a second.
func TestMoveTimeBack(t *testing.T) {
	p := startServer(t, serverOptions(t))
	for name, test := range map[string]func(*testing.T, *Database){
		"kinds of column": testMovedKinds,
		"fixed values":    testFixedValues,
		"zones":           testZonelessTimes,
		"live rows":       testLiveRows,
		"leased rows":     testLeasedRows,
		"triggers":        testSilentTriggers,
		"ordinary login":  testOrdinaryLogin,
		"slots":           testSlotsSeeNoMove,
		"locks":           testMoveGivesWay,
		"failing updates": testFailingUpdates,
		"all or none":     testTimePassesForAllOrNone,
		"open writers":    testTimePassesAfterOpenTransactions,
		"unmoved forms":   testUnmovedTimesStayStored,
		"commits":         testMoveIsNoCommit,
	} {
		t.Run(name, func(t *testing.T) { test(t, freshDatabase(t, p)) })
	}
}

// leaseTables returns the statements that create tables with one row, whose lease ends in five minutes.
func leaseTables(names ...string) (sql string) {
	for _, name := range names {
		sql += fmt.Sprintf("CREATE TABLE %[1]s (id int PRIMARY KEY, due timestamptz); INSERT INTO %[1]s VALUES (1, now() + '5 min');", name)
	}
	return sql
}

// moveTime moves the time by ten minutes, and checks which columns have moved.
func moveTime(t *testing.T, db *Database, shift database.TimeShift, want ...string) database.MovedTime {
	t.Helper()
	shift.By = tenMinutes
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	moved, err := db.MoveTimeBack(ctx, shift)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(moved.Columns, want) {
		t.Errorf("the result is %+v, want the columns %q", moved, want)
	}
	return moved
}

// wantTrue checks conditions, each of which is the rest of a SELECT.
func wantTrue(t *testing.T, db *Database, conditions ...string) {
	t.Helper()
	for _, condition := range conditions {
		var holds bool
		if err := db.Conn().QueryRow(t.Context(), "SELECT "+condition).Scan(&holds); err != nil || !holds {
			t.Errorf("SELECT %s is not true (%v)", condition, err)
		}
	}
}

// wantFuture allows a minute for the test's own statements.
func wantFuture(t *testing.T, moved database.MovedTime, due time.Duration, columns ...string) {
	t.Helper()
	if moved.Due > due || moved.Due < due-time.Minute || !slices.Equal(moved.Future, columns) {
		t.Errorf("the result is %+v, want %q in the future and the nearest due in %v", moved, columns, due)
	}
}

func wantRefused(t *testing.T, moved database.MovedTime, want string) {
	t.Helper()
	if moved.Refused != want {
		t.Errorf("the refusal is %q, want %q", moved.Refused, want)
	}
}

func testMovedKinds(t *testing.T, db *Database) {
	write(t, db, `CREATE DOMAIN moment AS timestamptz; CREATE DOMAIN deadline AS moment NOT NULL; CREATE DOMAIN millis AS bigint;
		CREATE SCHEMA "a ""b"; CREATE TABLE "a ""b"."jo.b%s" ("it's ""due""" timestamptz, at timestamp, dom deadline,
			s int, ms millis, us numeric, ns bigint, z float8, amount int);
		INSERT INTO "a ""b"."jo.b%s" SELECT now() + '5 min', localtimestamp, now() + '1 hour', e - 5, e * 1e3, e * 1e6, e * 1e9 + 1, e + 180, 42
			FROM (SELECT date_part('epoch', now())::numeric - 0.01) epoch (e);
		CREATE TABLE before AS TABLE "a ""b"."jo.b%s"`)
	moved := moveTime(t, db, database.TimeShift{Skip: func(table string) bool { return table == "before" }},
		"jo.b%s.at", "jo.b%s.dom", `jo.b%s.it's "due"`, "jo.b%s.ms", "jo.b%s.ns", "jo.b%s.s", "jo.b%s.us", "jo.b%s.z")
	wantFuture(t, moved, 3*time.Minute, "jo.b%s.dom", `jo.b%s.it's "due"`, "jo.b%s.z")
	wantRefused(t, moved, "")
	wantTrue(t, db, `(b."it's ""due""" - a."it's ""due""", b.at - a.at, b.dom - a.dom) = ('10 min', '10 min', '10 min')
		AND (b.s - a.s, b.ms - a.ms, b.us - a.us, b.ns - a.ns, b.z - a.z, a.amount) = (600, 600e3, 600e6, 600e9, 600, 42)
		FROM before b, "a ""b"."jo.b%s" a`)
}

func testFixedValues(t *testing.T, db *Database) {
	write(t, db, `CREATE TABLE parent (id bigint PRIMARY KEY, at timestamptz UNIQUE);
		CREATE TABLE fixed (due timestamptz, never timestamptz, unset timestamp, zero timestamptz, far numeric, nan float8,
			serial bigint GENERATED ALWAYS AS IDENTITY, code bigint UNIQUE, parent bigint REFERENCES parent, parent_at timestamptz REFERENCES parent (at),
			derived timestamp GENERATED ALWAYS AS (unset) STORED);
		INSERT INTO parent VALUES (date_part('epoch', now()) * 1e9, now());
		INSERT INTO fixed OVERRIDING SYSTEM VALUE SELECT now(), 'infinity', NULL, '0001-01-01', 1e400, 'NaN', id, id, id, at FROM parent;
		CREATE TABLE parted (at timestamptz, day timestamp, due timestamptz) PARTITION BY RANGE (at);
		CREATE TABLE middle PARTITION OF parted DEFAULT PARTITION BY LIST ((day::date));
		CREATE TABLE leaf (due timestamptz, day timestamp, at timestamptz); ALTER TABLE middle ATTACH PARTITION leaf DEFAULT;
		INSERT INTO parted VALUES (now(), now(), now());
		CREATE TABLE base (due timestamptz); CREATE TABLE heir () INHERITS (base); INSERT INTO base VALUES (now()); INSERT INTO heir VALUES (now());
		CREATE TABLE before AS SELECT to_jsonb(fixed) - 'due' AS rest FROM fixed;
		CREATE SCHEMA outboxtest_gate;`+leaseTables("outboxtest_gate.own"))
	moved := moveTime(t, db, database.TimeShift{}, "base.due", "fixed.due", "heir.due", "leaf.due")
	wantFuture(t, moved, 0)
	wantRefused(t, moved, "")
	wantTrue(t, db, "to_jsonb(fixed) - 'due' = rest FROM fixed, before", "at - due = '10 min' AND day = at FROM parted", "count(DISTINCT due) = 1 FROM base")
}

func testZonelessTimes(t *testing.T, db *Database) {
	for _, zone := range []string{"<+0530>-05:30", "<-08>+08"} {
		db := freshDatabase(t, db.server)
		write(t, db, "ALTER DATABASE "+db.name+" SET timezone = '"+zone+"'")
		write(t, db, `CREATE TABLE jobs (local_due timestamp, utc_due timestamp, local_made timestamp, utc_made timestamp);
			INSERT INTO jobs SELECT l + '5 min', u + '4 min', l - interval '2 min', u - interval '2 min' FROM (SELECT localtimestamp, now() AT TIME ZONE 'UTC') n (l, u);
			CREATE TABLE workers (seen timestamp); INSERT INTO workers VALUES (localtimestamp), (now() AT TIME ZONE 'UTC')`)
		moved := moveTime(t, db, database.TimeShift{LiveSince: time.Now().Add(-time.Minute)}, "jobs.local_due", "jobs.local_made", "jobs.utc_due", "jobs.utc_made")
		wantFuture(t, moved, 4*time.Minute, "jobs.local_due", "jobs.utc_due")
	}
}

func testLiveRows(t *testing.T, db *Database) {
	since := time.Now()
	write(t, db, `CREATE TABLE workers (name text, seen timestamptz, expires timestamptz);
		INSERT INTO workers VALUES ('living', now(), now() + '2 min'), ('dead', now() - interval '1 min', now() + '4 min');
		CREATE TABLE rounded (down int, up timestamptz);
		INSERT INTO rounded VALUES (floor(date_part('epoch', now())), NULL), (NULL, date_trunc('second', now()) + '1 s');
		CREATE TABLE outbox (tried timestamptz); INSERT INTO outbox VALUES (now())`)
	moved := moveTime(t, db, database.TimeShift{LiveSince: since, HoldsEvents: func(table string) bool { return table == "outbox" }},
		"outbox.tried", "workers.expires", "workers.seen")
	wantFuture(t, moved, 4*time.Minute, "workers.expires")
	wantTrue(t, db, "bool_and((expires > now()) = (name = 'living')) FROM workers")
	moveTime(t, db, database.TimeShift{}, "outbox.tried", "rounded.down", "rounded.up", "workers.expires", "workers.seen")
}

func testLeasedRows(t *testing.T, db *Database) {
	write(t, db, `CREATE TABLE jobs (holder text, until timestamptz); INSERT INTO jobs VALUES ('living', now() + '5 min'), ('dead', now() + '1 min');
		CREATE TABLE other (until timestamptz); INSERT INTO other VALUES (now() + '5 min')`)
	leased := []database.LeasedRows{{Table: "jobs", Column: "until", From: time.Now().Add(3 * time.Minute), Until: time.Now().Add(time.Hour)}}
	moveTime(t, db, database.TimeShift{Leased: leased}, "jobs.until", "other.until")
	wantTrue(t, db, "bool_and((until > now()) = (holder = 'living')) FROM jobs")
	moveTime(t, db, database.TimeShift{Leased: leased, OnlyLeased: true}, "jobs.until")
	wantTrue(t, db, "max(until) - min(until) = '4 min' FROM jobs")
}

// reactingTables has a table for each way in which the target can react to an update. A reaction inserts an order.
func reactingTables() string {
	sql := leaseTables("plain", "on_insert", "triggered", "always", "replica", "ruled", "always_ruled") + `
		CREATE FUNCTION react() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO orders (ref) VALUES (TG_TABLE_NAME); RETURN NULL; END $$;
		CREATE TRIGGER react AFTER INSERT ON on_insert EXECUTE FUNCTION react();
		CREATE TABLE child (parent int REFERENCES plain);`
	for _, table := range []string{"triggered", "always", "replica"} {
		sql += "CREATE TRIGGER react AFTER UPDATE ON " + table + " FOR EACH ROW EXECUTE FUNCTION react();"
	}
	for _, table := range []string{"ruled", "always_ruled"} {
		sql += "CREATE RULE react AS ON UPDATE TO " + table + " DO ALSO INSERT INTO orders (ref) VALUES ('rule');"
	}
	return sql + `ALTER TABLE always ENABLE ALWAYS TRIGGER react; ALTER TABLE replica ENABLE REPLICA TRIGGER react;
		ALTER TABLE always_ruled ENABLE ALWAYS RULE react;`
}

func testSilentTriggers(t *testing.T, db *Database) {
	write(t, db, reactingTables())
	moved := moveTime(t, db, database.TimeShift{}, "on_insert.due", "plain.due", "ruled.due", "triggered.due")
	wantRefused(t, moved, "a trigger or a rule would fire (always, always_ruled, replica)")
	wantTrue(t, db, "count(*) = 0 FROM orders", "due < now() FROM triggered", "due > now() FROM always")
}

func testOrdinaryLogin(t *testing.T, admin *Database) {
	write(t, admin, "CREATE ROLE ordinary LOGIN CREATEDB PASSWORD 'secret'")
	p := startServer(t, Options{Options: database.Options{Options: server.Options{RunID: "ordinary"}, URLOrStartMethod: databaseURL("ordinary", "secret", admin.server.Addr(), admin.name)}})
	db := freshDatabase(t, p)
	write(t, db, reactingTables())
	moved := moveTime(t, db, database.TimeShift{}, "on_insert.due", "plain.due", "replica.due")
	wantRefused(t, moved, "a trigger or a rule would fire (always, always_ruled, ruled, triggered)")
	wantTrue(t, db, "count(*) = 0 FROM orders")
}

func testSlotsSeeNoMove(t *testing.T, db *Database) {
	write(t, db, leaseTables("outbox", "inserts_only", "leases", "unlogged")+`ALTER TABLE unlogged SET UNLOGGED; UPDATE outbox SET due = now() + '8 min';
		CREATE TABLE parted (id int PRIMARY KEY, due timestamptz) PARTITION BY RANGE (id); CREATE TABLE leaf PARTITION OF parted DEFAULT;
		INSERT INTO parted VALUES (1, now());
		CREATE PUBLICATION events FOR TABLE outbox, parted WITH (publish_via_partition_root);
		CREATE PUBLICATION inserts FOR TABLE inserts_only WITH (publish = 'insert')`)
	write(t, db, "SELECT pg_create_logical_replication_slot('by_publication', 'pgoutput')")
	moved := moveTime(t, db, database.TimeShift{}, "inserts_only.due", "leases.due", "unlogged.due")
	wantRefused(t, moved, "the replication slot by_publication would receive the change (leaf, outbox)")
	wantFuture(t, moved, 8*time.Minute, "inserts_only.due", "leases.due", "outbox.due", "unlogged.due")
	// Older servers send the begin and the commit of a transaction that has nothing for the reader.
	wantTrue(t, db, `count(*) = 0 FROM pg_logical_slot_peek_binary_changes('by_publication', NULL, NULL,
		'proto_version', '1', 'publication_names', 'events,inserts', 'messages', 'true') WHERE chr(get_byte(data, 0)) NOT IN ('B', 'C')`)

	write(t, db, "SELECT pg_drop_replication_slot('by_publication'), pg_create_logical_replication_slot('everything', 'test_decoding')")
	moved = moveTime(t, db, database.TimeShift{}, "unlogged.due")
	wantRefused(t, moved, "the replication slot everything would receive the change (inserts_only, leaf, leases, outbox)")
	wantFuture(t, moved, 8*time.Minute, "outbox.due")
	wantTrue(t, db, "count(*) = 0 FROM pg_logical_slot_peek_changes('everything', NULL, NULL, 'skip-empty-xacts', 'on')")

	write(t, db, "SELECT pg_drop_replication_slot('everything')")
	wantRefused(t, moveTime(t, db, database.TimeShift{}, "inserts_only.due", "leaf.due", "leases.due", "outbox.due", "unlogged.due"), "")
}

func testMoveGivesWay(t *testing.T, db *Database) {
	write(t, db, leaseTables("exclusive", "jobs", "past")+"INSERT INTO jobs VALUES (2, now() + '5 min'); UPDATE past SET due = now()")
	target, err := db.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer closeConn(target)
	if err := pgx.BeginFunc(t.Context(), target, func(tx pgx.Tx) error {
		if _, err := tx.Exec(t.Context(), "LOCK exclusive; SELECT FROM jobs, past WHERE jobs.id = 1 FOR UPDATE"); err != nil {
			return err
		}
		wantRefused(t, moveTime(t, db, database.TimeShift{}, "jobs.due"),
			"PostgreSQL answered: canceling statement due to lock timeout (exclusive); another session has locked rows whose time has not come (jobs)")
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	wantTrue(t, db, "bool_and((due > now()) = (id = 1)) FROM jobs", "due > now() - interval '10 min' FROM jobs WHERE id = 2")
	wantRefused(t, moveTime(t, db, database.TimeShift{}, "exclusive.due", "jobs.due", "past.due"), "")
}

func testFailingUpdates(t *testing.T, db *Database) {
	write(t, db, leaseTables("a_first", "checked", "keyless", "z_last")+`ALTER TABLE checked ADD CHECK (due > now());
		ALTER TABLE keyless REPLICA IDENTITY NOTHING; CREATE PUBLICATION events FOR TABLE keyless`)
	moved := moveTime(t, db, database.TimeShift{}, "a_first.due", "z_last.due")
	if !strings.Contains(moved.Refused, `"checked_due_check" (checked)`) || !strings.Contains(moved.Refused, "replica identity") {
		t.Errorf("the refusal is %q", moved.Refused)
	}
	wantFuture(t, moved, 5*time.Minute, "a_first.due", "checked.due", "keyless.due", "z_last.due")
	wantTrue(t, db, "due < now() FROM a_first", "due > now() FROM checked", "due < now() FROM z_last")
}

func testMoveIsNoCommit(t *testing.T, db *Database) {
	write(t, db, leaseTables("jobs", "leases"))
	if err := db.WatchCommits(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantRefused(t, moveTime(t, db, database.TimeShift{}, "jobs.due", "leases.due"), "")
	write(t, db, "UPDATE jobs SET due = due - interval '10 min'")
	if err := db.FlushCommits(t.Context()); err != nil {
		t.Fatal(err)
	}
	if list, err := db.Commits(t.Context()); err != nil || len(list) != 1 || len(list[0].Changes) != 1 {
		t.Errorf("the commits are %v (%v), want only the target's update", list, err)
	}
}

func testTimePassesForAllOrNone(t *testing.T, db *Database) {
	write(t, db, leaseTables("a_first", "checked")+"ALTER TABLE checked ADD CONSTRAINT in_future CHECK (due > now())")
	if err := db.PassTime(t.Context(), tenMinutes, time.Minute); !errors.Is(err, database.ErrTimeIsFixed) || !strings.Contains(err.Error(), "(checked)") {
		t.Errorf("the error is %v", err)
	}
	wantTrue(t, db, "due > now() FROM a_first")
	write(t, db, "ALTER TABLE checked DROP CONSTRAINT in_future")
	if err := db.PassTime(t.Context(), tenMinutes, time.Minute); err != nil {
		t.Fatal(err)
	}
	wantTrue(t, db, "due < now() FROM a_first", "due < now() FROM checked")
}

// The transaction locks its tables in the opposite order, and must not be aborted for a deadlock.
func testTimePassesAfterOpenTransactions(t *testing.T, db *Database) {
	write(t, db, leaseTables("a_first", "jobs"))
	target, err := db.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer closeConn(target)
	passed := make(chan error, 1)
	if err := pgx.BeginFunc(t.Context(), target, func(tx pgx.Tx) error {
		if _, err := tx.Exec(t.Context(), "SELECT FROM jobs FOR UPDATE; INSERT INTO jobs VALUES (2, now() + '5 min')"); err != nil {
			return err
		}
		if err := db.PassTime(t.Context(), tenMinutes, 50*time.Millisecond); !errors.Is(err, database.ErrTablesLocked) {
			t.Errorf("the error is %v", err)
		}
		wantTrue(t, db, "due > now() FROM a_first")
		go func() { passed <- db.PassTime(t.Context(), tenMinutes, time.Minute) }()
		for isWaiting := false; !isWaiting; time.Sleep(moveLockTimeout) {
			if err := tx.QueryRow(t.Context(), "SELECT count(*) > 0 FROM pg_locks WHERE relation = 'jobs'::regclass AND NOT granted").Scan(&isWaiting); err != nil {
				return err
			}
		}
		_, err := tx.Exec(t.Context(), "INSERT INTO a_first VALUES (2, now() + '5 min')")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if err := <-passed; err != nil {
		t.Fatal(err)
	}
	wantTrue(t, db, "count(*) = 4 FROM (TABLE a_first UNION ALL TABLE jobs) rows WHERE due BETWEEN now() - interval '10 min' AND now()")
}

func testUnmovedTimesStayStored(t *testing.T, db *Database) {
	write(t, db, `CREATE TABLE jobs (made timestamptz, due timestamptz, day date, meta jsonb, raw bytea, near bigint, far bigint, t int) PARTITION BY RANGE (made);
		CREATE TABLE rest PARTITION OF jobs DEFAULT; CREATE TABLE other AS SELECT current_date;
		INSERT INTO jobs SELECT now(), now(), now(), jsonb_build_object('at', now()), convert_to(now()::text, 'UTF8'), e, e + 3 * 86400, 42
			FROM date_part('epoch', now()) e`)
	read := func() map[database.StoredTime]bool {
		times, err := db.StoredTimes(t.Context(), func(table string) bool { return table == "jobs" })
		if err != nil {
			t.Fatal(err)
		}
		return times
	}
	before := read()
	moveTime(t, db, database.TimeShift{}, "rest.due", "rest.near")
	var stayed, moved []string
	after := read()
	for s := range before {
		if after[s] {
			stayed = append(stayed, s.Name())
		} else if after[s.MovedBack(tenMinutes)] {
			moved = append(moved, s.Name())
		}
	}
	if got := fmt.Sprint(slices.Compact(slices.Sorted(slices.Values(stayed))), slices.Compact(slices.Sorted(slices.Values(moved)))); got != "[jobs.day jobs.far jobs.made jobs.meta jobs.raw] [jobs.due jobs.near]" {
		t.Errorf("the columns that stayed and those that moved are %s", got)
	}
}
