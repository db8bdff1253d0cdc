package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/host/wait"
)

// The setting default_transaction_read_only does not reach a transaction that is already open, or one that begins
// with READ WRITE. Triggers stop these. Before each write, one trigger looks for the advisory lock with which the
// harness marks a demoted server. It also queues a deferred trigger that looks again during the commit. A standby has
// the triggers too, but not the lock.
//
// Both locks have failoverLockKey as their first key. The second key is 0 for the harness's mark, and 1 for the lock that a
// transaction holds from its last look until its commit is complete.
const (
	failoverLockKey  = "1868722293"
	failoverLocksSQL = `pg_catalog.pg_locks WHERE locktype = 'advisory' AND objsubid = 2 AND classid = ` + failoverLockKey + ` AND pid IS NOT NULL`

	// targetTablesSQL selects the target's tables as c.
	targetTablesSQL = `pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
		WHERE nspname !~ '^pg_' AND nspname NOT IN ('information_schema', 'outboxtest_gate', 'outboxtest_failover')
			AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')`

	prepareFailoverSQL = `CREATE SCHEMA outboxtest_failover;
		CREATE UNLOGGED TABLE outboxtest_failover.writes ();
		CREATE FUNCTION outboxtest_failover.refuse_if_demoted(command text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
			IF EXISTS (SELECT FROM ` + failoverLocksSQL + ` AND objid = 0) THEN
				RAISE read_only_sql_transaction USING MESSAGE = 'cannot execute ' || command || ' in a read-only transaction';
			END IF;
		END $$;
		CREATE FUNCTION outboxtest_failover.check_commit() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
			PERFORM pg_advisory_xact_lock_shared(` + failoverLockKey + `, 1);
			PERFORM outboxtest_failover.refuse_if_demoted('COMMIT');
			RETURN NULL;
		END $$;
		CREATE CONSTRAINT TRIGGER outboxtest_failover AFTER INSERT ON outboxtest_failover.writes
			INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outboxtest_failover.check_commit();
		CREATE FUNCTION outboxtest_failover.note_write(command text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
			PERFORM outboxtest_failover.refuse_if_demoted(command);
			SET CONSTRAINTS outboxtest_failover.outboxtest_failover DEFERRED;
			INSERT INTO outboxtest_failover.writes DEFAULT VALUES;
		END $$;
		CREATE FUNCTION outboxtest_failover.check_write() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
			PERFORM outboxtest_failover.note_write(TG_OP);
			RETURN NULL;
		END $$;
		CREATE FUNCTION outboxtest_failover.watch_new_tables() RETURNS void LANGUAGE plpgsql AS $$ DECLARE unwatched regclass; BEGIN
			FOR unwatched IN SELECT c.oid FROM ` + targetTablesSQL + ` AND relkind IN ('r', 'p')
				AND c.oid NOT IN (SELECT tgrelid FROM pg_catalog.pg_trigger WHERE tgname = 'outboxtest_failover')
			LOOP
				EXECUTE format('CREATE TRIGGER outboxtest_failover BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s
					FOR EACH STATEMENT EXECUTE FUNCTION outboxtest_failover.check_write()', unwatched);
			END LOOP;
		END $$;
		CREATE FUNCTION outboxtest_failover.check_ddl() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
			PERFORM outboxtest_failover.note_write(TG_TAG);
			IF TG_TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO') THEN
				PERFORM outboxtest_failover.watch_new_tables();
			END IF;
		END $$;
		SELECT outboxtest_failover.watch_new_tables();
		CREATE EVENT TRIGGER outboxtest_failover ON ddl_command_end
			WHEN TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO', 'ALTER TABLE', 'DROP TABLE', 'CREATE PUBLICATION')
			EXECUTE FUNCTION outboxtest_failover.check_ddl()`

	// Clients ask pg_is_in_recovery() to find out whether they are on a standby. A change to any schema makes every
	// session plan its prepared statements again, so that these call the new function too.
	claimRecoverySQL = `ALTER FUNCTION pg_catalog.pg_is_in_recovery() RENAME TO outboxtest_is_in_recovery;
		CREATE FUNCTION pg_catalog.pg_is_in_recovery() RETURNS boolean LANGUAGE sql AS 'SELECT true';
		GRANT USAGE ON SCHEMA outboxtest_failover TO PUBLIC`
)

const demotionPollInterval = 2 * time.Millisecond

// PrepareFailover adds the triggers that a [DemotedPrimary] needs. They refuse nothing until the failover. No client may
// be at work yet, because adding a trigger locks its table.
func (d *Database) PrepareFailover(ctx context.Context) error {
	d.commits.keepsSlotWhole.Store(true)
	conn, err := d.Connect(ctx)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if _, err := conn.Exec(ctx, prepareFailoverSQL); err != nil {
		return fmt.Errorf("prepare the database for a failover: %w", err)
	}
	return nil
}

// DemotedPrimary is a running server that behaves as a former primary does after a failover, and keeps its connections. It
// refuses every write with the error 25006, and it shows the rows of the new primary. It is not safe for concurrent use.
//
// PostgreSQL can become a real standby only by a restart. In production, clients keep such connections because a
// proxy or a stale DNS entry hides that restart from them.
type DemotedPrimary struct {
	config *pgx.ConnConfig
	// conn holds the lock that marks the server. Its own statements fire no trigger.
	conn *pgx.Conn
	// digestByTable says what each table holds, as far as [DemotedPrimary.CatchUpWith] has seen.
	digestByTable map[string]tableDigest
	lastSnapshot  string
}

// demote makes the server read-only. When it returns, no transaction of the database can commit a write any more. The
// configuration must lead to a prepared database, and turn default_transaction_read_only off. The caller must
// call [DemotedPrimary.restore], also after an error.
func demote(ctx context.Context, config *pgx.ConnConfig) (p *DemotedPrimary, err error) {
	p = &DemotedPrimary{config: config, digestByTable: map[string]tableDigest{}}
	if p.conn, err = pgx.ConnectConfig(ctx, config); err == nil {
		_, err = p.conn.Exec(ctx, "SET session_replication_role = replica; SET lock_timeout = '5s'; SELECT pg_advisory_lock("+failoverLockKey+", 0)")
	}
	if err == nil {
		err = alterSystem(ctx, p.conn, "SET default_transaction_read_only = on")
	}
	if err == nil {
		err = p.awaitLastCommits(ctx)
	}
	if err != nil {
		return p, fmt.Errorf("make the old primary read-only: %w", err)
	}
	return p, nil
}

// awaitLastCommits waits for the transactions that passed the deferred trigger before the server was marked. It ends a
// session that has stopped there to wait for something else, because that session could commit at any later time.
func (p *DemotedPrimary) awaitLastCommits(ctx context.Context) error {
	for {
		var waiting []int32
		var committing int
		err := p.conn.QueryRow(ctx, "SELECT array_agg(pid) FROM pg_stat_activity WHERE wait_event_type IN ('Client', 'Lock', 'Timeout')").Scan(&waiting)
		if err == nil {
			err = p.conn.QueryRow(ctx, "SELECT count(CASE WHEN pid = ANY ($1) THEN pg_terminate_backend(pid) ELSE true END) FROM "+failoverLocksSQL+" AND objid = 1", waiting).Scan(&committing)
		}
		if err != nil || committing == 0 {
			return err
		}
		if err := wait.Sleep(ctx, demotionPollInterval); err != nil {
			return err
		}
	}
}

// EndReplication ends the database's replication connections, which a standby cannot serve.
func (p *DemotedPrimary) EndReplication(ctx context.Context) error {
	if _, err := p.conn.Exec(ctx, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'walsender' AND datname = current_database()"); err != nil {
		return fmt.Errorf("end the replication connections of the old primary: %w", err)
	}
	return nil
}

// claimRecovery makes the server tell its clients that it is a standby. No real standby may follow it any more, because
// that one would get the change too.
func (p *DemotedPrimary) claimRecovery(ctx context.Context) error {
	if _, err := p.conn.Exec(ctx, claimRecoverySQL); err != nil {
		return fmt.Errorf("make the old primary report that it is in recovery: %w", err)
	}
	return nil
}

// restore makes the server writable again, for other databases. The demoted database is only good for dropping.
func (p *DemotedPrimary) restore(ctx context.Context) error {
	if p.conn == nil {
		return nil
	}
	_ = p.conn.Close(ctx) // a cancelled statement may have broken it
	conn, err := pgx.ConnectConfig(ctx, p.config)
	if err == nil {
		err = errors.Join(alterSystem(ctx, conn, "RESET default_transaction_read_only"), conn.Close(ctx))
	}
	if err != nil {
		return fmt.Errorf("make the old primary writable again: %w", err)
	}
	return nil
}

// alterSystem changes a setting, and waits until the server has read it.
func alterSystem(ctx context.Context, conn *pgx.Conn, change string) error {
	if _, err := conn.Exec(ctx, "ALTER SYSTEM "+change); err != nil {
		return err
	}
	var loadedAt time.Time
	err := conn.QueryRow(ctx, "SELECT pg_conf_load_time() FROM pg_reload_conf()").Scan(&loadedAt)
	for isLoaded := false; err == nil && !isLoaded; {
		if err = wait.Sleep(ctx, demotionPollInterval); err == nil {
			err = conn.QueryRow(ctx, "SELECT pg_conf_load_time() <> $1", loadedAt).Scan(&isLoaded)
		}
	}
	return err
}
