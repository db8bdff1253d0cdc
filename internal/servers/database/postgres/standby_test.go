package postgres

import (
	"context"
	"os"
	"testing"

	"github.com/jackc/pgx/v5"
)

// session opens a connection to the database's current primary, as a client of the target would, and runs the statements.
func session(t *testing.T, db *Database, sql string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), db.URL(db.Primary().Addr()))
	if err == nil {
		t.Cleanup(func() { closeConn(conn) })
		_, err = conn.Exec(t.Context(), sql)
	}
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, conn *pgx.Conn, sql, want string) {
	t.Helper()
	var got string
	if err := conn.QueryRow(t.Context(), sql).Scan(&got); err != nil || got != want {
		t.Errorf("%s gives %q, want %q: %v", sql, got, want, err)
	}
}

const refsSQL = "SELECT string_agg(ref, ' ' ORDER BY id) FROM orders"

// databaseWithStandby has an order and a slot from before the base backup, and an order from after it.
func databaseWithStandby(t *testing.T, p *Server) (*Database, *Standby) {
	db := freshDatabase(t, p)
	must(t, db.PrepareFailover(t.Context()))
	must(t, db.WatchCommits(t.Context()))
	write(t, db, "SELECT pg_create_logical_replication_slot('relay', 'test_decoding')")
	write(t, db, "INSERT INTO orders (ref) VALUES ('before')")
	s, err := db.StartStandby(t.Context())
	must(t, err)
	t.Cleanup(func() {
		must(t, s.Close(context.Background()))
		if _, err := os.Stat(s.cluster.Dir); !os.IsNotExist(err) || s.cluster.Check() == nil {
			t.Errorf("the standby is still there: %v", err)
		}
	})
	write(t, db, "SET synchronous_commit = off; INSERT INTO orders (ref) VALUES ('streamed')")
	return db, s
}

func wantCommitCount(t *testing.T, db *Database, want int) {
	t.Helper()
	must(t, db.FlushCommits(t.Context()))
	if commits, err := db.Commits(t.Context()); err != nil || len(commits) != want {
		t.Errorf("the commits are %v, want %d: %v", commits, want, err)
	}
}

func testFailover(t *testing.T, p *Server) {
	ctx := t.Context()
	db, s := databaseWithStandby(t, p)
	write(t, db, "CREATE TABLE later (n int); CREATE PUBLICATION everything FOR ALL TABLES")
	const insert = "INSERT INTO orders (ref) VALUES ('refused')"
	connByNextStatement := map[string]*pgx.Conn{
		"COMMIT":                        session(t, db, "BEGIN; "+insert),
		insert:                          session(t, db, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM orders"),
		"INSERT INTO later VALUES (1)":  session(t, db, "BEGIN"),
		"CREATE TABLE another ()":       session(t, db, "BEGIN"),
		"BEGIN READ WRITE; " + insert:   session(t, db, ""),
		"DELETE FROM orders":            session(t, db, "SET default_transaction_read_only = off"),
		"SELECT FROM orders FOR UPDATE": session(t, db, ""),
	}
	reader := session(t, db, "BEGIN; INSERT INTO orders (ref) VALUES ('prepared'); PREPARE TRANSACTION 'two-phase'")
	wantText(t, reader, "SELECT pg_is_in_recovery()::text", "false")
	must(t, s.DemotePrimary(ctx))
	for statement, conn := range connByNextStatement {
		if _, err := conn.Exec(ctx, statement); !hasErrorCode(err, "25006") {
			t.Errorf("%s on the old primary: %v", statement, err)
		}
		closeConn(conn)
	}
	must(t, s.Promote(ctx, false))
	write(t, db, "COMMIT PREPARED 'two-phase'")
	write(t, db, "INSERT INTO orders (ref) VALUES ('promoted'); INSERT INTO later VALUES (2)")
	const all = "before streamed prepared promoted"
	writer := session(t, db, "")
	wantText(t, writer, refsSQL, all)
	wantText(t, writer, "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)", "00000002")
	wantText(t, writer, "SELECT count(*)::text FROM pg_logical_slot_peek_changes('relay', NULL, NULL) WHERE data LIKE 'table public.orders%'", "4")
	wantCommitCount(t, db, 4)

	must(t, s.OldPrimaries[0].CatchUpWith(ctx, writer))
	wantText(t, reader, refsSQL, all)
	wantText(t, reader, "SELECT pg_is_in_recovery()::text", "true")
}

func testLaggingFailover(t *testing.T, p *Server) {
	ctx := t.Context()
	db, s := databaseWithStandby(t, p)
	must(t, s.Detach(ctx))
	write(t, db, "INSERT INTO orders (ref) VALUES ('lost')")
	must(t, s.DemotePrimary(ctx))
	wantCommitCount(t, db, 3)
	must(t, s.Promote(ctx, true))
	wantCommitCount(t, db, 2)
	wantText(t, session(t, db, ""), refsSQL, "before streamed")
	if slots, err := db.Slots(ctx); err != nil || len(slots) > 0 {
		t.Errorf("the slots are %v: %v", slots, err)
	}
}
