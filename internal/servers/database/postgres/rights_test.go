package postgres

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
)

func files(texts ...string) database.CreateSchema {
	return func(ctx context.Context, s database.Session) error {
		var readers []io.Reader
		for _, text := range texts {
			readers = append(readers, strings.NewReader(text))
		}
		return s.ApplySchemaFiles(ctx, readers)
	}
}

func copyOf(t *testing.T, p *Server, schema database.CreateSchema) *Database {
	t.Helper()
	if err := p.SetTemplate(t.Context(), schema); err != nil {
		t.Fatal(err)
	}
	return freshDatabase(t, p)
}

// ask returns the one value or the error that a service with this login gets.
func ask(t *testing.T, db *Database, user, sql string) string {
	t.Helper()
	config := db.server.config.Copy()
	if config.Database = db.name; db.server.AdmitsOwnRole(database.Login{User: user}) {
		config.User = user
	}
	conn, err := connect(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer closeConn(conn)
	var value string
	if err := conn.QueryRow(t.Context(), "SELECT ("+sql+")::text").Scan(&value); err != nil {
		return err.Error()
	}
	return value
}

// The subtests share one server, as the starts of init do. Each has roles of its own.
func TestTheOwnersDatabase(t *testing.T) {
	p := startServer(t, serverOptions(t))
	t.Run("rights", func(t *testing.T) { testRights(t, p) })
	t.Run("all rights", func(t *testing.T) { testAllRights(t, p) })
	t.Run("passwords", func(t *testing.T) { testPasswords(t, p) })
	t.Run("rights of a migration", func(t *testing.T) { testRightsOfMigration(t, p) })
	t.Run("settings", func(t *testing.T) { testDatabaseSettings(t, p) })
	t.Run("archives", func(t *testing.T) { testArchives(t, p) })
	t.Run("transaction ids", func(t *testing.T) { testStoredIDs(t, p) })
}

const (
	dumpHead = "--\n-- PostgreSQL database dump\n--\n"
	// hiddenRow is a row that only a role above the policies can see.
	hiddenRow = `CREATE TABLE notes (tenant text); INSERT INTO notes VALUES ('a'); CREATE TABLE other ();
		ALTER TABLE notes ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON notes USING (tenant = 'b');` + "\n"
	countNotes = "SELECT count(*) FROM notes"
)

func testRights(t *testing.T, p *Server) {
	const grant = "GRANT SELECT ON TABLE notes TO @;\n"
	if err := p.CreateLoginNames(t.Context(), "after_a_login", ""); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ user, file, want, difference string }{
		{"bound", hiddenRow + "CREATE ROLE @ PASSWORD 'own';" + grant, "0", ""},
		{"after_a_login", hiddenRow + "CREATE ROLE @;" + grant, "0", ""},
		{"bypassing", hiddenRow + "CREATE ROLE @ BYPASSRLS;" + grant, "1", ""},
		{"member", hiddenRow + "CREATE ROLE readers; GRANT SELECT ON notes TO readers; CREATE ROLE @ IN ROLE readers", "0", ""},
		{"ungranted", hiddenRow + "CREATE ROLE @; GRANT SELECT ON other TO @", "permission denied", ""},
		{"creator", hiddenRow + "CREATE USER @; GRANT ALL ON DATABASE shop TO @", "1", "does not define it"},
		{"unknown", hiddenRow + grant, "1", "does not define it"},
		{"without_policies", "CREATE TABLE notes ()", "0", ""},
		{"boss", hiddenRow + "CREATE USER @ SUPERUSER;" + grant, "1", ""},
		{"dumped", dumpHead + hiddenRow + grant, "0", "only its own grants"},
		{"dumped", dumpHead + hiddenRow + grant, "0", "only its own grants"},
		{"dumped_owner", dumpHead + hiddenRow + "ALTER TABLE notes OWNER TO @; ALTER TABLE notes FORCE ROW LEVEL SECURITY", "1", "does not define it"},
		{"beside_owner", dumpHead + hiddenRow + grant + "ALTER TABLE notes FORCE ROW LEVEL SECURITY", "1", "no policy binds it"},
		{"one_of_two", dumpHead + hiddenRow + grant + "GRANT SELECT ON TABLE other TO second", "1", "does not define it"},
		{"in_a_policy", dumpHead + hiddenRow + "CREATE POLICY p ON other TO @ USING (true);" + grant + "GRANT SELECT ON TABLE other TO third", "0", "only its own grants"},
	} {
		file := strings.ReplaceAll(c.file, "@", c.user)
		got := ask(t, copyOf(t, p, files(file)), c.user, countNotes)
		if got != c.want && (len(c.want) == 1 || !strings.Contains(got, c.want)) {
			t.Errorf("%s: got %q, want %q", c.user, got, c.want)
		}
		if named := strings.Join(p.Differences(), "|"); !strings.Contains(named, c.difference) || (named == "") != (c.difference == "") {
			t.Errorf("%s: the differences are %q", c.user, named)
		}
	}
}

func testPasswords(t *testing.T, p *Server) {
	defer p.KeepPasswords(false)
	for user, keeps := range map[string]bool{"not_isolated": true, "isolated": false} {
		p.KeepPasswords(keeps)
		db := copyOf(t, p, files(hiddenRow+"CREATE USER "+user+" PASSWORD 'own'; GRANT SELECT ON notes TO "+user))
		config := p.config.Copy()
		config.Database, config.User, config.Password = db.name, user, "own"
		conn, err := connect(t.Context(), config)
		if err == nil {
			closeConn(conn)
		}
		if (err == nil) != keeps {
			t.Errorf("the login of %s with its own password: %v", user, err)
		}
	}
}

func testAllRights(t *testing.T, p *Server) {
	for grant, want := range map[string]bool{"ALL": false, "SELECT, INSERT, UPDATE": true} {
		copyOf(t, p, files("CREATE TABLE notes (); CREATE USER clerk; GRANT "+grant+" ON notes TO clerk"))
		if p.AdmitsOwnRole(database.Login{User: "clerk"}) != want {
			t.Errorf("with %s: want %t", grant, want)
		}
	}
}

func testRightsOfMigration(t *testing.T, p *Server) {
	db := copyOf(t, p, func(ctx context.Context, s database.Session) error {
		p.NoteSchemaLogin("migrator")
		return files(`CREATE USER migrator; CREATE USER app; ALTER DEFAULT PRIVILEGES FOR ROLE migrator GRANT SELECT ON TABLES TO app;`+
			hiddenRow+"GRANT SELECT ON other TO migrator")(ctx, s)
	})
	for user, want := range map[string]string{"app": "0", "migrator": "1"} {
		if got := ask(t, db, user, countNotes); got != want {
			t.Errorf("%s: got %q, want %q", user, got, want)
		}
	}
	if p.AdmitsOwnRole(database.Login{User: "app", Obstacle: "of a pooler"}) || !strings.Contains(strings.Join(p.Differences(), ""), "because of a pooler") {
		t.Errorf("the differences are %q", p.Differences())
	}
	// The harness's triggers run in the sessions of such a role.
	write(t, db, "GRANT INSERT ON other TO app; CREATE FUNCTION add() RETURNS int LANGUAGE sql AS 'INSERT INTO other DEFAULT VALUES RETURNING 1'")
	var w database.Writes
	w.Typical.Kind, w.Typical.Table = "insert", "other"
	gate, err := db.PauseCommits(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	gate.AllowAllCommits()
	if got := ask(t, db, "migrator", "SELECT string_agg(tgenabled::text, '') FROM pg_trigger WHERE tgname = 'outboxtest_gate'"); got != "AA" {
		t.Errorf("a transaction that turns triggers off would pass the gate: %q", got)
	}
	if err := db.PrepareFailover(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := ask(t, db, "app", "add()"); got != "1" {
		t.Errorf("a write gave %q", got)
	}
}

func testDatabaseSettings(t *testing.T, p *Server) {
	load := files(`CREATE DATABASE shop; ALTER DATABASE shop SET default_transaction_isolation TO 'serializable';
		ALTER DATABASE shop SET search_path TO 'my app', 'public'; ALTER DATABASE shop SET "app.tier" TO 'it''s';
		ALTER DATABASE shop SET lc_monetary TO 'no_SUCH'; ALTER DATABASE shop_test SET jit = off; CREATE SCHEMA "my app"; CREATE TABLE here ()`)
	if _, err := p.SetTemplateOnBase(t.Context(), "settings", load, files()); err != nil {
		t.Fatal(err)
	}
	db := freshDatabase(t, p)
	for sql, want := range map[string]string{
		"SELECT count(*) FROM here": "0", "current_schema()": "my app", "current_setting('app.tier')": "it's",
		"current_setting('transaction_isolation')": "serializable", "current_setting('jit')": "on",
	} {
		if got := ask(t, db, "any", sql); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
	var own string
	if err := db.Conn().QueryRow(t.Context(), "SHOW transaction_isolation").Scan(&own); own != "read committed" {
		t.Errorf("the harness's session has %q (%v)", own, err)
	}
	if got := p.Differences(); len(got) != 1 || !strings.HasPrefix(got[0], "lc_monetary") {
		t.Errorf("the differences are %q", got)
	}
	if got := ask(t, copyOf(t, p, schema), "any", "current_setting('transaction_isolation')"); got != "read committed" || len(p.Differences()) > 0 {
		t.Errorf("the next template has %q, and the differences %q", got, p.Differences())
	}
}

func testArchives(t *testing.T, p *Server) {
	source := copyOf(t, p, files("CREATE TABLE notes (); INSERT INTO notes DEFAULT VALUES; ALTER DATABASE shop SET work_mem = '7MB'"))
	for _, flags := range [][]string{{"--format=custom"}, {"--format=directory"}, {"--format=tar"}, {"--create", "--clean", "--compress=1"}} {
		path := filepath.Join(t.TempDir(), "dump")
		if err := p.runClient(t.Context(), source.name, "pg_dump", append(flags, "--file", path)...); err != nil {
			t.Fatal(err)
		}
		db := copyOf(t, p, func(ctx context.Context, s database.Session) error {
			file, err := dumpfile.Open(path)
			if err != nil {
				return err
			}
			defer func() { _ = file.Close() }()
			return s.ApplySchemaFiles(ctx, []io.Reader{file})
		})
		origin, _ := dumpfile.Inspect(path)
		if got := ask(t, db, "any", "SELECT count(*) || current_setting('work_mem') FROM notes"); got != "17MB" || !strings.HasPrefix(p.version, origin.Version+".") {
			t.Errorf("%s: got %q from %+v", flags, got, origin)
		}
	}
}

func testStoredIDs(t *testing.T, p *Server) {
	for _, c := range []struct {
		column, id string
		isPassed   bool
	}{
		{"transaction_id bigint", "9000", false},
		{"id bigint DEFAULT txid_current()", "9000", true},
		{"id xid8", "3000000", true},
		{"txid bigint", "9000000000", true},
	} {
		db := copyOf(t, p, files("CREATE TABLE cursors ("+c.column+"); INSERT INTO cursors VALUES ('"+c.id+"')"))
		if got := ask(t, db, "any", "SELECT txid_current() > "+c.id+" FROM cursors"); got != map[bool]string{true: "true", false: "false"}[c.isPassed] {
			t.Errorf("%+v: got %q", c, got)
		}
		if _, err := db.TakeInventory(t.Context()); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
