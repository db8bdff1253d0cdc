package postgres

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// Database is the database of one trial.
type Database struct {
	// Name is its name on the server.
	Name string

	p       *Server
	release func()
	conn    Conn
	dropped atomic.Bool
}

// newDatabase names a database that is about to be made, and tells the guard about it on a
// server that is not ours. On an own one everything goes with the data. An error comes with the
// database too, for its name.
func (p *Server) newDatabase() (d *Database, err error) {
	d = &Database{p: p}
	d.conn.database = d
	d.Name, d.release, err = p.Reserve(undoDropDatabase, p.url)
	return d, err
}

// createDatabase makes a database with the options of CREATE DATABASE.
func (p *Server) createDatabase(ctx context.Context, options string) (*Database, error) {
	d, err := p.newDatabase()
	if err != nil {
		return nil, err
	}
	if err := p.make.exec(ctx, "CREATE DATABASE "+d.id()+" "+options); err != nil {
		p.dropper.add(d) // it may be there all the same
		return nil, fmt.Errorf("make the database %s: %w", d.Name, err)
	}
	return d, nil
}

// id is the database's name in a statement.
func (d *Database) id() string { return pgx.Identifier{d.Name}.Sanitize() }

// URL is how to connect through the given host:port, or through the server's own
// when that is empty: without TLS, with user and password.
func (d *Database) URL(addr string) string {
	return d.p.URL(d.Name, addr)
}

// URL is how to connect to a database of the server, as [Database.URL] says.
func (p *Server) URL(database, addr string) string {
	return urlOf(p.config.User, p.config.Password, cmp.Or(addr, p.Addr()), database)
}

func urlOf(user, password, addr, database string) string {
	u := url.URL{Scheme: "postgres", User: url.UserPassword(user, password), Host: addr, Path: "/" + database, RawQuery: "sslmode=disable"}
	return u.String()
}

// Connect makes a direct connection; the caller closes it.
func (d *Database) Connect(ctx context.Context) (*pgx.Conn, error) {
	return connect(ctx, d.p.configFor(d.Name))
}

func connect(ctx context.Context, config *pgx.ConnConfig) (*pgx.Conn, error) {
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("connect to the database %s: %w", config.Database, err)
	}
	return conn, nil
}

// Conn is the direct connection for reading the ledgers. It is made when first
// used, and closed by Drop.
func (d *Database) Conn() *Conn { return &d.conn }

// listOf reads the rows of a query about a database, whose name is $1, into the fields of T in their
// order. What names the rows in an error.
func listOf[T any](ctx context.Context, d *Database, what, sql string, args ...any) (list []T, err error) {
	err = d.p.watch.do(ctx, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, sql, append([]any{d.Name}, args...)...)
		if err == nil {
			list, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the %s of the database %s: %w", what, d.Name, err)
	}
	return list, nil
}

// Backend is a session of the database that is not the harness's own.
type Backend struct {
	PID uint32
	// XactStart is when its transaction began; nil when it has none.
	XactStart *time.Time
	// State is that of pg_stat_activity, as "idle in transaction".
	State string
	// ClientPort is the port of its client; 0 for a Unix socket.
	ClientPort int
	// ApplicationName is what the client calls itself.
	ApplicationName string
	// Type is "client backend" or "walsender".
	Type string
}

// Backends lists the sessions of clients in the database, walsenders included,
// the harness's own left out.
func (d *Database) Backends(ctx context.Context) ([]Backend, error) {
	return listOf[Backend](ctx, d, "backends", `SELECT pid, xact_start, coalesce(state, ''), greatest(coalesce(client_port, 0), 0),
			coalesce(application_name, ''), backend_type
		FROM pg_stat_activity
		WHERE datname = $1 AND application_name IS DISTINCT FROM $2 AND backend_type IN ('client backend', 'walsender')
		ORDER BY pid`, server.Application)
}

// Waits reports whether one of some sessions waits for a lock that ends with a transaction
// of others, or that somebody in between waits for. They are named by their process ids.
// A prepared transaction has none, and counts as one of the others.
func (d *Database) Waits(ctx context.Context, some, others []uint64) (waits bool, err error) {
	err = d.p.watch.scan(ctx, `WITH RECURSIVE blocking (pid) AS (
			SELECT unnest(pg_blocking_pids(pid::int)) FROM unnest($1::bigint[]) AS waiting (pid)
			UNION SELECT unnest(pg_blocking_pids(pid)) FROM blocking
		) SELECT EXISTS (SELECT FROM blocking WHERE pid = 0 OR pid = ANY ($2::bigint[]))`, []any{some, others}, &waits)
	if err != nil {
		return false, fmt.Errorf("look who waits for whom in the database %s: %w", d.Name, err)
	}
	return waits, nil
}

// PreparedTransaction is one that waits for its second phase.
type PreparedTransaction struct {
	GID      string
	Prepared time.Time
}

// PreparedTransactions lists those of the database. Drop rolls them back.
func (d *Database) PreparedTransactions(ctx context.Context) ([]PreparedTransaction, error) {
	return listOf[PreparedTransaction](ctx, d, "prepared transactions", "SELECT gid, prepared FROM pg_prepared_xacts WHERE database = $1 ORDER BY prepared, gid")
}

// Drop ends the database's sessions, drops its replication slots and rolls back
// its prepared transactions, and then has the database itself dropped in the
// background; Stack.Close waits for that. Calling it again does nothing.
func (d *Database) Drop(ctx context.Context) error {
	if d.dropped.Swap(true) {
		return nil
	}
	d.conn.close()
	err := d.p.watch.do(ctx, func(conn *pgx.Conn) error { return clearDatabase(ctx, conn, d.p.config, d.Name) })
	d.p.dropper.add(d)
	return err
}

// quote is text as an SQL literal. Where no parameter can stand there is no
// other way.
func quote(text string) string {
	escaped := strings.ReplaceAll(text, "'", "''")
	if strings.Contains(text, `\`) {
		return " E'" + strings.ReplaceAll(escaped, `\`, `\\`) + "'"
	}
	return "'" + escaped + "'"
}
