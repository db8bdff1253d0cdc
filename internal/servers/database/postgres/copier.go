package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// copier is a [database.Copier], and during [copier.View] also the view.
type copier struct {
	db   *Database
	conn *pgx.Conn
	copyCatalog
}

// NewCopier returns a copier that moves rows in the text format of COPY. The binary one has the ids of types, which differ by server.
func (d *Database) NewCopier() database.Copier { return &copier{db: d} }

// copySettingsSQL makes a value's text exact, whatever the target has set for its database or its role.
const copySettingsSQL = `SET LOCAL extra_float_digits = 3; SET LOCAL DateStyle = ISO; SET LOCAL IntervalStyle = postgres;
	SET LOCAL row_security = off; SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL jit = off`

// inTransaction commits unless use fails. It takes an idle connection, because a new one would cost more than most copies.
func (c *copier) inTransaction(ctx context.Context, mode string, use func(*pgx.Conn) error) error {
	conn, wasIdle, err := c.db.conn.acquire(ctx)
	if err != nil {
		return err
	}
	defer c.db.conn.release(conn) // it closes a connection whose transaction is still open
	if _, err := conn.Exec(ctx, "BEGIN "+mode+"; "+copySettingsSQL); wasIdle && conn.IsClosed() {
		return c.inTransaction(ctx, mode, use)
	} else if err != nil {
		return err
	}
	if err := use(conn); err != nil {
		return err
	}
	_, err = conn.Exec(ctx, "COMMIT")
	return err
}

func (c *copier) View(ctx context.Context, use func(database.View) error) error {
	return c.inTransaction(ctx, "ISOLATION LEVEL REPEATABLE READ", func(conn *pgx.Conn) error {
		c.conn = conn
		if err := c.prepareView(ctx); err != nil {
			return err
		}
		return use(c)
	})
}

func (c *copier) prepareView(ctx context.Context) error {
	if err := c.refreshCatalog(ctx); err != nil {
		return err
	}
	// An asynchronous commit is visible before it is flushed. No slot of the target gets a message from another database.
	return c.db.server.monitorConn.exec(ctx, `SELECT set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'outboxtest', ''::text)
		WHERE pg_current_wal_insert_lsn() > pg_current_wal_flush_lsn()`)
}

func (c *copier) Catalog() *database.Catalog { return c.catalog }

func (*copier) Literal(_, value string) string { return quoteLiteral(value) }

func (c *copier) Rows(ctx context.Context, t *database.CopiedTable, condition string) (chunks []string, err error) {
	const chunkBytes = 16 << 10
	if t.IsView {
		return c.checksumOf(ctx, t)
	}
	if c.isEmpty[t.SQLName] {
		return nil, nil
	}
	var text bytes.Buffer
	_, err = c.conn.PgConn().CopyTo(ctx, &text, fmt.Sprintf("COPY (SELECT %s FROM ONLY %s WHERE %s) TO STDOUT", t.SQLColumns, t.SQLName, condition))
	for text.Len() > 0 {
		start := string(text.Next(chunkBytes))
		restOfRow, _ := text.ReadString('\n') // only the end of the text is an error
		chunks = append(chunks, start+restOfRow)
	}
	return chunks, err
}

// counters is this engine's [database.Counters].
type counters struct {
	sequences  []string
	lastValues []int64
	areCalled  []bool
	server     serverState
}

func (c *copier) Counters(ctx context.Context) (database.Counters, error) {
	n := counters{sequences: c.sequences}
	err := c.conn.QueryRow(ctx, c.countersSQL, pgx.QueryExecModeCacheStatement).Scan(&n.lastValues, &n.areCalled, &n.server.transactionID, &n.server.walPosition)
	return n, err
}

const setSequencesSQL = "SELECT setval(name::regclass, last, called) FROM unnest($1::text[], $2::bigint[], $3::bool[]) AS s (name, last, called)"

// advanceSequencesSQL changes only the sequences that have yet to hand out the saved value.
func advanceSequencesSQL(sequences []string) string {
	return setSequencesSQL + " JOIN pg_sequence ON seqrelid = name::regclass, (" + countersSQL(sequences) + `) AS present (lasts),
		LATERAL (SELECT lasts[array_position($1, name)]) AS own (now) WHERE sign(last::numeric - now) = sign(seqincrement) OR last = now AND called`
}

func (c *copier) Write(ctx context.Context, deleted, inserted []*database.TableRows, saved database.Counters) error {
	return c.write(ctx, deleted, inserted, saved, func([]string) string { return setSequencesSQL })
}

func (c *copier) Rewrite(ctx context.Context, deleted, inserted []*database.TableRows, saved database.Counters) error {
	return c.write(ctx, deleted, inserted, saved, advanceSequencesSQL)
}

func (c *copier) write(ctx context.Context, deleted, inserted []*database.TableRows, saved database.Counters, sequencesSQL func([]string) string) error {
	n, ok := saved.(counters)
	if !ok {
		return errors.New("the content comes from another engine")
	}
	if err := c.db.server.catchUpWith(ctx, n.server); err != nil {
		return err
	}
	isView := func(rows *database.TableRows) bool { return rows.Table.IsView }
	return c.inTransaction(ctx, "READ WRITE", func(conn *pgx.Conn) error {
		if _, err := conn.Exec(ctx, "SET LOCAL session_replication_role = replica; SET LOCAL lock_timeout = '2s'"); err != nil {
			return err
		}
		if err := replaceRows(ctx, conn, slices.DeleteFunc(slices.Clone(deleted), isView), slices.DeleteFunc(slices.Clone(inserted), isView)); err != nil {
			return err
		}
		if _, err := conn.Exec(ctx, sequencesSQL(n.sequences), pgx.QueryExecModeCacheStatement, n.sequences, n.lastValues, n.areCalled); err != nil {
			return err
		}
		return refreshViews(ctx, conn, lists.Keep(inserted, isView))
	})
}

// replicaTriggersSQL returns the statements that turn off the tables' triggers which fire even in a replica, and on again.
const replicaTriggersSQL = `SELECT coalesce(string_agg(format('ALTER TABLE ONLY %s DISABLE TRIGGER %I;', tgrelid::regclass, tgname), ''), ''),
		coalesce(string_agg(format('ALTER TABLE ONLY %s ENABLE %s TRIGGER %I;', tgrelid::regclass, CASE tgenabled WHEN 'A' THEN 'ALWAYS' ELSE 'REPLICA' END, tgname), ''), '')
	FROM pg_trigger WHERE tgenabled IN ('A', 'R') AND tgrelid = ANY ($1::text[]::regclass[])`

func replaceRows(ctx context.Context, conn *pgx.Conn, deleted, inserted []*database.TableRows) error {
	var tables []string
	for _, rows := range slices.Concat(deleted, inserted) {
		tables = append(tables, rows.Table.SQLName)
	}
	if len(tables) == 0 {
		return nil
	}
	var before, after string
	if err := conn.QueryRow(ctx, replicaTriggersSQL, pgx.QueryExecModeCacheStatement, tables).Scan(&before, &after); err != nil {
		return err
	}
	for _, rows := range deleted {
		before += fmt.Sprintf("DELETE FROM ONLY %s WHERE %s;", rows.Table.SQLName, rows.Condition)
	}
	if _, err := conn.Exec(ctx, before); err != nil {
		return err
	}
	for _, rows := range inserted {
		sql := fmt.Sprintf("COPY %s (%s) FROM STDIN", rows.Table.SQLName, rows.Table.SQLColumns)
		if _, err := conn.PgConn().CopyFrom(ctx, strings.NewReader(strings.Join(rows.Chunks, "")), sql); err != nil {
			return fmt.Errorf("fill %s: %w", rows.Table.SQLName, err)
		}
	}
	_, err := conn.Exec(ctx, after)
	return err
}

// Load drops the tables itself. A dump would leave those that it lacks, and fails to drop the keys of partitions.
func (c *copier) Load(ctx context.Context, d *database.Dump) error {
	conn, err := c.db.Connect(ctx)
	if err != nil {
		return err
	}
	defer closeConn(conn)
	if _, err := conn.Exec(ctx, `DO $$ BEGIN EXECUTE (SELECT coalesce('DROP TABLE ' || string_agg(c.oid::regclass::text, ', ') || ' CASCADE', '')
		FROM `+relationsSQL+` WHERE relkind IN ('r', 'p') AND `+isOfTargetSQL+`); END $$`); err != nil {
		return err
	}
	return c.db.server.Restore(ctx, c.db.name, d)
}

func (c *copier) ForgetCommits(ctx context.Context) error {
	d := c.db
	d.commits.mu.Lock()
	defer d.commits.mu.Unlock()
	d.commits.knownCommits = knownCommits{}
	return d.dropCommitSlot(ctx)
}
