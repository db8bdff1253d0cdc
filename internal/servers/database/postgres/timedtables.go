package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// timeKind says how a column can hold a time.
type timeKind string

const (
	zonedTime    timeKind = "timestamptz"
	zonelessTime timeKind = "timestamp"
	// epochTime is a number, which counts as a time only if its value is near the present.
	epochTime timeKind = "epoch"
)

// timedColumn is a column that can hold a time.
type timedColumn struct {
	Name string
	Kind timeKind
	// IsFixed means that the column is generated, or is part of a partition key or of a foreign key. Its value does not
	// move, but it can show that the row is live.
	IsFixed bool
}

// timedTable is a table or a partition that has a column whose time can move.
type timedTable struct {
	Schema, Name string
	Columns      []timedColumn
	// HasReaction means that a trigger or a rule would fire on an update in the current transaction.
	HasReaction bool
	// ReadingSlot is a replication slot of the target that would receive an update, or empty.
	ReadingSlot string
	// EstimatedRows is known once the table has been analyzed.
	EstimatedRows int64
}

func (t timedTable) movableColumns() []timedColumn {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c timedColumn) bool { return c.IsFixed })
}

// obstacle says how the target would notice an update of the table. It is empty if the target would not.
func (t timedTable) obstacle() string {
	switch {
	case t.ReadingSlot != "":
		return fmt.Sprintf("the replication slot %s would receive the change", t.ReadingSlot)
	case t.HasReaction:
		return "a trigger or a rule would fire"
	}
	return ""
}

// timedTablesSQL selects the fields of [timedTable]. $1 is the harness's own slot.
//
// The server checks no foreign key while triggers are off, so the columns of both its sides are fixed. The server
// records each column of a partition key, also inside an expression, as an internal dependency of the partitioned table.
// A number that identifies a row is no time, although a snowflake id looks like one in nanoseconds. A slot does not
// say which publications its reader asks for, so all of them count. Bit 16 marks a trigger on UPDATE. The
// triggers that enforce constraints are told by their function, because older servers also call a partition's copy of
// a user's trigger internal.
const timedTablesSQL = `WITH RECURSIVE kinds (type, kind) AS (
		SELECT oid, CASE WHEN typcategory = 'D' THEN typname::text ELSE 'epoch' END FROM pg_type
			WHERE oid = ANY ('{timestamptz,timestamp,int4,int8,numeric,float4,float8}'::regtype[])
		UNION ALL SELECT oid, kind FROM pg_type JOIN kinds ON typbasetype = type
	), tables AS (
		SELECT c.oid, nspname, relname, relpersistence, reltuples, c.oid || ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid)) AS lineage
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
		WHERE relkind = 'r' AND nspname !~ '^pg_' AND nspname NOT IN ('information_schema', 'outboxtest_gate')
	), columns AS (
		SELECT attrelid, attnum, attname, kind, attgenerated <> '' OR attidentity <> ''
			OR EXISTS (SELECT FROM pg_constraint WHERE contype = 'f'
				AND (conrelid = attrelid AND attnum = ANY (conkey) OR confrelid = attrelid AND attnum = ANY (confkey)))
			OR EXISTS (SELECT FROM pg_depend JOIN pg_attribute part ON (part.attrelid, part.attnum) = (objid, objsubid)
				WHERE classid = 'pg_class'::regclass AND objid = ANY (lineage) AND refobjid = objid AND deptype = 'i'
				AND part.attname = a.attname) AS is_fixed,
			EXISTS (SELECT FROM pg_index WHERE indrelid = attrelid AND indisunique AND attnum = ANY (indkey[:indnkeyatts - 1])) AS is_key
		FROM tables t JOIN pg_attribute a ON attrelid = t.oid JOIN kinds ON type = atttypid WHERE attnum > 0 AND NOT attisdropped
	), published AS (
		SELECT c.oid FROM pg_publication JOIN pg_publication_tables USING (pubname)
			JOIN pg_namespace n ON nspname = schemaname JOIN pg_class c ON (relnamespace, relname) = (n.oid, tablename)
		WHERE pubupdate
	), firing (mode) AS (
		VALUES ('A'::"char"), (CASE current_setting('session_replication_role') WHEN 'replica' THEN 'R' ELSE 'O' END::"char")
	)
	SELECT nspname, relname, list,
		EXISTS (SELECT FROM pg_trigger JOIN firing ON mode = tgenabled JOIN pg_proc p ON p.oid = tgfoid
				WHERE tgrelid = t.oid AND tgtype & 16 <> 0 AND proname !~ '^RI_FKey_|^unique_key_recheck$')
			OR EXISTS (SELECT FROM pg_rewrite JOIN firing ON mode = ev_enabled WHERE ev_class = t.oid AND ev_type = '2'),
		(SELECT coalesce(min(slot_name::text), '') FROM pg_replication_slots
			WHERE database = current_database() AND slot_name <> $1 AND relpersistence = 'p'
			AND (plugin <> 'pgoutput' OR lineage && ARRAY(SELECT oid FROM published))),
		reltuples::bigint
	FROM tables t JOIN (
		SELECT attrelid, json_agg(json_build_object('Name', attname, 'Kind', kind, 'IsFixed', is_fixed) ORDER BY attnum) AS list
		FROM columns WHERE kind <> 'epoch' OR NOT (is_fixed OR is_key) GROUP BY attrelid HAVING NOT bool_and(is_fixed)
	) timed ON attrelid = t.oid
	ORDER BY nspname, relname`

func listTimedTables(ctx context.Context, tx pgx.Tx, ownSlot string) ([]timedTable, error) {
	rows, err := tx.Query(ctx, timedTablesSQL, ownSlot)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[timedTable])
}
