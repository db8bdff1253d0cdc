package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// copyCatalog is what a copier keeps of the catalog, which is too slow to read for each view.
type copyCatalog struct {
	version     string
	catalog     *database.Catalog
	sequences   []string
	countersSQL string
	// isPopulated has an entry for each materialized view.
	isPopulated map[string]bool
	// isEmpty is set only for the view that has read the catalog.
	isEmpty map[string]bool
}

// largeTableBytes is the size from which copying a table takes more than a few milliseconds.
const largeTableBytes = 1 << 20

const (
	relationsSQL  = "pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
	isOfTargetSQL = "nspname !~ '^(pg_|information_schema$)'"

	// catalogVersionSQL changes with each statement that changes the schema. The objects of initdb have ids below 16384.
	catalogVersionSQL = `SELECT concat(count(*), ' ', sum(hashtid(ctid))) FROM (SELECT ctid FROM pg_class WHERE oid >= 16384
		UNION ALL SELECT ctid FROM pg_attribute WHERE attrelid >= 16384 AND attnum > 0 UNION ALL SELECT ctid FROM pg_proc WHERE oid >= 16384
		UNION ALL SELECT ctid FROM pg_trigger UNION ALL SELECT ctid FROM pg_publication UNION ALL SELECT ctid FROM pg_enum) AS versions`

	// signatureSQL has the objects that the rows do not need only if the server can be dumped. A program that creates them does so again.
	signatureSQL = `SELECT md5(coalesce(string_agg(line, ',' ORDER BY line COLLATE "C"), '')) FROM (
		SELECT concat_ws(' ', nspname, relname, attname, format_type(atttypid, atttypmod)) FROM ` + relationsSQL + `
			JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped WHERE ` + isOfTargetSQL + ` AND ($1 OR relkind IN ('r', 'S'))
		UNION ALL SELECT enumlabel::text FROM pg_enum
		UNION ALL SELECT proname || md5(prosrc) FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE $1 AND p.oid >= 16384 AND ` + isOfTargetSQL + `
		UNION ALL SELECT tgname::text FROM pg_trigger WHERE $1 AND NOT tgisinternal
		UNION ALL SELECT pubname::text FROM pg_publication WHERE $1) AS lines (line)`

	// copiedTablesSQL includes the two catalogs of large objects, in which Hibernate keeps long texts.
	copiedTablesSQL = `SELECT format('%I.%I', nspname, relname), columns.list, coalesce(key.list, ''), key.names, relfilenode::text,
			relpersistence = 'u' OR nspname = 'pg_catalog', pg_relation_size(c.oid) + coalesce(pg_relation_size(nullif(reltoastrelid, 0)), 0)
		FROM ` + relationsSQL + `
		JOIN LATERAL (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS list FROM pg_attribute
			WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns ON columns.list IS NOT NULL
		LEFT JOIN LATERAL (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS list, array_agg(attname::text) AS names
			FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[:indnkeyatts - 1])
			WHERE indrelid = c.oid AND indisprimary AND indimmediate AND relreplident IN ('d', 'f')
			HAVING bool_and(atttypid <> ALL ('{bytea, bit, varbit}'::regtype[]))) AS key ON true
		WHERE relkind = 'r' AND (` + isOfTargetSQL + ` OR relname ~ '^pg_largeobject' AND current_setting('is_superuser')::bool)`

	sequenceNamesSQL = "SELECT array_agg(format('%I.%I', nspname, relname)) FROM " + relationsSQL + " WHERE relkind = 'S' AND " + isOfTargetSQL
)

func (c *copier) refreshCatalog(ctx context.Context) error {
	next := copyCatalog{catalog: &database.Catalog{Tables: map[string]*database.CopiedTable{}}, isEmpty: map[string]bool{}}
	c.isEmpty = nil
	if err := c.conn.QueryRow(ctx, catalogVersionSQL, pgx.QueryExecModeCacheStatement).Scan(&next.version); err != nil || next.version == c.version {
		return err
	}
	_, canDump := c.db.server.Managed.(*cluster)
	if err := c.conn.QueryRow(ctx, "SELECT ("+signatureSQL+"), ("+sequenceNamesSQL+")", canDump).Scan(&next.catalog.Signature, &next.sequences); err != nil {
		return err
	}
	rows, err := c.conn.Query(ctx, copiedTablesSQL)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		t, size := &database.CopiedTable{}, int64(0)
		if err := rows.Scan(&t.SQLName, &t.SQLColumns, &t.SQLKey, &t.Key, &t.Storage, &t.IsUnlogged, &size); err != nil {
			return err
		}
		next.catalog.Tables[t.SQLName], t.IsLarge, next.isEmpty[t.SQLName] = t, size > largeTableBytes, size == 0
	}
	if err := rows.Err(); err != nil {
		return err
	}
	if err := next.addViews(ctx, c.conn); err != nil {
		return err
	}
	c.copyCatalog, c.countersSQL = next, countersSQL(next.sequences)
	return nil
}

// countersSQL reads each sequence itself, because pg_sequences does not show where one has been restarted.
func countersSQL(sequences []string) string {
	var values, flags []string
	for _, name := range sequences {
		values, flags = append(values, "(SELECT last_value FROM "+name+")"), append(flags, "(SELECT is_called FROM "+name+")")
	}
	return fmt.Sprintf("SELECT ARRAY[%s]::bigint[], ARRAY[%s]::bool[], txid_snapshot_xmax(txid_current_snapshot()), (pg_current_wal_insert_lsn() - '0/0')::bigint",
		strings.Join(values, ", "), strings.Join(flags, ", "))
}
