package postgres

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// closeTimeout limits how long closing a connection may take.
const closeTimeout = time.Second

// adminConn is one connection to the administrative database. It connects on first use, and reconnects after the
// server was down.
type adminConn struct {
	config *pgx.ConnConfig

	mu   sync.Mutex
	conn *pgx.Conn
}

// withConn calls use with exclusive access to the connection.
func (a *adminConn) withConn(ctx context.Context, use func(*pgx.Conn) error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	// The client notices a restart of the server only when it sends something.
	if a.conn != nil && (a.conn.IsClosed() || a.conn.Ping(ctx) != nil) {
		closeConn(a.conn)
		a.conn = nil
	}
	if a.conn == nil {
		conn, err := pgx.ConnectConfig(ctx, a.config)
		if err != nil {
			return err
		}
		a.conn = conn
	}
	return use(a.conn)
}

func (a *adminConn) exec(ctx context.Context, sql string) error {
	return a.withConn(ctx, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, sql)
		return err
	})
}

// scanRow runs a query and reads its single row.
func (a *adminConn) scanRow(ctx context.Context, sql string, args []any, into ...any) error {
	return a.withConn(ctx, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, sql, args...).Scan(into...) })
}

func (a *adminConn) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.conn != nil {
		closeConn(a.conn)
		a.conn = nil
	}
}

// closeConn closes a connection and ignores errors, because the connection is no longer needed.
func closeConn(conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = conn.Close(ctx)
}
