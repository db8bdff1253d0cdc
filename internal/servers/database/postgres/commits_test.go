package postgres

import (
	"reflect"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// However a transaction is committed, the server's log has it with its rows, in the order of the commits.
func testCommits(t *testing.T, p *Server) {
	db := freshDatabase(t, p)
	conn, err := db.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer closeConn(conn)
	do := func(sql string) {
		t.Helper()
		if _, err := conn.Exec(t.Context(), sql, pgx.QueryExecModeSimpleProtocol); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	do(`DROP TABLE IF EXISTS orders; CREATE TABLE orders (ref text); CREATE TABLE "out.box" (ref text);
		CREATE FUNCTION place(ref text) RETURNS void LANGUAGE sql AS 'INSERT INTO "out.box" VALUES (ref); INSERT INTO orders VALUES (ref)'`)
	do("ALTER DATABASE " + db.name + " SET timezone = '<+0530>-05:30'") // an image may have no names of zones
	began := time.Now()
	if err := db.WatchCommits(t.Context()); err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	do("SELECT set_config('a.b', 'c', true), place('o1')")
	do("BEGIN; INSERT INTO orders VALUES ('rolled back'); ROLLBACK")
	do("BEGIN; INSERT INTO orders VALUES ('o2: it''s\nINSERT: two lines'); PREPARE TRANSACTION 'p'")
	do("INSERT INTO orders VALUES ('o3')")
	do("COMMIT PREPARED 'p'")
	do("SET synchronous_commit = off")
	do("INSERT INTO orders VALUES ('o4'::bytea); SELECT pg_logical_emit_message(true, 'out', 'o4')")
	if err := db.FlushCommits(t.Context()); err != nil {
		t.Fatal(err)
	}
	list, err := db.Commits(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("made in %v, read in %v", took, time.Since(began)-took)
	want := [][]outboxrow.Change{
		{outboxrow.NewChange(outboxrow.Insert, "out.box", `public."out.box"`, "ref[text]:'o1'"), outboxrow.NewChange(outboxrow.Insert, "orders", "public.orders", "ref[text]:'o1'")},
		{outboxrow.NewChange(outboxrow.Insert, "orders", "public.orders", "ref[text]:'o3'")},
		{outboxrow.NewChange(outboxrow.Insert, "orders", "public.orders", "ref[text]:'o2: it''s\nINSERT: two lines'")},
		{outboxrow.NewChange(outboxrow.Insert, "orders", "public.orders", "ref[text]:'o4'"), outboxrow.NewChange(outboxrow.Message, "", "", "out, sz: 2 content:o4")},
	}
	if len(list) != len(want) {
		t.Fatalf("%d transactions are told, want %d: %v", len(list), len(want), list)
	}
	last := database.Commit{CommittedAt: began.Add(-time.Minute)}
	for i, c := range list {
		if len(c.Changes) != len(want[i]) {
			t.Fatalf("transaction %d has %v, want %v", i, c.Changes, want[i])
		}
		for j, change := range c.Changes {
			if !reflect.DeepEqual(change, want[i][j]) {
				t.Errorf("transaction %d has %v, want %v", i, change, want[i][j])
			}
		}
		if c.Position <= last.Position || c.CommittedAt.Before(last.CommittedAt) || time.Since(c.CommittedAt) > time.Minute {
			t.Errorf("transaction %d committed at %v, position %d, behind one at %v, position %d", i, c.CommittedAt, c.Position, last.CommittedAt, last.Position)
		}
		last = c
	}
	if slots, err := db.Slots(t.Context()); err != nil || len(slots) != 0 {
		t.Errorf("our own slot is among those of the target: %v, %v", slots, err)
	}
}
