package mysql

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// testKind is MariaDB, unless the variable names the folder of MySQL's programs, as the part mysql of make whole does.
func testKind() (kind databases.Kind, binDir string) {
	if dir := os.Getenv("OUTBOXTEST_TEST_MYSQL_BIN"); dir != "" {
		return databases.MySQL, dir
	}
	return databases.MariaDB, ""
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startServer(t *testing.T, o database.Options) *Server {
	t.Helper()
	if testing.Short() {
		t.Skip("it needs a server")
	}
	if o.Kind == "" {
		o.Kind, o.BinDir = testKind()
	}
	o.Dir, o.RunID, o.URLOrStartMethod = t.TempDir(), cmp.Or(o.RunID, "test"), cmp.Or(o.URLOrStartMethod, server.Local)
	s, err := Start(t.Context(), o)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

// newDatabase returns a copy of a template that has the schema.
func newDatabase(t *testing.T, s *Server, schema string) *Database {
	t.Helper()
	must(t, s.SetTemplate(t.Context(), func(ctx context.Context, session database.Session) error {
		return session.ApplySchemaFiles(ctx, []io.Reader{strings.NewReader(schema)})
	}))
	db, err := s.NewDatabase(t.Context())
	must(t, err)
	t.Cleanup(func() { must(t, db.Drop(context.Background())) })
	return db.(*Database)
}

// targetSession is a session that the harness does not take for its own.
type targetSession struct {
	*session
	t  *testing.T
	id uint64
}

func connect(t *testing.T, db *Database) targetSession {
	t.Helper()
	c, err := Dial(t.Context(), db.server.URL(db.name, ""))
	must(t, err)
	t.Cleanup(c.Close)
	s := targetSession{session: c.(client).session, t: t}
	must(t, s.conn.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&s.id))
	return s
}

func (s targetSession) run(statements string) {
	s.t.Helper()
	must(s.t, s.Exec(s.t.Context(), statements))
}

func valueOf(t *testing.T, db *Database, query string) string {
	t.Helper()
	value, err := database.QueryValue(t.Context(), db, query)
	must(t, err)
	return database.Text(value)
}

func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !is(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

// describeCommits returns one line for each transaction.
func describeCommits(t *testing.T, db *Database) (lines []string) {
	t.Helper()
	commits, err := db.Commits(t.Context())
	must(t, err)
	for _, c := range commits {
		var changes []string
		for _, change := range c.Changes {
			changes = append(changes, strings.TrimSpace(fmt.Sprint(strings.ToUpper(change.Kind), " ", change.Table, " ", change.Text)))
		}
		lines = append(lines, strings.Join(changes, "; "))
	}
	return lines
}

func wantLines(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
