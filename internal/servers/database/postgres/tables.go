package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

const tablesSQL = `SELECT format('%I.%I', n.nspname, c.relname), format('%I.%I', rn.nspname, r.relname), r.relname,
		(SELECT jsonb_object_agg(attname, quote_ident(attname)) FROM pg_attribute WHERE attrelid = r.oid AND attnum > 0),
		ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = r.oid AND indisprimary),
		ARRAY(SELECT attname::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid WHERE indrelid = r.oid AND indisunique AND (attnum = ANY (indkey)
			-- a text inside an expression, as in lower(email)
			OR atttypid IN ('text'::regtype, 'varchar'::regtype) AND strpos(indexprs::text, ':varattno ' || attnum || ' ') > 0)),
		NULL::text[] -- no flag is a number
	FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		JOIN pg_class r ON r.oid = coalesce(pg_partition_root(c.oid), c.oid) JOIN pg_namespace rn ON rn.oid = r.relnamespace
	WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^(pg_|information_schema$|outboxtest_)'`

// Tables lists the target's tables and their partitions.
func (d *Database) Tables(ctx context.Context) ([]database.Table, error) {
	return queryAll[database.Table](ctx, d, "the service's tables", tablesSQL)
}

// queryAll fills the fields of a struct from the columns of each row, in their order.
func queryAll[T any](ctx context.Context, d *Database, what, query string) (list []T, _ error) {
	rows, err := d.Conn().Query(ctx, query)
	if err == nil {
		list, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", what, err)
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

const constraintsSQL = `SELECT format('%I.%I', nspname, relname),
		ARRAY(SELECT attname::text FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
			WHERE attrelid = c.oid AND (attgenerated <> '' OR pg_get_expr(adbin, adrelid) ~ 'txid_current|pg_current_(xact|wal)')),
		ARRAY(SELECT attname::text FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
			WHERE attrelid = c.oid AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ '^nextval\(')),
		(SELECT jsonb_agg(ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey[:indnkeyatts - 1])))
			FROM pg_index WHERE indrelid = c.oid AND indisunique AND indpred IS NULL AND indexprs IS NULL)
	FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p') AND nspname !~ '^(pg_|information_schema$)'`

// Constraints implements [database.Database].
func (d *Database) Constraints(ctx context.Context) ([]outboxrow.Constraints, error) {
	return queryAll[outboxrow.Constraints](ctx, d, "the constraints of the service's tables", constraintsSQL)
}
