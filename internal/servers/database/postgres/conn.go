package postgres

import (
	"context"
	"fmt"
	"sync"

	"github.com/jackc/pgx/v5"
)

// Conn is a direct, read-only connection to a trial's database. It reconnects on the next use after the server was
// down. It is safe for concurrent use: a query that starts while the rows of another are still open gets a second
// connection.
type Conn struct {
	database *Database

	mu        sync.Mutex
	idleConns []*pgx.Conn
	isClosed  bool
}

// acquire returns an idle connection, or else a new one.
func (c *Conn) acquire(ctx context.Context) (conn *pgx.Conn, used bool, err error) {
	c.mu.Lock()
	if c.isClosed {
		err = fmt.Errorf("the database %s was dropped", c.database.name)
	} else if last := len(c.idleConns) - 1; last >= 0 {
		conn, c.idleConns, used = c.idleConns[last], c.idleConns[:last], true
	}
	c.mu.Unlock()
	if promoted := c.database.promoted.Load(); used && promoted != nil && conn.Config().Port != promoted.config.Port {
		closeConn(conn) // it leads to an old primary
		used = false
	}
	if err == nil && !used {
		conn, err = c.connect(ctx)
	}
	return conn, used, err
}

func (c *Conn) connect(ctx context.Context) (*pgx.Conn, error) {
	config := c.database.Primary().connConfigForDatabase(c.database.name)
	// Prepared statements would break when a target alters its tables during the trial.
	config.DefaultQueryExecMode = pgx.QueryExecModeExec
	// A manifest's query must not change the data that it reports on.
	config.RuntimeParams["default_transaction_read_only"] = "on"
	return connect(ctx, config)
}

func (c *Conn) release(conn *pgx.Conn) {
	// An open transaction would keep a snapshot and could block the target.
	if conn.IsClosed() || conn.PgConn().TxStatus() != 'I' {
		closeConn(conn)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isClosed {
		closeConn(conn)
		return
	}
	c.idleConns = append(c.idleConns, conn)
}

func (c *Conn) close() {
	c.mu.Lock()
	c.isClosed = true
	c.mu.Unlock()
	c.closeIdle()
}

func (c *Conn) closeIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.idleConns {
		closeConn(conn)
	}
	c.idleConns = nil
}

// Query works like [pgx.Conn.Query]. The caller closes the rows or reads them to the end.
func (c *Conn) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	conn, used, err := c.acquire(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := conn.Query(ctx, sql, args...)
	if used && conn.IsClosed() && ctx.Err() == nil { // the server closed the connection while it was idle
		rows.Close()
		return c.Query(ctx, sql, args...)
	}
	if err != nil {
		rows.Close()
		c.release(conn)
		return nil, err
	}
	return &pooledRows{Rows: rows, releaseConn: sync.OnceFunc(func() { c.release(conn) })}, nil
}

// QueryRow works like [pgx.Conn.QueryRow].
func (c *Conn) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	rows, err := c.Query(ctx, sql, args...)
	return pooledRow{rows, err}
}

// pooledRows releases its connection when the rows are closed or fully read.
type pooledRows struct {
	pgx.Rows
	releaseConn func()
}

func (r *pooledRows) Next() bool {
	if r.Rows.Next() {
		return true
	}
	r.releaseConn()
	return false
}

func (r *pooledRows) Close() {
	r.Rows.Close()
	r.releaseConn()
}

type pooledRow struct {
	rows pgx.Rows
	err  error
}

func (r pooledRow) Scan(into ...any) error {
	if r.err != nil {
		return r.err
	}
	_, err := pgx.CollectOneRow(r.rows, func(row pgx.CollectableRow) (any, error) { return nil, row.Scan(into...) })
	return err
}
