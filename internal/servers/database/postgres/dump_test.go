package postgres

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestADumpCarriesADatabaseToAnotherServer(t *testing.T) {
	ctx, path := t.Context(), filepath.Join(t.TempDir(), "dump.sql")
	newDatabase := func() (*Server, *Database, func(sql string) string) {
		p := startServer(t, serverOptions(t))
		db := freshDatabase(t, p)
		conn, err := db.Connect(ctx)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { closeConn(conn) })
		return p, db, func(sql string) string {
			t.Helper()
			results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
			if err != nil {
				t.Fatal(err)
			}
			if rows := results[len(results)-1].Rows; len(rows) > 0 {
				return string(rows[0][0])
			}
			return ""
		}
	}
	source, sourceDB, onSource := newDatabase()
	other, otherDB, onOther := newDatabase()
	onSource(`DO $$ BEGIN FOR i IN 1..100 LOOP PERFORM pg_logical_emit_message(true, 'test', repeat('x', 20000)); COMMIT; END LOOP; END $$`)
	onSource(`CREATE TABLE position AS SELECT txid_current() AS id, pg_current_wal_insert_lsn() AS lsn`)
	if err := source.CreateLoginNames(ctx, "shop", "orders"); err != nil {
		t.Fatal(err)
	}
	onSource(`ALTER TABLE position OWNER TO shop; GRANT SELECT ON position TO postgres`)
	dump, err := source.Dump(ctx, sourceDB.name, path)
	if err != nil {
		t.Fatal(err)
	}

	onOther(`CREATE ROLE reader`)
	if err := other.Restore(ctx, otherDB.name, dump); err == nil || onOther(`SELECT to_regclass('position') IS NULL`) != "t" {
		t.Errorf("a server with other roles took the dump: %v", err)
	}
	onOther(`DROP ROLE reader`)
	if err := other.Restore(ctx, otherDB.name, dump); err != nil {
		t.Fatal(err)
	}
	if onOther(`SELECT id < txid_current() AND lsn < pg_current_wal_insert_lsn() FROM position`) != "t" {
		t.Error("a stored position is in the future of the other server")
	}

	onSource(`ALTER EXTENSION plpgsql ADD TABLE position`)
	if _, err := source.Dump(ctx, sourceDB.name, path); err == nil || !strings.Contains(err.Error(), "extension") {
		t.Errorf("a dump without the table of an extension: %v", err)
	}
}
