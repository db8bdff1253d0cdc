package postgres

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// neighbourLockTimeout ends a wait for a transaction of the test command, which may itself wait for the harness.
const neighbourLockTimeout = 20 * time.Second

// ListNeighbours implements [database.Neighbours].
func (d *Database) ListNeighbours(ctx context.Context) (names []string, err error) {
	if err := d.server.monitorConn.scanRow(ctx, "SELECT array_agg(datname::text) FROM pg_database", nil, &names); err != nil {
		return nil, fmt.Errorf("list the databases: %w", err)
	}
	return names, nil
}

// CopyAs copies the template, because a database with sessions cannot be copied. It needs a dump only if the app has added tables.
func (d *Database) CopyAs(ctx context.Context, name string) error {
	p, t := d.server, d.server.template.Load()
	if err := d.DropNeighbour(ctx, name); err != nil {
		return err
	}
	if err := p.createConn.exec(ctx, "CREATE DATABASE "+quoteName(name)+" TEMPLATE "+t.quotedName()+p.copyStrategy()); err != nil {
		return fmt.Errorf("make the database %s: %w", name, err)
	}
	if err := p.furnish(ctx, name, t.settings, nil); err != nil {
		return err
	}
	return d.addMissingTables(ctx, d.neighbour(name))
}

func (d *Database) addMissingTables(ctx context.Context, to *Database) error {
	wanted, wantedErr := d.Tables(ctx)
	present, presentErr := to.Tables(ctx)
	to.conn.close()
	if err := errors.Join(wantedErr, presentErr); err != nil || len(present) >= len(wanted) {
		return err
	}
	dir, err := os.MkdirTemp("", "outboxtest-dump-")
	if err != nil {
		return err
	}
	dump, err := d.server.Dump(ctx, d.name, filepath.Join(dir, "dump.sql"))
	if err == nil {
		err = to.NewCopier().Load(ctx, dump)
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// neighbour names the slot by a hash, because a slot's name has fewer characters to choose from than a database's.
func (d *Database) neighbour(name string) *Database {
	sum := sha256.Sum256([]byte(name))
	n := &Database{name: name, server: d.server, slotSuffix: fmt.Sprintf("%x", sum[:12])}
	n.conn.database = n
	return n
}

// WatchNeighbour implements [database.Neighbours].
func (d *Database) WatchNeighbour(ctx context.Context, name string) (database.NeighbourLog, error) {
	n := d.neighbour(name)
	defer n.conn.closeIdle()
	if err := n.createCommitSlot(ctx, neighbourLockTimeout); err != nil {
		return nil, fmt.Errorf("watch the database %s: %w", name, err)
	}
	return neighbourLog{n}, nil
}

type neighbourLog struct{ db *Database }

func (l neighbourLog) Commits(ctx context.Context) ([]database.Commit, error) {
	defer l.db.conn.closeIdle()
	if err := l.db.FlushCommits(ctx); err != nil {
		return nil, err
	}
	return l.db.Commits(ctx)
}

func (l neighbourLog) End(ctx context.Context) ([]database.Commit, error) {
	defer l.db.conn.close()
	commits, err := l.Commits(ctx)
	return commits, errors.Join(err, l.db.dropCommitSlot(ctx))
}

// HasObject implements [database.Neighbours]. Each table is a type too.
func (d *Database) HasObject(ctx context.Context, name string) (isThere bool, _ error) {
	err := d.Conn().QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_namespace n LEFT JOIN pg_type ON typnamespace = n.oid
		WHERE `+isOfTargetSQL+` AND $1 IN (typname, nullif(nspname, 'public')))`, name).Scan(&isThere)
	return isThere, err
}

// dropObjectsSQL drops one object after another, and not their schema, in which an open transaction may have created others.
const dropObjectsSQL = `DO $$ DECLARE o record; BEGIN
	FOR o IN WITH own (oid) AS (SELECT oid FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$|outboxtest_)'),
		objects (rank, class, oid) AS (
			SELECT 1, tableoid, oid FROM pg_class WHERE relnamespace IN (TABLE own) AND relkind IN ('r', 'p', 'v', 'm', 'S')
			UNION ALL SELECT 2, tableoid, oid FROM pg_proc WHERE pronamespace IN (TABLE own)
			UNION ALL SELECT 3, tableoid, oid FROM pg_type t WHERE typnamespace IN (TABLE own)
				AND (typtype IN ('e', 'd', 'r') OR EXISTS (SELECT FROM pg_class WHERE oid = t.typrelid AND relkind = 'c'))
			UNION ALL SELECT 4, tableoid, oid FROM pg_namespace WHERE oid IN (TABLE own) AND nspname <> 'public')
		SELECT i.type, i.identity FROM objects, pg_identify_object(class, objects.oid, 0) i
		WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = objects.oid AND deptype IN ('e', 'i')) ORDER BY rank
	LOOP
		BEGIN EXECUTE format('DROP %s IF EXISTS %s CASCADE', o.type, o.identity); EXCEPTION WHEN undefined_object OR invalid_schema_name THEN END;
	END LOOP; END $$`

// DropObjects implements [database.Neighbours].
func (d *Database) DropObjects(ctx context.Context, name string) error {
	conn, err := d.neighbour(name).Connect(ctx)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if _, err := conn.Exec(ctx, fmt.Sprintf("SET lock_timeout = %d; %s", neighbourLockTimeout.Milliseconds(), dropObjectsSQL)); err != nil {
		return fmt.Errorf("empty the database %s: %w", name, err)
	}
	return nil
}

// DropNeighbour lets [Server.CreateLoginNames] create the name again.
func (d *Database) DropNeighbour(ctx context.Context, name string) error {
	p := d.server
	p.loginNames.forget(func(statement string) bool {
		return strings.HasPrefix(statement, "CREATE DATABASE "+quoteName(name)+" ")
	})
	return p.createConn.withConn(ctx, func(conn *pgx.Conn) error {
		_, _ = conn.Exec(ctx, "ALTER DATABASE "+quoteName(name)+" IS_TEMPLATE false") // it may not exist
		return forceDropDatabase(ctx, conn, p.config, name)
	})
}
