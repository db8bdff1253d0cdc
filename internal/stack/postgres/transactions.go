package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// Holder is an open transaction that has an id, as one has that wrote or locked a row. Once it is in
// the server's log, every logical slot of the server keeps the log from there on until it ends.
type Holder struct {
	ID string
	// Foreign: it is of another database, or the server's own.
	Foreign bool
	// Prepared: it waits for the second phase of its commit.
	Prepared bool
	// Tables are those that it has locked for more than reading, where a session of the database has it.
	Tables string
}

// Holders lists those of the whole server.
func (d *Database) Holders(ctx context.Context) ([]Holder, error) {
	rows, err := d.Conn().Query(ctx, `SELECT backend_xid::text, datname IS DISTINCT FROM current_database() OR usesysid IS NULL, false,
			(SELECT coalesce(string_agg(DISTINCT relname, ', '), '') FROM pg_locks l JOIN pg_class c ON c.oid = l.relation
				WHERE datname = current_database() AND l.pid = a.pid AND relkind IN ('r', 'p') AND mode <> 'AccessShareLock')
		FROM pg_stat_activity a WHERE backend_xid IS NOT NULL
		UNION ALL SELECT transaction::text, database <> current_database(), true, '' FROM pg_prepared_xacts ORDER BY 1`)
	var list []Holder
	if err == nil {
		list, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Holder])
	}
	if err != nil {
		return nil, fmt.Errorf("list the open transactions beside the database %s: %w", d.Name, err)
	}
	return list, nil
}

// Checkpoint has the server write into its log which transactions are open, and returns a position
// behind that. A slot's restart_lsn moves only when its client confirms such a record, which the server
// by itself writes every 15 seconds at most.
func (d *Database) Checkpoint(ctx context.Context) (position int64, err error) {
	rows, err := d.Conn().Query(ctx, "CHECKPOINT")
	if err == nil {
		rows.Close()
		err = rows.Err()
	}
	if err != nil {
		return 0, fmt.Errorf("make a checkpoint: %w", err)
	}
	return d.p.Elsewhere(ctx)
}
