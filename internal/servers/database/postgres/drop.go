package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// dropTimeout limits how long dropping one database may take.
const dropTimeout = time.Minute

// These are the names of this package's cleanup tasks. The guard process runs the tasks if the harness is killed.
const (
	undoDropDatabase       = "drop-database"  // takes a server.Resource
	undoRemoveSharedMemory = "remove-segment" // takes the data folder of a cluster
)

// CleanupFuncs returns this package's cleanup functions by task name, for [proc.GuardMain].
func CleanupFuncs() map[string]proc.CleanupFunc {
	return map[string]proc.CleanupFunc{
		undoRemoveSharedMemory: func(_ context.Context, data string) error { return removeSharedMemory(data) },
		undoDropDatabase: server.CleanupFuncFor(func(ctx context.Context, database server.Resource) error {
			config, err := pgx.ParseConfig(database.URL)
			if err != nil {
				return fmt.Errorf("read the URL of the server of database %s", database.Name)
			}
			return dropDatabase(ctx, config, database.Name)
		}),
	}
}

// databaseDropper drops databases in the background, one after another.
type databaseDropper struct {
	pendingDrops sync.WaitGroup
	// isCancelled is set when all of the server's data is about to be deleted. No further drop starts after that.
	isCancelled atomic.Bool

	mu   sync.Mutex
	errs []error
}

// scheduleDrop schedules a drop and returns at once.
func (d *databaseDropper) scheduleDrop(db *Database) {
	d.pendingDrops.Go(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.isCancelled.Load() {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), dropTimeout)
		defer cancel()
		if err := db.dropNow(ctx, db.server.dropConn); err != nil {
			d.errs = append(d.errs, err)
		}
	})
}

// close waits until all databases are dropped. If dropAll is false, it waits only for the drop in progress.
func (d *databaseDropper) close(dropAll bool) error {
	d.isCancelled.Store(!dropAll)
	d.pendingDrops.Wait()
	if !dropAll {
		return nil
	}
	return errors.Join(d.errs...)
}

// dropNow drops the database, and then tells the guard process that this database needs no cleanup.
func (d *Database) dropNow(ctx context.Context, admin *adminConn) error {
	err := admin.withConn(ctx, func(conn *pgx.Conn) error { return forceDropDatabase(ctx, conn, d.server.config, d.name) })
	if err == nil {
		d.cancelCleanup()
	}
	return err
}

// dropDatabase drops a database on a new connection. The guard process calls it after the harness was killed.
func dropDatabase(ctx context.Context, config *pgx.ConnConfig, name string) error {
	conn, err := pgx.ConnectConfig(ctx, setHarnessApplicationName(config))
	if err != nil {
		return fmt.Errorf("connect to drop the database %s: %w", name, err)
	}
	defer closeConn(conn)
	if err := awaitDatabaseCreationSessions(ctx, conn, name); err != nil {
		return err
	}
	return forceDropDatabase(ctx, conn, config, name)
}

// forceDropDatabase removes everything that blocks dropping a database, and then drops it.
func forceDropDatabase(ctx context.Context, conn *pgx.Conn, config *pgx.ConnConfig, name string) error {
	if err := clearSessionsAndSlots(ctx, conn, config, name); err != nil {
		return err
	}
	if _, err := conn.Exec(ctx, "DROP DATABASE IF EXISTS "+quoteName(name)+" WITH (FORCE)"); err != nil {
		return fmt.Errorf("drop the database %s: %w", name, err)
	}
	return nil
}

// clearSessionsAndSlots ends the sessions of a database and removes its replication slots and prepared transactions. Slot
// names are global to the server, and the next trial may use the same names.
func clearSessionsAndSlots(ctx context.Context, conn *pgx.Conn, config *pgx.ConnConfig, name string) error {
	var ended, slots, prepared int
	err := conn.QueryRow(ctx, `SELECT
		(SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = $1 AND pid <> pg_backend_pid()),
		(SELECT count(*) FROM pg_replication_slots WHERE database = $1),
		(SELECT count(*) FROM pg_prepared_xacts WHERE database = $1)`, name).Scan(&ended, &slots, &prepared)
	if err != nil {
		return fmt.Errorf("end the sessions of the database %s: %w", name, err)
	}
	if slots > 0 {
		if err := dropSlots(ctx, conn, name); err != nil {
			return fmt.Errorf("drop the replication slots of the database %s: %w", name, err)
		}
	}
	if prepared > 0 {
		if err := rollBackPrepared(ctx, config, name); err != nil {
			return fmt.Errorf("roll back the prepared transactions of the database %s: %w", name, err)
		}
	}
	return nil
}

// dropSlots drops the database's replication slots. An active slot cannot be dropped, so dropSlots terminates the
// walsenders and waits until they are gone.
func dropSlots(ctx context.Context, conn *pgx.Conn, name string) error {
	for {
		var left, active int
		if err := conn.QueryRow(ctx, `SELECT count(*) FROM (SELECT pg_drop_replication_slot(slot_name)
			FROM pg_replication_slots WHERE database = $1 AND NOT active) AS dropped`, name).Scan(&left); err != nil {
			return err
		}
		if err := conn.QueryRow(ctx, `SELECT count(*), count(pg_terminate_backend(active_pid))
			FROM pg_replication_slots WHERE database = $1`, name).Scan(&left, &active); err != nil {
			return err
		}
		if left == 0 {
			return nil
		}
		if err := wait.Sleep(ctx, 2*time.Millisecond); err != nil {
			return err
		}
	}
}

// rollBackPrepared rolls back the prepared transactions of a database. It opens a new connection, because ROLLBACK
// PREPARED works only inside that database.
func rollBackPrepared(ctx context.Context, config *pgx.ConnConfig, name string) error {
	config = config.Copy()
	config.Database = name
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	var gids []string
	if err := conn.QueryRow(ctx, "SELECT array_agg(gid) FROM pg_prepared_xacts WHERE database = $1", name).Scan(&gids); err != nil {
		return err
	}
	for _, gid := range gids {
		if _, err := conn.Exec(ctx, "ROLLBACK PREPARED "+quoteLiteral(gid)); err != nil {
			return err
		}
	}
	return nil
}

// creationLockTimeout is how long the cleanup waits for the database sessions of a killed run to end. Behind a
// connection pooler those sessions may never end.
const creationLockTimeout = "10s"

// configForCreatingDatabases returns the configuration for sessions that create databases. Each such session holds the
// run's advisory lock until the session ends, and the cleanup waits for that lock. The server finishes a statement
// even if its client was killed. Without the lock, CREATE DATABASE could finish after the cleanup and leave a
// database behind.
func (p *Server) configForCreatingDatabases() *pgx.ConnConfig {
	config, lock := p.config.Copy(), creationLockKey(p.NewName())
	config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		return conn.Exec(ctx, "SELECT pg_advisory_lock_shared("+lock+")").Close()
	}
	return config
}

// awaitDatabaseCreationSessions waits until all sessions that create databases for a run have ended. The name of the
// database identifies the run.
func awaitDatabaseCreationSessions(ctx context.Context, conn *pgx.Conn, database string) error {
	lock := creationLockKey(database)
	_, err := conn.Exec(ctx, "SET lock_timeout = '"+creationLockTimeout+"'; SELECT pg_advisory_lock("+lock+"); SELECT pg_advisory_unlock("+lock+"); RESET lock_timeout")
	if hasErrorCode(err, codeLockNotAvailable) {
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
