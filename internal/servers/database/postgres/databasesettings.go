package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// This file keeps what ALTER DATABASE has set. Neither CREATE DATABASE nor pg_dump copies that.

// isDatabaseSettingKept is false for a setting that would keep the trials from connecting, writing or reading the server's messages.
func isDatabaseSettingKept(name string) bool {
	return !slices.Contains([]string{
		"default_transaction_read_only", "session_preload_libraries", "local_preload_libraries", "default_tablespace", "temp_tablespaces",
		"lc_messages", "track_activities", "role", "session_authorization",
	}, name)
}

// readDatabaseSettings returns the settings of a database as NAME=value.
func (p *Server) readDatabaseSettings(ctx context.Context, name string) (settings []string, err error) {
	err = p.monitorConn.scanRow(ctx, `SELECT array(SELECT unnest(setconfig) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
		WHERE setrole = 0 AND datname = $1)`, []any{name}, &settings)
	if err != nil {
		return nil, fmt.Errorf("read the settings of the database %s: %w", name, err)
	}
	return settings, nil
}

// furnish gives a database its settings, and lets the roles do in it what its owner may do.
func (p *Server) furnish(ctx context.Context, name string, settings, roles []string) error {
	var statements []string
	for _, assignment := range settings {
		setting, value, _ := strings.Cut(assignment, "=")
		if setting != "search_path" { // that is stored as a list of names in SQL
			value = quoteLiteral(value)
		} else if value == `""` {
			value = "''"
		}
		if isDatabaseSettingKept(setting) {
			statements = append(statements, fmt.Sprintf("ALTER DATABASE %s SET %s TO %s", quoteName(name), quoteName(setting), value))
		}
	}
	for _, role := range roles {
		statements = append(statements, fmt.Sprintf("GRANT ALL ON DATABASE %s TO %s", quoteName(name), quoteName(role)))
	}
	if len(statements) == 0 {
		return nil
	}
	if err := p.createConn.withConn(ctx, func(conn *pgx.Conn) error { return execAll(ctx, conn, statements) }); err != nil {
		return fmt.Errorf("give the database %s its settings: %w", name, err)
	}
	return nil
}
