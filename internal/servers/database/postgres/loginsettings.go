package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// loginSettings holds what PostgreSQL would set for a session because of the names in its login.
type loginSettings struct {
	stored  []storedSetting // those that override others come last
	schemas []string
	// privileged are the settings that only a superuser may send.
	privileged []string
	searchPath string // the server's own
}

// storedSetting is the result of ALTER ROLE or ALTER DATABASE. An empty name stands for all roles or all databases.
type storedSetting struct{ Role, Database, Assignment string }

// ReadLoginSettings returns the settings for the logins that are led to a database.
func (p *Server) ReadLoginSettings(ctx context.Context, database string) (func(user, database string, isOwnRole bool) []string, error) {
	var s loginSettings
	conn, err := connect(ctx, p.connConfigForDatabase(database))
	if err != nil {
		return nil, err
	}
	defer closeConn(conn)
	// The settings for all roles in all databases reach any session by themselves.
	rows, err := conn.Query(ctx, `SELECT coalesce(rolname, ''), coalesce(nullif(datname, current_database()), ''), unnest(setconfig)
		FROM pg_db_role_setting LEFT JOIN pg_roles ON pg_roles.oid = setrole LEFT JOIN pg_database ON pg_database.oid = setdatabase
		WHERE setrole <> 0 OR setdatabase <> 0 AND datname <> current_database() ORDER BY setrole <> 0, setdatabase <> 0`)
	if err == nil {
		s.stored, err = pgx.CollectRows(rows, pgx.RowToStructByPos[storedSetting])
	}
	if err == nil {
		err = conn.QueryRow(ctx, "SELECT array_agg(nspname::text), current_setting('search_path') FROM pg_namespace").Scan(&s.schemas, &s.searchPath)
	}
	if err == nil && len(s.stored) > 0 {
		s.privileged, err = queryTexts(ctx, conn, "SELECT name FROM pg_settings WHERE context <> 'user'")
	}
	if err != nil {
		return nil, fmt.Errorf("read the settings of PostgreSQL's roles: %w", err)
	}
	return s.of, nil
}

// of returns the settings, as NAME=value, that make a session of another user behave like one of this login. A later one
// overrides an earlier one.
func (s loginSettings) of(user, database string, isOwnRole bool) (assignments []string) {
	const searchPathIs, ownSchema = "search_path=", `"$user"`
	searchPath := s.searchPath
	for _, stored := range s.stored {
		if (stored.Role == "" || stored.Role == user) && (stored.Database == "" || stored.Database == database) {
			if name, _, _ := strings.Cut(stored.Assignment, "="); !isOwnRole || !slices.Contains(s.privileged, name) {
				assignments = append(assignments, stored.Assignment)
			}
			if value, ok := strings.CutPrefix(stored.Assignment, searchPathIs); ok {
				searchPath = value
			}
		}
	}
	if strings.Contains(searchPath, ownSchema) && slices.Contains(s.schemas, user) {
		assignments = append(assignments, searchPathIs+strings.ReplaceAll(searchPath, ownSchema, quoteName(user)))
	}
	return assignments
}
