package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// Table describes a table of the target, or a partition of one.
type Table struct {
	// SQLName is the name with its schema, as SQL and the write-ahead log spell it.
	SQLName string
	// RootSQLName names the table that a partition belongs to, and otherwise the table itself. RootName is that name without
	// its schema and without quotes. The remaining fields describe that table too.
	RootSQLName, RootName string
	// SQLByColumn spells each column as SQL does.
	SQLByColumn map[string]string
	// Key lists the columns of the primary key. Unique lists the columns that are part of any unique index.
	Key, Unique []string
}

const tablesSQL = `SELECT format('%I.%I', n.nspname, c.relname), format('%I.%I', rn.nspname, r.relname), r.relname,
		(SELECT jsonb_object_agg(attname, quote_ident(attname)) FROM pg_attribute WHERE attrelid = r.oid AND attnum > 0),
		ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = r.oid AND indisprimary),
		ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = r.oid AND indisunique)
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		JOIN pg_class r ON r.oid = coalesce(pg_partition_root(c.oid), c.oid) JOIN pg_namespace rn ON rn.oid = r.relnamespace
	WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^(pg_|information_schema$|outboxtest_)'`

// Tables lists the target's tables and their partitions.
func (d *Database) Tables(ctx context.Context) (list []Table, err error) {
	rows, err := d.Conn().Query(ctx, tablesSQL)
	if err == nil {
		list, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Table])
	}
	if err != nil {
		return nil, fmt.Errorf("list the service's tables: %w", err)
	}
	return list, nil
}

// PrimaryKeys returns the columns of each table's primary key, by the table's name without its schema.
func (d *Database) PrimaryKeys(ctx context.Context) (columnsByTable map[string][]string, err error) {
	const query = `SELECT jsonb_object_agg(relname, ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey)))
		FROM pg_index JOIN pg_class ON pg_class.oid = indrelid WHERE indisprimary AND relnamespace::regnamespace::text !~ '^pg_'`
	if err := d.Conn().QueryRow(ctx, query).Scan(&columnsByTable); err != nil {
		return nil, fmt.Errorf("list the primary keys: %w", err)
	}
	return columnsByTable, nil
}

// TableAndChildTables returns the names of a table, of its partitions and of the tables that inherit from it. In the
// write-ahead log, a row of the table can appear under any of these names.
func (d *Database) TableAndChildTables(ctx context.Context, table string) (names []string, err error) {
	if err := d.Conn().QueryRow(ctx, tableAndChildTablesSQL+"SELECT array_agg(relname::text) FROM family JOIN pg_class USING (oid)", table).Scan(&names); err != nil {
		return nil, fmt.Errorf("list the partitions of %s: %w", table, err)
	}
	return names, nil
}
