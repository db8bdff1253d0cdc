package target

import (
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

// applySchemaFile applies the target's schema file i.
func applySchemaFile(ctx context.Context, conn *pgx.Conn, t targets.Target, i int) error {
	roles, err := postgres.ListRoles(ctx, conn)
	if err != nil {
		return err
	}
	parts, problem := sqlfile.Parts(t.SchemaSQL[i], roles)
	if problem != nil {
		return schemaFileError(t, i, *problem)
	}
	for _, part := range parts {
		if _, err := conn.Exec(ctx, part.SQL); err != nil {
			return schemaFileError(t, i, problemOfRejectedSQL(err, part.Offset))
		}
	}
	return postgres.RestoreSearchPath(ctx, conn)
}

// problemOfRejectedSQL describes an error for the part of a file that begins after so many characters. The position is 0 if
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
