package postgres

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

func testDatabases(t *testing.T, p *Server) {
	names := map[string]bool{}
	for i := range 6 {
		began := time.Now()
		db := freshDatabase(t, p)
		t.Logf("database %d after %v", i, time.Since(began).Round(100*time.Microsecond))
		if names[db.name] || !strings.HasPrefix(db.name, server.NamePrefix) {
			t.Errorf("its name is %s", db.name)
		}
		names[db.name] = true
		write(t, db, "INSERT INTO orders (ref) VALUES ('o1')")
		var ref string
		if err := db.Conn().QueryRow(t.Context(), "SELECT ref FROM orders").Scan(&ref); err != nil || ref != "o1" {
			t.Errorf("got %q, %v: the database is not fresh", ref, err)
		}
		if err := db.Drop(t.Context()); err != nil {
			t.Error(err)
		}
		if err := db.Conn().QueryRow(t.Context(), "SELECT 1").Scan(new(int)); err == nil {
			t.Error("a dropped database was read")
		}
	}
	eventually(t, "the dropped to be gone", func() bool {
		for _, name := range listDatabases(t, p) {
			if names[name] {
				return false
			}
		}
		return true
	})
}

func testBackends(t *testing.T, p *Server) {
	db := freshDatabase(t, p)
	if list, err := db.Backends(t.Context()); err != nil || len(list) != 0 {
		t.Fatalf("a fresh database has %v, %v", list, err)
	}
	// Two queries at once on the ledgers' connection.
	rows, err := db.Conn().Query(t.Context(), "SELECT generate_series(1, 3)")
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for rows.Next() {
		if err := db.Conn().QueryRow(t.Context(), "SELECT 1").Scan(new(int)); err != nil {
			t.Fatal(err)
		}
		n++
	}
	if rows.Err() != nil || n != 3 {
		t.Errorf("%d rows, %v", n, rows.Err())
	}
	if err := db.Conn().QueryRow(t.Context(), "SELECT 1 WHERE false").Scan(new(int)); !errors.Is(err, pgx.ErrNoRows) {
		t.Errorf("got %v", err)
	}
	if err := db.Conn().QueryRow(t.Context(), "INSERT INTO orders (ref) VALUES ('o1') RETURNING id").Scan(new(int)); err == nil || !strings.Contains(err.Error(), "read-only") {
		t.Errorf("a query that reads the ledgers wrote: %v", err)
	}
	if err := db.Conn().QueryRow(t.Context(), "SELECT nonsense").Scan(new(int)); err == nil {
		t.Error("nonsense was selected")
	}
	if len(db.Conn().idleConns) != 2 {
		t.Errorf("%d connections are kept, want the two that were used at once", len(db.Conn().idleConns))
	}

	target, err := pgx.Connect(t.Context(), db.URL(p.Addr())+"&application_name=relay")
	if err != nil {
		t.Fatal(err)
	}
	defer closeConn(target)
	if _, err := target.Exec(t.Context(), "BEGIN"); err != nil {
		t.Fatal(err)
	}
	list, err := db.Backends(t.Context())
	if err != nil || len(list) != 1 {
		t.Fatalf("got %v, %v", list, err)
	}
	b := list[0]
	if b.ClientName != "relay" || b.ID != uint64(target.PgConn().PID()) || b.Transaction == "" || b.IsActive {
		t.Errorf("got %+v", b)
	}
	if _, err := target.Exec(t.Context(), "ROLLBACK"); err != nil {
		t.Fatal(err)
	}
	if list, err = db.Backends(t.Context()); err != nil || len(list) != 1 || list[0].Transaction != "" {
		t.Errorf("after the rollback: %+v, %v", list, err)
	}
}

// testLeftovers drops databases with everything that keeps a database, and then
// uses the same names again.
func testLeftovers(t *testing.T, p *Server) {
	for range 2 {
		db := freshDatabase(t, p)
		conn, err := db.Connect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, sql := range []string{
			// The slots first: they wait for every open transaction.
			"SELECT pg_create_logical_replication_slot('outbox', 'test_decoding')",
			"SELECT pg_create_logical_replication_slot('active', 'test_decoding')",
			"BEGIN", "INSERT INTO orders (ref) VALUES ('p')", `PREPARE TRANSACTION 'it''s \ one'`,
		} {
			if _, err := conn.Exec(t.Context(), sql); err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
		}
		sender, err := pgx.Connect(t.Context(), db.URL("")+"&replication=database&default_query_exec_mode=simple_protocol")
		if err != nil {
			t.Fatal(err)
		}
		defer closeConn(sender)
		started := sender.PgConn().Exec(t.Context(), "START_REPLICATION SLOT active LOGICAL 0/0")
		eventually(t, "the walsender", func() bool {
			list, err := db.Backends(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, b := range list {
				if b.ID == uint64(sender.PgConn().PID()) && b.IsActive {
					return true
				}
			}
			return false
		})
		prepared, err := db.CountPreparedTransactions(t.Context())
		if err != nil || prepared != 1 {
			t.Errorf("got %v, %v", prepared, err)
		}
		if err := db.Drop(t.Context()); err != nil {
			t.Fatal(err)
		}
		_ = started.Close()
		closeConn(conn)
		// At once, for the next trial may use the same names.
		var slots, transactions int
		err = p.monitorConn.withConn(t.Context(), func(conn *pgx.Conn) error {
			return conn.QueryRow(t.Context(), "SELECT (SELECT count(*) FROM pg_replication_slots), (SELECT count(*) FROM pg_prepared_xacts)").Scan(&slots, &transactions)
		})
		if err != nil || slots > 0 || transactions > 0 {
			t.Errorf("%d slots and %d prepared transactions are left, %v", slots, transactions, err)
		}
	}
}

func testTemplateAnew(t *testing.T, p *Server) {
	before := p.template.Load().name
	if err := p.SetTemplate(t.Context(), func(context.Context, database.Session) error { return errors.New("no schema") }); err == nil || !strings.Contains(err.Error(), "no schema") {
		t.Errorf("got %v", err)
	}
	if p.template.Load().name != before {
		t.Error("a schema that cannot be applied took the place of one that can")
	}
	other := func(ctx context.Context, session database.Session) error {
		_, err := session.Run(ctx, "CREATE TABLE orders (ref text); CREATE TABLE other (id int)")
		return err
	}
	if err := p.SetTemplate(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := freshDatabase(t, p).Conn().QueryRow(t.Context(), "SELECT count(id) FROM other").Scan(new(int)); err != nil {
			t.Errorf("a copy of the template before: %v", err)
		}
	}
	eventually(t, "the template before to be gone", func() bool {
		return !slices.Contains(listDatabases(t, p), before)
	})
}

func TestNoTemplate(t *testing.T) {
	if _, err := (&Server{}).NewDatabase(t.Context()); err == nil {
		t.Error("a database out of nothing")
	}
}

func TestQuote(t *testing.T) {
	for in, want := range map[string]string{"a": "'a'", "it's": "'it''s'", `a\'b`: ` E'a\\''b'`} {
		if got := quoteLiteral(in); got != want {
			t.Errorf("%q: got %s, want %s", in, got, want)
		}
	}
}
