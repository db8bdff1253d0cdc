package database_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// engine has the SQL that differs between the engines. The books and their reviews are large tables.
type engine struct {
	kind   databases.Kind
	schema string
	// nextValue is the format of an expression, and lock keeps all others from reading the members.
	nextValue, lock string
}

var postgres = engine{
	kind: databases.Default, nextValue: "nextval('%s')", lock: "LOCK members",
	schema: `CREATE TABLE members (id bigserial PRIMARY KEY, name text); INSERT INTO members (name) VALUES ('Ann'), ('Bob');
		CREATE TABLE loans (member bigint REFERENCES members ON DELETE CASCADE); INSERT INTO loans VALUES (1), (2);
		CREATE TABLE books (id int PRIMARY KEY, title text); INSERT INTO books SELECT n, repeat('old', 200) FROM generate_series(1, 3000) n;
		CREATE TABLE reviews (id int PRIMARY KEY, book int REFERENCES books ON DELETE CASCADE, body text); INSERT INTO reviews SELECT id, id, title FROM books;
		CREATE TABLE audit (name text); CREATE SEQUENCE tickets; CREATE SEQUENCE countdown INCREMENT BY -1;
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (TG_TABLE_NAME); RETURN NEW; END $$;
		CREATE TRIGGER note AFTER INSERT ON members FOR EACH ROW EXECUTE FUNCTION note();
		CREATE TRIGGER note AFTER INSERT ON loans FOR EACH ROW EXECUTE FUNCTION note(); ALTER TABLE loans ENABLE ALWAYS TRIGGER note;
		CREATE VIEW plain AS SELECT ''::text AS name;
		CREATE MATERIALIZED VIEW "Name count" AS SELECT count(*) AS n FROM plain WITH NO DATA;
		CREATE MATERIALIZED VIEW names AS SELECT name FROM members; CREATE UNIQUE INDEX ON names (name);
		CREATE OR REPLACE VIEW plain AS SELECT name FROM names;`,
}

var mariaDB = engine{
	kind: databases.MariaDB, nextValue: "NEXTVAL(%s)", lock: "LOCK TABLES members WRITE",
	schema: `CREATE TABLE members (id bigint AUTO_INCREMENT PRIMARY KEY, name text); INSERT INTO members (name) VALUES ('Ann'), ('Bob');
		CREATE TABLE loans (member bigint, FOREIGN KEY (member) REFERENCES members (id) ON DELETE CASCADE); INSERT INTO loans VALUES (1), (2);
		CREATE TABLE books (id int PRIMARY KEY, title text); INSERT INTO books SELECT seq, 'old' FROM seq_1_to_3000;
		CREATE TABLE reviews (id int PRIMARY KEY, book int, body text, FOREIGN KEY (book) REFERENCES books (id) ON DELETE CASCADE);
		INSERT INTO reviews SELECT id, id, title FROM books;
		CREATE TABLE audit (name text); CREATE SEQUENCE tickets NOCACHE; CREATE SEQUENCE countdown INCREMENT BY -1 NOCACHE;
		CREATE TRIGGER note_member AFTER INSERT ON members FOR EACH ROW INSERT INTO audit VALUES ('members');
		CREATE TRIGGER note_loan AFTER INSERT ON loans FOR EACH ROW INSERT INTO audit VALUES ('loans');`,
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (e engine) start(t *testing.T) database.Server {
	t.Helper()
	o := database.Options{Kind: e.kind, URLOrStartMethod: "local"}
	o.Dir, o.RunID = t.TempDir(), "test"
	must(t, errors.Join(os.Chmod(filepath.Dir(o.Dir), 0o711), os.Chmod(o.Dir, 0o711))) // the server has another user
	server, err := engines.Of(e.kind).Start(t.Context(), o, nil)
	must(t, err)
	t.Cleanup(func() { must(t, server.Close()) })
	must(t, server.SetTemplate(t.Context(), func(ctx context.Context, s database.Session) error {
		return s.ApplySchemaFiles(ctx, []io.Reader{strings.NewReader(e.schema)})
	}))
	return server
}

// library is a database in use. Its session stands for a running program.
type library struct {
	engine
	t       *testing.T
	server  database.Server
	db      database.Database
	saver   *database.Saver
	session database.Session
	// untouchedCount is how often a rewind has needed the template's rows.
	untouchedCount int
}

func (l *library) newDatabase() database.Database {
	l.t.Helper()
	db, err := l.server.NewDatabase(l.t.Context())
	must(l.t, err)
	l.t.Cleanup(func() { must(l.t, db.Drop(context.Background())) })
	return db
}

// boot returns another library with the content, which may be nil.
func (l *library) boot(content *database.Content) *library {
	l.t.Helper()
	ctx, next := l.t.Context(), &library{engine: l.engine, t: l.t, server: l.server, db: l.newDatabase()}
	if content != nil {
		must(l.t, content.Restore(ctx, next.db))
	}
	var err error
	next.saver, err = database.NewSaver(ctx, l.server, next.db, content)
	must(l.t, errors.Join(err, next.db.WatchCommits(ctx)))
	next.session, err = next.db.OpenSession(ctx)
	must(l.t, err)
	l.t.Cleanup(next.session.Close)
	return next
}

func (l *library) sql(statements string) map[string]string {
	l.t.Helper()
	row, err := l.session.Run(l.t.Context(), statements)
	must(l.t, err)
	return row
}

// leaveOpen runs statements in a transaction that lasts until the test ends.
func (l *library) leaveOpen(statements string) {
	l.t.Helper()
	client, err := engines.Dial(l.t.Context(), l.server.URL(l.db.Name(), ""))
	must(l.t, err)
	l.t.Cleanup(client.Close)
	must(l.t, client.Begin(l.t.Context()))
	must(l.t, client.Exec(l.t.Context(), statements))
}

func (l *library) saveAfter(statements string) *database.Content {
	l.t.Helper()
	l.sql(statements)
	content, err := l.saver.Save(l.t.Context())
	must(l.t, err)
	return content
}

func (l *library) tryRewind(to *database.Content) error {
	return l.saver.Rewind(l.t.Context(), to, func(context.Context) (database.Database, error) {
		l.untouchedCount++
		return l.newDatabase(), nil
	})
}

func (l *library) rewind(to *database.Content) {
	l.t.Helper()
	must(l.t, l.tryRewind(to))
	must(l.t, l.db.WatchCommits(l.t.Context()))
	l.expectCommits(0)
}

func (l *library) expectCommits(want int) {
	l.t.Helper()
	if commits, err := l.db.Commits(l.t.Context()); err != nil || len(commits) != want {
		l.t.Errorf("the log has %v (%v), want %d commits", commits, err, want)
	}
}

func (l *library) expect(expression, want string) {
	l.t.Helper()
	if got := l.sql("SELECT (" + expression + ") AS v")["v"]; got != want {
		l.t.Errorf("%s is %q, want %q", expression, got, want)
	}
}

func (l *library) readTables() (lines []string) {
	l.t.Helper()
	for _, table := range []string{"members", "loans", "books", "reviews", "audit"} {
		rows, err := l.db.Query(l.t.Context(), "SELECT * FROM "+table)
		must(l.t, err)
		for rows.Next() {
			lines = append(lines, fmt.Sprintf("%s %s", table, rows.RawValues()))
		}
		rows.Close()
		must(l.t, rows.Err())
	}
	slices.Sort(lines)
	return lines
}

func TestRewind(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs servers")
	}
	for _, e := range []engine{postgres, mariaDB} {
		t.Run(string(e.kind), func(t *testing.T) {
			t.Parallel()
			checks := map[string]func(*library){
				"rows": checkRows, "counters": checkCounters, "triggers": checkTriggers, "schema": checkSchema, "open read": checkOpenRead,
				"locked row":   func(l *library) { checkLock(l, "SELECT * FROM members FOR UPDATE") },
				"locked table": func(l *library) { checkLock(l, e.lock) },
			}
			if e == postgres {
				checks["views"], checks["stale view"], checks["source without data"] = checkViews, checkStaleView, checkSourceWithoutData
			}
			server := e.start(t)
			for name, check := range checks {
				t.Run(name, func(t *testing.T) { check((&library{engine: e, t: t, server: server}).boot(nil)) })
			}
		})
	}
}

// checkRows goes back and forth between states, and changes old rows before each step.
func checkRows(l *library) {
	var contents []*database.Content
	var tables [][]string
	for _, statements := range []string{
		"SELECT 1",
		"INSERT INTO members (name) VALUES ('Cy'); UPDATE books SET title = 'new' WHERE id = 1; INSERT INTO books VALUES (5000, 'added')",
		"DELETE FROM members WHERE id = 1; DELETE FROM books WHERE id = 2; UPDATE books SET id = 5001 WHERE id = 5000",
		"TRUNCATE reviews",
	} {
		contents, tables = append(contents, l.saveAfter(statements)), append(tables, l.readTables())
	}
	for step, i := range []int{0, 2, 1, 1, 3, 2, 0} {
		l.sql(fmt.Sprintf("UPDATE books SET title = 'later' WHERE id IN (1, 1%[1]d); DELETE FROM books WHERE id = 2%[1]d; DELETE FROM members WHERE id = 2", step))
		if slices.Equal(l.readTables(), tables[i]) {
			l.t.Fatal("the statements have changed nothing")
		}
		if l.rewind(contents[i]); !slices.Equal(l.readTables(), tables[i]) {
			l.t.Fatalf("step %d does not give the rows of state %d", step, i)
		}
	}
	later, want := l.saveAfter("UPDATE books SET title = 'last' WHERE id = 3"), l.readTables()
	if l.expectCommits(1); !slices.Equal(l.boot(later).readTables(), want) {
		l.t.Error("a state that is saved after a rewind gives a boot other rows")
	}
}

func checkCounters(l *library) {
	ticket, countdown := fmt.Sprintf(l.nextValue, "tickets"), fmt.Sprintf(l.nextValue, "countdown")
	useAll := fmt.Sprintf("INSERT INTO members (name) VALUES ('next'); SELECT %s, %s", ticket, countdown)
	early, late := l.saveAfter(useAll), l.saveAfter(useAll)
	l.rewind(early)
	behind := l.boot(nil)
	behind.rewind(late)
	for _, each := range []*library{l, behind} {
		each.sql(useAll)
		each.expect("SELECT max(id) FROM members", "5")
		each.expect(ticket, "4")
		each.expect(countdown, "-4")
	}
	_, err := l.db.ContinueSequencesAt(l.t.Context(), 1000)
	must(l.t, err)
	l.rewind(early)
	if l.expect(ticket, "1000"); l.untouchedCount > 0 {
		l.t.Error("small tables have needed a copy of the template")
	}
}

func checkTriggers(l *library) {
	const join = "INSERT INTO members (name) VALUES ('next'); INSERT INTO loans VALUES (1)"
	content := l.saveAfter(join)
	l.sql(join)
	l.rewind(content)
	for _, each := range []*library{l, l.boot(content)} {
		each.expect("SELECT count(*) FROM audit", "2")
		each.sql(join)
		each.expect("SELECT count(*) FROM audit", "4")
	}
}

func checkSchema(l *library) {
	before, after := l.saveAfter("SELECT 1"), l.saveAfter("ALTER TABLE members ADD age int; UPDATE members SET age = 30")
	l.sql("UPDATE members SET age = 31")
	l.rewind(after)
	l.expect("SELECT max(age) FROM members", "30")
	if err := l.tryRewind(before); !errors.Is(err, database.ErrOtherSchema) {
		l.t.Errorf("a state without the column gives %v", err)
	}
}

// checkOpenRead has a relay that never ends its transaction. It has read a table with a trigger, which the rewind need not change.
func checkOpenRead(l *library) {
	content := l.saveAfter("SELECT 1")
	l.sql("INSERT INTO audit VALUES ('later')")
	l.leaveOpen("SELECT * FROM members; SELECT * FROM audit")
	l.rewind(content)
	l.expect("SELECT count(*) FROM audit", "0")
}

func checkLock(l *library, lock string) {
	l.t.Parallel() // it waits
	content := l.saveAfter("SELECT 1")
	l.sql("UPDATE members SET name = 'Al' WHERE id = 1")
	l.leaveOpen(lock)
	if l.tryRewind(content) == nil {
		l.t.Error("the rewind has ignored a lock")
	}
}

const (
	namesSQL       = "SELECT string_agg(name, ' ' ORDER BY name) FROM names"
	countSQL       = `SELECT n FROM "Name count"`
	populatedSQL   = "SELECT count(*) FROM pg_matviews WHERE ispopulated"
	refreshBothSQL = `REFRESH MATERIALIZED VIEW names; REFRESH MATERIALIZED VIEW "Name count"`
)

// checkViews has a view that is older than the one which it reads.
func checkViews(l *library) {
	const storageSQL = "SELECT array_agg(relfilenode ORDER BY relname) FROM pg_class WHERE relkind = 'm'"
	first := l.saveAfter("SELECT 1")
	second := l.saveAfter("INSERT INTO members (name) VALUES ('Cy'); " + refreshBothSQL)
	l.sql("DELETE FROM members WHERE id = 1; REFRESH MATERIALIZED VIEW CONCURRENTLY names")
	l.rewind(second)
	l.expect(namesSQL, "Ann Bob Cy")
	l.rewind(first)
	l.expect(namesSQL, "Ann Bob")
	l.expect(populatedSQL, "1")
	l.rewind(second)
	for _, each := range []*library{l, l.boot(second)} {
		each.expect(namesSQL, "Ann Bob Cy")
		each.expect(countSQL, "3")
		storage := each.sql(storageSQL)["array_agg"]
		each.sql("DELETE FROM members")
		each.rewind(second)
		each.expect(storageSQL, storage)
	}
}

func checkStaleView(l *library) {
	fresh, stale := l.saveAfter("SELECT 1"), l.saveAfter("INSERT INTO members (name) VALUES ('Cy')")
	l.boot(stale).expect(namesSQL, "Ann Bob")
	l.sql("INSERT INTO members (name) VALUES ('Di')")
	l.rewind(stale)
	l.expect(namesSQL, "Ann Bob")
	l.sql("INSERT INTO members (name) VALUES ('Di'); " + refreshBothSQL)
	l.rewind(stale)
	l.expect(namesSQL, "Ann Bob Cy") // the stale rows are gone for good
	l.rewind(fresh)
	l.expect(namesSQL, "Ann Bob")
}

func checkSourceWithoutData(l *library) {
	content := l.saveAfter(refreshBothSQL + "; REFRESH MATERIALIZED VIEW names WITH NO DATA")
	l.sql(`REFRESH MATERIALIZED VIEW "Name count" WITH NO DATA`)
	l.rewind(content)
	for _, each := range []*library{l, l.boot(content)} {
		each.expect(countSQL, "2")
		each.expect(populatedSQL, "1")
	}
}
