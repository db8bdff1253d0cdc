package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// creationLockTimeout is the lock_timeout for waiting on the sessions of a dead run. Behind a connection pooler
// those sessions may never end.
const creationLockTimeout = "10s"

// creatorConfig returns the configuration for sessions that create databases. Each such session holds the run's
// advisory lock until it ends. The server finishes a statement even if its client was killed, so without the lock
// a database could appear after the guard has cleaned up.
func (p *Server) creatorConfig() *pgx.ConnConfig {
	config, lock := p.config.Copy(), creationLockKey(p.NewName())
	config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		return conn.Exec(ctx, "SELECT pg_advisory_lock_shared("+lock+")").Close()
	}
	return config
}

// awaitCreators waits until no session creates databases for the run that the database belongs to.
func awaitCreators(ctx context.Context, conn *pgx.Conn, database string) error {
	lock := creationLockKey(database)
	_, err := conn.Exec(ctx, "SET lock_timeout = '"+creationLockTimeout+"'; SELECT pg_advisory_lock("+lock+"); SELECT pg_advisory_unlock("+lock+"); RESET lock_timeout")
	var pgErr *pgconn.PgError
	if errors.As(err, &pgErr) && pgErr.Code == "55P03" { // lock_not_available
		return nil
	}
	if err != nil {
		return fmt.Errorf("wait for the sessions that made the database %s: %w", database, err)
	}
	return nil
}

// creationLockKey returns an SQL expression for the key of a run's lock. A database's name consists of the run's
// name and a number.
func creationLockKey(database string) string {
	run := database[:max(0, strings.LastIndexByte(database, '_'))]
	return "hashtext(" + quoteLiteral(run) + ")"
}
