package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/trial/sqlfile"
	"github.com/outboxtest/outboxtest/targets"
)

// applySchemaFiles applies the target's schema files, and notes the replication slots that they create.
func (l *Launcher) applySchemaFiles(ctx context.Context, conn *pgx.Conn) (err error) {
	session := &schemaSession{conn: conn.PgConn(), isServerManaged: l.Stack.Postgres.IsManaged()}
	lastCleanStart := 0 // the last file that began outside a transaction
	for i := range l.Target.SchemaSQL {
		if !session.isInTransaction() {
			lastCleanStart = i
		}
		if err := applySchemaFile(ctx, conn, session, l.Target, i); err != nil {
			return err
		}
	}
	if session.isInTransaction() {
		return schemaFileError(l.Target, lastCleanStart, sqlfile.Problem{What: "it leaves a transaction open, whose changes would be lost", Fix: "end it with COMMIT"})
	}
	l.schemaSlots, err = postgres.ListLogicalSlots(ctx, conn)
	return err
}

// applySchemaFile applies the target's schema file i.
func applySchemaFile(ctx context.Context, conn *pgx.Conn, session *schemaSession, t targets.Target, i int) error {
	roles, err := postgres.ListRoles(ctx, conn)
	if err != nil {
		return err
	}
	statements, problem := sqlfile.Read(t.SchemaSQL[i], sqlfile.Server{Roles: roles, IsManaged: session.isServerManaged})
	if problem != nil {
		return schemaFileError(t, i, *problem)
	}
	for _, statement := range statements {
		if err := session.run(ctx, statement); err != nil {
			problem := problemOfRejectedSQL(err, statement.Offset)
			problem.Position = cmp.Or(problem.Position, statement.Offset+1)
			return schemaFileError(t, i, problem)
		}
	}
	if err := session.commit(ctx); err != nil {
		return schemaFileError(t, i, problemOfRejectedSQL(err, 0))
	}
	return postgres.RestoreSearchPath(ctx, conn)
}

// CreateSchemaSlots gives a trial's database the replication slots that the schema files create.
func (l *Launcher) CreateSchemaSlots(ctx context.Context, db *postgres.Database) error {
	for _, slot := range l.schemaSlots {
		err := db.CreateSlot(ctx, slot)
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == codeDuplicateObject {
			return &TargetError{Stage: StageSchema, What: "another database of the server has the schema's replication slot " + slot.Name,
				Mend: "run with --jobs 1, or leave out the URL of --postgres"}
		} else if err != nil {
			return err
		}
	}
	return nil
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
		p.Fix = "remove the role from the file: the target logs in as a user of outboxtest, which owns the whole database"
	} else if pgErr.Code == codeUndefinedSchema {
		p.Fix = "put CREATE SCHEMA for it into a file, and list that file first"
	}
	return p
}

// schemaFileError returns the error for a problem in schema file i, with its line and column if they are known.
func schemaFileError(t targets.Target, i int, p sqlfile.Problem) *TargetError {
	where := ""
	if names := t.Schema.Files; len(names) == len(t.SchemaSQL) {
		where = names[i]
	}
	if p.Position > 0 {
		line, column := lineAndColumn(t.SchemaSQL[i], p.Position)
		where += fmt.Sprintf(":%d:%d", line, column)
	}
	if where != "" {
		where = " (" + strings.TrimPrefix(where, ":") + ")"
	}
	return &TargetError{Stage: StageSchema, What: fmt.Sprintf("schema file %d of %d%s cannot be applied: %s", i+1, len(t.SchemaSQL), where, p.What), Mend: p.Fix}
}

// lineAndColumn returns the position of the n-th character of the text. The parameter n, the line and the column
// all count from 1.
func lineAndColumn(text string, n int) (line, column int) {
	line, column = 1, 1
	for _, r := range text {
		if n--; n == 0 {
			break
		}
		if column++; r == '\n' {
			line, column = line+1, 1
		}
	}
	return line, column
}
