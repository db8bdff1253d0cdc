package postgres

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// A transactional message is in the record wherever it stands in its transaction. A transaction without a row or
// such a message is not.
func testLogicalMessages(t *testing.T, p *Server) {
	db := freshDatabase(t, p)
	if err := db.WatchCommits(t.Context()); err != nil {
		t.Fatal(err)
	}
	write(t, db, "SELECT pg_logical_emit_message(true, 'out', 'o1'); INSERT INTO orders VALUES (1, 'o1')")
	write(t, db, "SELECT pg_logical_emit_message(true, 'out', 'o2')")
	write(t, db, "SELECT pg_logical_emit_message(false, 'out', 'o3'); CREATE TABLE empty ()")
	write(t, db, "BEGIN; SELECT pg_logical_emit_message(true, 'out', 'o4'); ROLLBACK")
	if err := db.FlushCommits(t.Context()); err != nil {
		t.Fatal(err)
	}
	list, err := db.Commits(t.Context())
	var got [][]outboxrow.Change
	for _, c := range list {
		got = append(got, c.Changes)
	}
	want := [][]outboxrow.Change{
		{outboxrow.NewChange(outboxrow.Message, "", "", "out, sz: 2 content:o1"), outboxrow.NewChange(outboxrow.Insert, "orders", "public.orders", "id[bigint]:1 ref[text]:'o1'")},
		{outboxrow.NewChange(outboxrow.Message, "", "", "out, sz: 2 content:o2")},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

// givenByURL returns p as a run sees it that got its URL.
func givenByURL(t *testing.T, p *Server, runID string) *Server {
	t.Helper()
	return startServer(t, Options{Options: database.Options{Options: server.Options{RunID: runID}, URLOrStartMethod: p.URL("postgres", "")}})
}

// beginWriting opens a write transaction as a client other than the harness.
func beginWriting(t *testing.T, url string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeConn(conn) })
	if _, err := conn.Exec(t.Context(), "BEGIN; SELECT txid_current()"); err != nil {
		t.Fatal(err)
	}
	return conn
}

func testCommitSlotBesideOpenTransaction(t *testing.T, p *Server) {
	external := givenByURL(t, p, "blocked")
	db, foreign := freshDatabase(t, external), beginWriting(t, p.URL("postgres", ""))
	want := fmt.Sprintf("process %d of the user %s in the database postgres", foreign.PgConn().PID(), server.User)
	if err := db.WatchCommits(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
	if _, err := foreign.Exec(t.Context(), "PREPARE TRANSACTION 'forgotten'"); err != nil {
		t.Fatal(err)
	}
	if err := db.WatchCommits(t.Context()); err == nil || !strings.Contains(err.Error(), `the prepared transaction "forgotten"`) {
		t.Errorf("beside a prepared transaction: %v", err)
	}
	if _, err := foreign.Exec(t.Context(), "ROLLBACK PREPARED 'forgotten'"); err != nil {
		t.Fatal(err)
	}

	// The transaction of another trial is waited for. It ends here once the second attempt has begun.
	ofTrial := beginWriting(t, freshDatabase(t, external).URL(""))
	result := make(chan error, 1)
	go func() { result <- db.WatchCommits(t.Context()) }()
	attempts := map[string]bool{}
	eventually(t, "a second attempt", func() bool {
		var began string
		if p.monitorConn.scanRow(t.Context(), "SELECT query_start::text FROM pg_stat_activity WHERE datname = $1 AND wait_event = 'transactionid'", []any{db.name}, &began) == nil {
			attempts[began] = true
		}
		return len(attempts) > 1 || len(result) > 0
	})
	closeConn(ofTrial)
	if err := <-result; err != nil {
		t.Errorf("beside the transaction of another trial: %v", err)
	}
}

func testLastFreeSlot(t *testing.T, p *Server) {
	external := givenByURL(t, p, "full")
	write(t, freshDatabase(t, p), `SELECT pg_create_logical_replication_slot('taken' || n, 'pgoutput')
		FROM generate_series(1, current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots) - 2) AS n`)
	if err := freshDatabase(t, external).WatchCommits(t.Context()); err != nil {
		t.Errorf("with two free slots: %v", err)
	}
	last := freshDatabase(t, external)
	if err := last.WatchCommits(t.Context()); !errors.Is(err, errLastFreeSlot) {
		t.Errorf("with one free slot: %v", err)
	}
	write(t, last, "SELECT pg_create_logical_replication_slot('of_the_relay', 'pgoutput')")
}
