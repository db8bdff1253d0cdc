package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Database is the database of one trial.
type Database struct {
	name, owner   string
	owned         []*Database // see [Server.AddTemplate]
	server        *Server
	cancelCleanup func()
	conn          Conn
	commits       commitReader
	isDropped     atomic.Bool
	promoted      atomic.Pointer[Server] // see [Database.Primary]
	// ownTransactions has the ids (uint32) of the transactions in which the harness changed the target's rows.
	ownTransactions sync.Map
	// slotSuffix takes the place of the name in that of the commit slot, unless it is empty.
	slotSuffix string
}

// reserveDatabaseName chooses the name for a database that is about to be created. On an external server it also tells
// the guard process to drop the database if the harness is killed. The result has a name even if there is an
// error.
func (p *Server) reserveDatabaseName() (d *Database, err error) {
	d = &Database{server: p}
	d.conn.database = d
	d.name, d.cancelCleanup, err = p.ReserveResourceName(undoDropDatabase, p.url)
	return d, err
}

// createDatabase runs CREATE DATABASE with the given options.
func (p *Server) createDatabase(ctx context.Context, options string) (*Database, error) {
	d, err := p.reserveDatabaseName()
	if err != nil {
		return nil, err
	}
	if err := p.createConn.exec(ctx, "CREATE DATABASE "+d.quotedName()+" "+options); err != nil {
		p.dropper.scheduleDrop(d) // the server may have created it despite the error
		return nil, fmt.Errorf("make the database %s: %w", d.name, err)
	}
	return d, nil
}

// Name returns the database's name on the server.
func (d *Database) Name() string { return d.name }

// Owner returns the program that has this database to itself, or "".
func (d *Database) Owner() string { return d.owner }

// quotedName returns the database's name for use in a statement.
func (d *Database) quotedName() string { return quoteName(d.name) }

// URL returns the URL for connecting through the given host:port, with credentials and without TLS. An empty addr
// means the server's own address.
func (d *Database) URL(addr string) string {
	return d.server.URL(d.name, addr)
}

// URL is like [Database.URL] for any database of the server.
func (p *Server) URL(database, addr string) string {
	return databaseURL(p.config.User, p.config.Password, cmp.Or(addr, p.Addr()), database)
}

func databaseURL(user, password, addr, database string) string {
	u := url.URL{Scheme: "postgres", User: url.UserPassword(user, password), Host: addr, Path: "/" + database, RawQuery: "sslmode=disable"}
	return u.String()
}

// Connect opens a direct connection. The caller closes it.
func (d *Database) Connect(ctx context.Context) (*pgx.Conn, error) {
	return connect(ctx, d.Primary().connConfigForDatabase(d.name))
}

func connect(ctx context.Context, config *pgx.ConnConfig) (*pgx.Conn, error) {
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("connect to the database %s: %w", config.Database, err)
	}
	return conn, nil
}

// Conn returns the direct connection on which the harness reads the trial's results. The connection opens on first
// use, and Drop closes it.
func (d *Database) Conn() *Conn { return &d.conn }

// queryList runs a query on the server, and scans the columns of each row into the fields of T,
// in order. rowsDescription is the word for the rows in an error message.
func queryList[T any](ctx context.Context, d *Database, rowsDescription, sql string, args ...any) (list []T, err error) {
	err = d.Primary().monitorConn.withConn(ctx, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, sql, args...)
		if err == nil {
			list, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the %s of the database %s: %w", rowsDescription, d.name, err)
	}
	return list, nil
}

// Backends lists the client sessions and walsenders in the database and the owned ones, except the harness's own.
func (d *Database) Backends(ctx context.Context) ([]database.Backend, error) {
	return queryList[database.Backend](ctx, d, "backends", `SELECT pid, coalesce(xact_start::text, ''), coalesce(state = 'active', false),
			coalesce(application_name, '')
		FROM pg_stat_activity
		WHERE datname = ANY ($1) AND application_name IS DISTINCT FROM $2 AND backend_type IN ('client backend', 'walsender')
		ORDER BY pid`, d.allNames(), server.ClientName)
}

// IsBlockedBy reports whether a session in waiters is blocked by a lock of a session in holders, directly or
// through other sessions. Both lists contain process ids. A prepared transaction has no process id, and always
// counts as one of the holders.
func (d *Database) IsBlockedBy(ctx context.Context, waiters, holders []uint64) (waits bool, err error) {
	err = d.Primary().monitorConn.scanRow(ctx, `WITH RECURSIVE blocking (pid) AS (
			SELECT unnest(pg_blocking_pids(pid::int)) FROM unnest($1::bigint[]) AS waiting (pid)
			UNION SELECT unnest(pg_blocking_pids(pid)) FROM blocking
		) SELECT EXISTS (SELECT FROM blocking WHERE pid = 0 OR pid = ANY ($2::bigint[]))`, []any{waiters, holders}, &waits)
	if err != nil {
		return false, fmt.Errorf("find the blocked sessions of the database %s: %w", d.name, err)
	}
	return waits, nil
}

// CountPreparedTransactions counts those of the database and the owned ones. Drop rolls them back.
func (d *Database) CountPreparedTransactions(ctx context.Context) (int, error) {
	list, err := queryList[struct{ GID string }](ctx, d, "prepared transactions", "SELECT gid FROM pg_prepared_xacts WHERE database = ANY ($1)", d.allNames())
	return len(list), err
}

// Drop ends the database's sessions, drops its replication slots and rolls back its prepared transactions. The
// database itself is then dropped in the background, and [Server.Close] waits for that. The owned databases go with
// it. A second call does nothing.
func (d *Database) Drop(ctx context.Context) error {
	if d.isDropped.Swap(true) {
		return nil
	}
	d.conn.close()
	err := d.server.monitorConn.withConn(ctx, func(conn *pgx.Conn) error { return clearSessionsAndSlots(ctx, conn, d.server.config, d.name) })
	d.server.dropper.scheduleDrop(d)
	for _, owned := range d.owned {
		err = errors.Join(err, owned.Drop(ctx))
	}
	return err
}

// quoteLiteral returns text as an SQL literal, for statements that accept no parameters.
func quoteLiteral(text string) string {
	escaped := strings.ReplaceAll(text, "'", "''")
	if strings.Contains(text, `\`) {
		return " E'" + strings.ReplaceAll(escaped, `\`, `\\`) + "'"
	}
	return "'" + escaped + "'"
}

// Now returns the time that the target's processes see, which is ahead of the real time once the clock has skipped.
func (d *Database) Now() time.Time { return d.server.clock.Now() }
