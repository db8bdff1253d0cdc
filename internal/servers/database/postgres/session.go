package postgres

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/dumpfile"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// writeSession is a [database.Session].
type writeSession struct {
	conn   *pgx.Conn
	server *Server
}

// OpenSession opens a direct connection that may write.
func (d *Database) OpenSession(ctx context.Context) (database.Session, error) {
	conn, err := d.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return &writeSession{conn, d.server}, nil
}

func (s *writeSession) DatabaseName() string { return s.conn.Config().Database }

func (s *writeSession) Close() { closeConn(s.conn) }

func (s *writeSession) Run(ctx context.Context, sql string) (map[string]string, error) {
	results, err := s.conn.PgConn().Exec(ctx, sql).ReadAll()
	switch _, isRefused := errors.AsType[*pgconn.PgError](err); {
	case isRefused:
		return nil, database.Refused(err)
	case err != nil:
		return nil, err
	case s.conn.PgConn().TxStatus() != 'I':
		return nil, database.ErrOpenTransaction
	}
	row := map[string]string{}
	for _, result := range results {
		if len(result.Rows) == 0 {
			continue
		}
		clear(row)
		for i, value := range result.Rows[0] {
			if value != nil {
				row[result.FieldDescriptions[i].Name] = string(value)
			}
		}
	}
	return row, nil
}

func (s *writeSession) ApplySchemaFiles(ctx context.Context, files []io.Reader) error {
	sender := &schemaSession{conn: s.conn.PgConn(), isServerManaged: s.server.IsManaged()}
	lastCleanStart := 0 // the last file that began outside a transaction
	for i, file := range files {
		if !sender.isInTransaction() {
			lastCleanStart = i
		}
		if err := s.applyFileOrArchive(ctx, sender, i, file); err != nil {
			return err
		}
	}
	if sender.isInTransaction() {
		return database.OpenTransactionError(lastCleanStart)
	}
	return nil
}

func (s *writeSession) applyFileOrArchive(ctx context.Context, sender *schemaSession, i int, raw io.Reader) error {
	file := bufio.NewReader(raw)
	if start, _ := file.Peek(sqlfile.HeadSize / 2); !sqlfile.IsArchive(start) { // a file may be shorter
		return s.applySchemaFile(ctx, sender, i, file)
	}
	source := archive{content: file}
	if opened, ok := raw.(*dumpfile.File); ok {
		source.folder = opened.Folder
	}
	sql, stop := s.server.readArchive(ctx, source)
	defer stop()
	err := s.applySchemaFile(ctx, sender, i, sql)
	if wrong, ok := errors.AsType[*database.SchemaError](err); ok {
		wrong.Position = 0 // an archive has no lines
	}
	return err
}

func (s *writeSession) applySchemaFile(ctx context.Context, sender *schemaSession, i int, file io.Reader) error {
	roles, err := listRoles(ctx, s.conn)
	if err != nil {
		return err
	}
	for statement, problem := range sqlfile.Stream(file, sqlfile.Server{Roles: roles, IsManaged: sender.isServerManaged, MajorVersion: s.server.majorVersion}) {
		if problem != nil {
			return &database.SchemaError{File: i, Problem: *problem}
		}
		if err := s.applyStatement(ctx, sender, statement); err != nil {
			problem := problemOfRejectedSQL(err, statement.Offset)
			problem.Position = cmp.Or(problem.Position, statement.Offset+1)
			return &database.SchemaError{File: i, Problem: problem}
		}
	}
	if err := sender.commit(ctx); err != nil {
		return &database.SchemaError{File: i, Problem: problemOfRejectedSQL(err, 0)}
	}
	return restoreSearchPath(ctx, s.conn)
}

func (s *writeSession) applyStatement(ctx context.Context, sender *schemaSession, statement sqlfile.Statement) error {
	p := s.server
	if statement.Kind == sqlfile.DatabaseSetting {
		return s.applyDatabaseSetting(ctx, sender, statement)
	}
	if statement.Kind == sqlfile.NeedsRole {
		return p.addDumpRole(ctx, s.conn, statement.Names[0])
	}
	if p.IsManaged() && len(statement.Names) > 0 {
		if err := retireStandIns(ctx, s.conn, statement.Names); err != nil {
			return err
		}
	}
	return sender.run(ctx, statement)
}

// applyDatabaseSetting goes on without a setting that this server does not take, such as a locale that the machine lacks.
func (s *writeSession) applyDatabaseSetting(ctx context.Context, sender *schemaSession, statement sqlfile.Statement) error {
	name, assignment := statement.Names[0], statement.SQL
	if !isDatabaseSettingKept(name) {
		s.server.noteDifference("%s (a schema file sets that for the database, and the trials depend on their own value)", name)
		return nil
	}
	statement.SQL = "ALTER DATABASE " + quoteName(s.DatabaseName()) + " " + assignment
	isRefused, err := sender.try(ctx, statement, codeInvalidValue, codeUndefinedObject, codeFixedSetting, codeMissingPrivilege, codeInvalidName)
	if isRefused {
		s.server.noteDifference("%s (a schema file sets that for the database, and this server refuses it)", name)
	} else if err == nil && name == "search_path" { // psql would get it with its next connection
		err = sender.exec(ctx, assignment)
	}
	return err
}

// problemOfRejectedSQL describes an error for a statement that begins after so many characters. The position is 0 if
// PostgreSQL gave none.
func problemOfRejectedSQL(err error, offset int) sqlfile.Problem {
	p := sqlfile.Problem{What: err.Error(), Fix: "correct the SQL: psql must be able to apply the files, in this order, to an empty database"}
	pgErr, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return p
	}
	if pgErr.Position > 0 {
		p.Position = offset + int(pgErr.Position)
	}
	p.What = fmt.Sprintf("%s (SQLSTATE %s)", pgErr.Message, pgErr.Code)
	for _, detail := range []string{pgErr.Detail, pgErr.Hint} {
		if detail != "" {
			p.What += ": " + detail
		}
	}
	if strings.HasPrefix(pgErr.Message, `role "`) {
		p.Fix = "put CREATE ROLE for it into a file, and list that file first; pg_dumpall --roles-only writes such a file"
	} else if strings.HasPrefix(pgErr.Message, `extension "`) {
		p.Fix = "install the extension, or let outboxtest start PostgreSQL from an image that has it"
	} else if pgErr.Code == codeUndefinedSchema {
		p.Fix = "put CREATE SCHEMA for it into a file, and list that file first"
	}
	return p
}

// listRoles returns the names of the server's roles.
func listRoles(ctx context.Context, conn *pgx.Conn) (roles []string, err error) {
	if err := conn.QueryRow(ctx, `SELECT array_agg(rolname::text) FROM pg_catalog.pg_roles`).Scan(&roles); err != nil {
		return nil, fmt.Errorf("list the roles of PostgreSQL: %w", err)
	}
	return roles, nil
}

// restoreSearchPath undoes the first line of a dump, which would leave the later files without a schema. Other
// settings of a file still hold for the later files.
func restoreSearchPath(ctx context.Context, conn *pgx.Conn) error {
	const sql = `DO $$ BEGIN IF pg_catalog.current_setting('search_path') IN ('', '""') THEN RESET search_path; END IF; END $$`
	if _, err := conn.Exec(ctx, sql); err != nil {
		return fmt.Errorf("restore the search path after a schema file: %w", err)
	}
	return nil
}

// CountOtherSessions returns how many other clients are connected to the same database.
func (s *writeSession) CountOtherSessions(ctx context.Context) (n int, err error) {
	err = s.conn.QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()
		AND pid <> pg_backend_pid() AND backend_type IN ('client backend', 'walsender')`).Scan(&n)
	return n, err
}

// ListLogicalSlots returns the lasting replication slots of the connection's database. Its copies will lack them.
func (s *writeSession) ListLogicalSlots(ctx context.Context) (slots []database.LogicalSlot, err error) {
	rows, err := s.conn.Query(ctx, `SELECT slot_name, plugin FROM pg_catalog.pg_replication_slots WHERE database = pg_catalog.current_database() AND NOT temporary`)
	if err == nil {
		slots, err = pgx.CollectRows(rows, pgx.RowToStructByPos[database.LogicalSlot])
	}
	if err != nil {
		return nil, fmt.Errorf("list the replication slots of the schema: %w", err)
	}
	return slots, nil
}
