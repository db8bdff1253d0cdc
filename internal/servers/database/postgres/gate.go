package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// commitGate is a [database.CommitGate].
//
// A trigger on the target's table inserts a row into a table that belongs to the harness. The harness's table has
// a second trigger, which does the waiting. The second trigger is deferred, so it runs after all the target's
// triggers, even if the target used SET CONSTRAINTS. Both also fire in a transaction of the tests, which is written with other triggers off.
//
// The waiting trigger and the harness communicate through advisory locks that have two keys. The first key is
// always gateLockKey. The harness holds the lock with the second key 0 while transactions must wait. Each waiting
// transaction holds the lock with the second key 1. To let one backend commit, the harness takes the lock whose
// second key is that backend's process id. The trigger polls instead of waiting for a lock, so that the target's
// lock_timeout cannot cancel the trigger.
type commitGate struct{ conn *pgx.Conn }

const (
	gateLockKey  = "1868722292"
	gateLocksSQL = `pg_locks WHERE locktype = 'advisory' AND objsubid = 2 AND classid = ` + gateLockKey + `
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`
	createGateFunctionsSQL = `SET lock_timeout = '10s';
		CREATE SCHEMA IF NOT EXISTS outboxtest_gate;
		CREATE OR REPLACE FUNCTION outboxtest_gate.wait() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			PERFORM pg_advisory_xact_lock_shared(` + gateLockKey + `, 1);
			WHILE (SELECT bool_or(objid = 0) AND NOT bool_or(objid = pg_backend_pid()) FROM ` + gateLocksSQL + `) LOOP
				PERFORM pg_sleep(0.005);
			END LOOP;
			RETURN NULL;
		END $$;
		CREATE OR REPLACE FUNCTION outboxtest_gate.queue() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
			SET CONSTRAINTS outboxtest_gate.outboxtest_gate DEFERRED;
			INSERT INTO outboxtest_gate.queued DEFAULT VALUES;
			RETURN NULL;
		END $$;
		DO $$ BEGIN
			CREATE UNLOGGED TABLE outboxtest_gate.queued ();
			CREATE CONSTRAINT TRIGGER outboxtest_gate AFTER INSERT ON outboxtest_gate.queued
				INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outboxtest_gate.wait();
			ALTER TABLE outboxtest_gate.queued ENABLE ALWAYS TRIGGER outboxtest_gate;
		EXCEPTION WHEN duplicate_table THEN END $$;`
	createGateTriggersSQL = tableAndChildTablesSQL + `SELECT coalesce(string_agg(format('CREATE CONSTRAINT TRIGGER outboxtest_gate AFTER %s ON %s
			INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outboxtest_gate.queue();
			ALTER TABLE ONLY %2$s ENABLE ALWAYS TRIGGER outboxtest_gate', $2::text, oid::regclass), ';'), '')
		FROM family JOIN pg_class USING (oid)
		WHERE relkind = 'r' AND oid NOT IN (SELECT tgrelid FROM pg_trigger WHERE tgname = 'outboxtest_gate')`
)

// PauseCommits pauses every transaction that makes the typical write, just before its commit.
func (d *Database) PauseCommits(ctx context.Context, w database.Writes) (database.CommitGate, error) {
	kind, table := w.Typical.Kind, w.Typical.Table
	conn, err := d.Connect(ctx)
	if err != nil {
		return nil, err
	}
	var triggers string
	if err = conn.QueryRow(ctx, createGateTriggersSQL, table, kind).Scan(&triggers); err == nil && triggers != "" {
		_, err = conn.Exec(ctx, createGateFunctionsSQL+triggers)
	}
	if err == nil {
		_, err = conn.Exec(ctx, "SELECT pg_advisory_lock("+gateLockKey+", 0)")
	}
	if err != nil {
		closeConn(conn)
		return nil, fmt.Errorf("hold back commits on the table %s: %w", table, err)
	}
	return &commitGate{conn}, nil
}

// HasDeferredTriggers reports whether the target has a trigger that may write during a commit.
func (d *Database) HasDeferredTriggers(ctx context.Context) (defers bool, err error) {
	if err := d.Conn().QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_trigger
		WHERE tgdeferrable AND NOT tgisinternal AND tgname NOT IN ('outboxtest_gate', 'outboxtest_failover'))`).Scan(&defers); err != nil {
		return false, fmt.Errorf("look for deferred triggers: %w", err)
	}
	return defers, nil
}

// WaitingBackends returns the process ids of the backends that the gate has paused before their commit.
func (g *commitGate) WaitingBackends(ctx context.Context) (pids []uint64, err error) {
	if err := g.conn.QueryRow(ctx, "SELECT array_agg(pid) FROM "+gateLocksSQL+" AND objid = 1 AND pid IS NOT NULL").Scan(&pids); err != nil {
		return nil, fmt.Errorf("list the commits that are held back: %w", err)
	}
	return pids, nil
}

// AllowBackendToCommit lets one backend commit its current transaction and all its later ones.
func (g *commitGate) AllowBackendToCommit(ctx context.Context, pid uint64) error {
	if _, err := g.conn.Exec(ctx, "SELECT pg_advisory_lock("+gateLockKey+", $1)", pid); err != nil {
		return fmt.Errorf("let a commit pass: %w", err)
	}
	return nil
}

// AllowAllCommits lets all transactions commit. The gate cannot be used afterwards.
func (g *commitGate) AllowAllCommits() { closeConn(g.conn) }
