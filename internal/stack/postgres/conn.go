package postgres

import (
	"context"
	"fmt"
	"sync"

	"github.com/jackc/pgx/v5"
)

// Conn is a direct connection to a trial's database that reads, and mends itself: when the
// server was away it is made anew at the next use. It may be used by several
// goroutines; a second query while the rows of a first are read gets a second
// connection.
type Conn struct {
	database *Database

	mu     sync.Mutex
	idle   []*pgx.Conn
	closed bool
}

// take returns a connection that was used before, or else a new one.
func (c *Conn) take(ctx context.Context) (conn *pgx.Conn, used bool, err error) {
	c.mu.Lock()
	if c.closed {
		err = fmt.Errorf("the database %s was dropped", c.database.Name)
	} else if last := len(c.idle) - 1; last >= 0 {
		conn, c.idle, used = c.idle[last], c.idle[:last], true
	}
	c.mu.Unlock()
	if err == nil && !used {
		conn, err = c.connect(ctx)
	}
	return conn, used, err
}

func (c *Conn) connect(ctx context.Context) (*pgx.Conn, error) {
	config := c.database.p.configFor(c.database.Name)
	// A prepared statement breaks when a target changes its tables on the way.
	config.DefaultQueryExecMode = pgx.QueryExecModeExec
	// A query of a manifest that writes would change what it is to show.
	config.RuntimeParams["default_transaction_read_only"] = "on"
	return connect(ctx, config)
}

func (c *Conn) give(conn *pgx.Conn) {
	// A transaction left open would be our own snapshot, and hold back others.
	if conn.IsClosed() || conn.PgConn().TxStatus() != 'I' {
		bye(conn)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		bye(conn)
		return
	}
	c.idle = append(c.idle, conn)
}

func (c *Conn) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for _, conn := range c.idle {
		bye(conn)
	}
	c.idle = nil
}

// Query is that of [pgx.Conn]: the caller closes the rows or reads them to
// their end.
func (c *Conn) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	conn, used, err := c.take(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := conn.Query(ctx, sql, args...)
	if used && conn.IsClosed() && ctx.Err() == nil { // the server has ended it since its last use
		rows.Close()
		return c.Query(ctx, sql, args...)
	}
	if err != nil {
		rows.Close()
		c.give(conn)
		return nil, err
	}
	return &heldRows{Rows: rows, give: sync.OnceFunc(func() { c.give(conn) })}, nil
}

// QueryRow is that of [pgx.Conn].
func (c *Conn) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	rows, err := c.Query(ctx, sql, args...)
	return heldRow{rows, err}
}

// heldRows give their connection back when they are through.
type heldRows struct {
	pgx.Rows
	give func()
}

func (r *heldRows) Next() bool {
	if r.Rows.Next() {
		return true
	}
	r.give()
	return false
}

func (r *heldRows) Close() {
	r.Rows.Close()
	r.give()
}

type heldRow struct {
	rows pgx.Rows
	err  error
}

func (r heldRow) Scan(into ...any) error {
	if r.err != nil {
		return r.err
	}
	_, err := pgx.CollectOneRow(r.rows, func(row pgx.CollectableRow) (any, error) { return nil, row.Scan(into...) })
	return err
}
