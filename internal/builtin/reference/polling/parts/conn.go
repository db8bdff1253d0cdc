package parts

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/targets"
)

// BatchTimeout is the timeout for each batch of work on the database. The timeout also detects a connection that
// died without reporting an error.
const BatchTimeout = 2 * time.Second

// Database is a connection or a transaction.
type Database interface {
	Exec(ctx context.Context, sql string, arguments ...any) (pgconn.CommandTag, error)
	Query(ctx context.Context, sql string, arguments ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, arguments ...any) pgx.Row
}

// Conn is a connection to the database: a [pgx.Conn], or a connection to MySQL that has the same methods. So each role
// is written once, with PostgreSQL's statements. [inMySQLDialect] rewrites those that differ only in their spelling.
type Conn interface {
	Database
	Begin(ctx context.Context) (pgx.Tx, error)
	IsClosed() bool
	Close(ctx context.Context) error
}

// OnMySQL reports whether the trial's database is MySQL or MariaDB.
func OnMySQL() bool { return strings.HasPrefix(os.Getenv(targets.EnvDatabaseURL), "mysql://") }

// connect opens a connection, which the caller must close. Set locksRows if the connection's
// transactions lock rows that other processes wait for.
func connect(ctx context.Context, locksRows bool) (Conn, error) {
	if OnMySQL() {
		return connectToMySQL(ctx, locksRows)
	}
	return connectToPostgres(ctx, locksRows)
}

// isReusable reports whether a connection is open and outside a transaction, and whether its last error allows
// more writes. After a failover, an open connection may lead to the former primary, which is read-only.
func isReusable(conn Conn, lastErr error) bool {
	switch conn := conn.(type) {
	case *pgx.Conn:
		return isReusableOnPostgres(conn, lastErr)
	case *mysqlConn:
		return conn.isReusable(lastErr)
	}
	return false
}

// allowIdling prepares a connection for a long wait outside a transaction.
func allowIdling(ctx context.Context, conn Conn) error {
	if conn, ok := conn.(*mysqlConn); ok {
		return conn.setIdleTimeout(ctx, false)
	}
	return nil
}

// closeConn closes a connection without waiting long for a server that may be gone.
func closeConn(conn Conn) {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	_ = conn.Close(ctx)
}
