package postgres

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/goleak"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// guardVariable makes the test binary run as the guard.
const guardVariable = "POSTGRES_TEST_GUARD"

func TestMain(m *testing.M) {
	if os.Getenv(guardVariable) == "" {
		goleak.VerifyTestMain(m)
	} else if proc.GuardMain(os.Stdin, os.Stdout, CleanupFuncs()) != nil {
		os.Exit(1)
	}
}

// serverOptions returns the options for a managed server in a folder of its own.
func serverOptions(t *testing.T) Options {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a server")
	}
	dir := filepath.Join(t.TempDir(), "server")
	makeTraversable(t, dir)
	if err := os.Mkdir(dir, 0o711); err != nil {
		t.Fatal(err)
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	guard, err := proc.StartGuard(t.Context(), exe, []string{guardVariable + "=1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := guard.Close(); err != nil {
			t.Error(err)
		}
	})
	return Options{Options: database.Options{Options: server.Options{Dir: dir, RunID: "test", Guard: guard}, URLOrStartMethod: server.Local}}
}

// startServer starts a server whose template has the table orders.
func startServer(t *testing.T, o Options) *Server {
	t.Helper()
	p, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := p.SetTemplate(t.Context(), schema); err != nil {
		t.Fatal(err)
	}
	return p
}

// The subtests share one server, because a start costs a second.
func TestServer(t *testing.T) {
	p := startServer(t, serverOptions(t))
	t.Run("databases", func(t *testing.T) { testDatabases(t, p) })
	t.Run("backends", func(t *testing.T) { testBackends(t, p) })
	t.Run("slots and prepared transactions", func(t *testing.T) { testLeftovers(t, p) })
	t.Run("slots", func(t *testing.T) { testSlots(t, p) })
	t.Run("commits", func(t *testing.T) { testCommits(t, p) })
	t.Run("logical messages", func(t *testing.T) { testLogicalMessages(t, p) })
	t.Run("commit slot beside an open transaction", func(t *testing.T) { testCommitSlotBesideOpenTransaction(t, p) })
	t.Run("last free slot", func(t *testing.T) { testLastFreeSlot(t, p) })
	t.Run("names of settings", func(t *testing.T) { testCheckSettings(t, p) })
	t.Run("output plugins", func(t *testing.T) { testOutputPlugins(t, p) })
	t.Run("each commit is read once", func(t *testing.T) { testEachCommitIsReadOnce(t, p) })
	t.Run("failover", func(t *testing.T) { testFailover(t, p) })
	t.Run("lagging failover", func(t *testing.T) { testLaggingFailover(t, p) })
	t.Run("no other server", func(t *testing.T) { testNoOtherServerIsReached(t, p) })
	t.Run("sequences", func(t *testing.T) { testSequences(t, p) })
	t.Run("tables", func(t *testing.T) { testTables(t, p) })
	t.Run("template anew", func(t *testing.T) { testTemplateAnew(t, p) })
	t.Run("port taken", func(t *testing.T) { testTaken(t, p) })
	t.Run("database created after the run died", func(t *testing.T) {
		external, err := Start(t.Context(), Options{Options: database.Options{Options: server.Options{RunID: "given"}, URLOrStartMethod: freshDatabase(t, p).URL("")}})
		if err != nil {
			t.Fatal(err)
		}
		testMadeLate(t, external)
		if err := external.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := p.Check(); err != nil {
		t.Error(err)
	}
}

func schema(ctx context.Context, session database.Session) error {
	_, err := session.Run(ctx, "CREATE TABLE orders (id bigserial PRIMARY KEY, ref text NOT NULL)")
	return err
}

func freshDatabase(t *testing.T, p *Server) *Database {
	t.Helper()
	db, err := p.NewDatabase(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Drop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return db.(*Database)
}

// write executes a statement in the database, over a connection of its own.
func write(t *testing.T, db *Database, sql string) {
	t.Helper()
	conn, err := db.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, err = conn.Exec(t.Context(), sql)
	if err := errors.Join(err, conn.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !is(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

// testMadeLate has the guard drop a database that the server has yet to make, for a run
// that is dead.
func testMadeLate(t *testing.T, p *Server) {
	name := p.NewName()
	maker, err := pgx.ConnectConfig(t.Context(), p.createConn.config)
	if err != nil {
		t.Fatal(err)
	}
	dropped := make(chan error, 1)
	go func() { dropped <- dropDatabase(t.Context(), p.config.Copy(), name) }()
	eventually(t, "the guard to wait or to be through", func() bool {
		var waits bool
		err := p.monitorConn.withConn(t.Context(), func(conn *pgx.Conn) error {
			return conn.QueryRow(t.Context(), "SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted)").Scan(&waits)
		})
		if err != nil {
			t.Fatal(err)
		}
		return waits || len(dropped) > 0
	})
	if _, err := maker.Exec(t.Context(), "CREATE DATABASE "+name+" TEMPLATE template0"); err != nil {
		t.Error(err)
	}
	closeConn(maker)
	p.createConn.close()
	if err := <-dropped; err != nil || slices.Contains(listDatabases(t, p), name) {
		t.Errorf("the database %s is left (%v)", name, err)
	}
}

func listDatabases(t *testing.T, p *Server) []string {
	t.Helper()
	var names []string
	err := p.monitorConn.withConn(t.Context(), func(conn *pgx.Conn) error {
		rows, err := conn.Query(t.Context(), "SELECT datname FROM pg_database ORDER BY 1")
		if err != nil {
			return err
		}
		names, err = pgx.CollectRows(rows, pgx.RowTo[string])
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// testTaken has somebody else take a port first.
func testTaken(t *testing.T, p *Server) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Kill(); err != nil {
		t.Fatal(err)
	}
	c := p.Managed.(*cluster)
	port := c.port
	c.port = l.Addr().(*net.TCPAddr).Port
	if err := c.Restart(t.Context()); err == nil || !strings.Contains(err.Error(), "already in use") {
		t.Errorf("postgres does not say that its port is taken: %v", err)
	}
	c.port = port
	if err := errors.Join(l.Close(), p.Restart(context.Background())); err != nil {
		t.Error(err)
	}
}
