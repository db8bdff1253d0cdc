package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// makerPatience bounds the wait for the sessions of a dead run, in the words of
// lock_timeout. Where connections are pooled, theirs may never end.
const makerPatience = "10s"

// maker has each session that makes databases for a run hold a lock until it ends. A
// server finishes what it was asked for by somebody who was killed since, so that a
// database can appear after its run was cleaned up.
func (p *Server) maker() *pgx.ConnConfig {
	config, lock := p.config.Copy(), makersLock(p.NewName())
	config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		return conn.Exec(ctx, "SELECT pg_advisory_lock_shared("+lock+")").Close()
	}
	return config
}

// awaitMakers waits until nobody makes databases any more for the run that the database
// is of.
func awaitMakers(ctx context.Context, conn *pgx.Conn, database string) error {
	lock := makersLock(database)
	_, err := conn.Exec(ctx, "SET lock_timeout = '"+makerPatience+"'; SELECT pg_advisory_lock("+lock+"); SELECT pg_advisory_unlock("+lock+"); RESET lock_timeout")
	var told *pgconn.PgError
	if errors.As(err, &told) && told.Code == "55P03" { // lock_not_available
		return nil
	}
	if err != nil {
		return fmt.Errorf("wait for the sessions that made the database %s: %w", database, err)
	}
	return nil
}

// makersLock is an expression for the key of a run's lock: a database has the run in its
// name, and a number.
func makersLock(database string) string {
	run := database[:max(0, strings.LastIndexByte(database, '_'))]
	return "hashtext(" + quote(run) + ")"
}
