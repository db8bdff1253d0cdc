package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// This file serves the function that [Server.SetTemplate] calls to create the schema. That function has a connection, and
// no [Database].

// ListRoles returns the names of the server's roles.
func ListRoles(ctx context.Context, conn *pgx.Conn) (roles []string, err error) {
	if err := conn.QueryRow(ctx, `SELECT array_agg(rolname::text) FROM pg_catalog.pg_roles`).Scan(&roles); err != nil {
		return nil, fmt.Errorf("list the roles of PostgreSQL: %w", err)
	}
	return roles, nil
}

// RestoreSearchPath undoes the first line of a dump, which would leave the later files without a schema. Other
// settings of a file still hold for the later files.
func RestoreSearchPath(ctx context.Context, conn *pgx.Conn) error {
	const sql = `DO $$ BEGIN IF pg_catalog.current_setting('search_path') IN ('', '""') THEN RESET search_path; END IF; END $$`
	if _, err := conn.Exec(ctx, sql); err != nil {
		return fmt.Errorf("restore the search path after a schema file: %w", err)
	}
	return nil
}

// CountOtherSessions returns how many other clients are connected to the same database.
func CountOtherSessions(ctx context.Context, conn *pgx.Conn) (n int, err error) {
	err = conn.QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()
		AND pid <> pg_backend_pid() AND backend_type IN ('client backend', 'walsender')`).Scan(&n)
	return n, err
}

// LogicalSlot is what is needed to create a logical replication slot again.
type LogicalSlot struct{ Name, Plugin string }

// ListLogicalSlots returns the lasting replication slots of the connection's database. Its copies will lack them.
func ListLogicalSlots(ctx context.Context, conn *pgx.Conn) (slots []LogicalSlot, err error) {
	rows, err := conn.Query(ctx, `SELECT slot_name, plugin FROM pg_catalog.pg_replication_slots WHERE database = pg_catalog.current_database() AND NOT temporary`)
	if err == nil {
		slots, err = pgx.CollectRows(rows, pgx.RowToStructByPos[LogicalSlot])
	}
	if err != nil {
		return nil, fmt.Errorf("list the replication slots of the schema: %w", err)
	}
	return slots, nil
}
