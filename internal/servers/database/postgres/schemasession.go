package postgres

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// These are SQLSTATE codes of PostgreSQL.
const (
	codeRefusedInTransaction = "25001" // such as CREATE INDEX CONCURRENTLY, or a slot after a write
	codeCommitInProcedure    = "2D000"
	codeUncommittedEnumValue = "55P04"
	codePendingTriggerEvents = "55006"
	codeTooManyLocks         = "53200"
	codeDuplicateObject      = "42710"
	codeUndefinedSchema      = "3F000"
	codeDuplicateSchema      = "42P06"
	codeUndefinedTable       = "42P01"
	codeUndefinedObject      = "42704"
	codeUndefinedFunction    = "42883"
	codeInvalidValue         = "22023"
	codeInvalidName          = "42602"
	codeMissingPrivilege     = "42501"
	codeFixedSetting         = "55P02"
)

// schemaSession sends the statements of schema files one at a time. A file for psql expects each statement to commit
// alone. A file for a migration tool expects one transaction, for SET LOCAL, LOCK or a deferred constraint. Few files say
// which they are, so the statements share a transaction until one of them cannot run in it.
type schemaSession struct {
	conn            *pgconn.PgConn
	isServerManaged bool
	// hasSharedTransaction is true while a transaction is open that the session has begun, and not the file.
	hasSharedTransaction bool
}

func (s *schemaSession) run(ctx context.Context, statement sqlfile.Statement) error {
	isInFilesTransaction := !s.hasSharedTransaction && s.isInTransaction()
	switch {
	case statement.Kind == sqlfile.CreateRole && s.isServerManaged:
		// An earlier template on this server, or an isolated login, may have left the role behind.
		_, err := s.try(ctx, statement, codeDuplicateObject)
		return err
	case statement.Kind == sqlfile.Dispensable:
		_, err := s.try(ctx, statement, codeDuplicateSchema, codeUndefinedSchema, codeUndefinedTable, codeUndefinedObject, codeUndefinedFunction)
		return err
	case statement.Kind == sqlfile.CopyFromStdin && !isInFilesTransaction: // its rows can be read only once
		_, err := s.try(ctx, statement)
		return err
	case statement.Kind != sqlfile.TransactionControl && !isInFilesTransaction:
		isUndone, err := s.try(ctx, statement, codeRefusedInTransaction, codeCommitInProcedure, codeUncommittedEnumValue, codePendingTriggerEvents, codeTooManyLocks)
		if !isUndone {
			return err
		}
	}
	if err := s.commit(ctx); err != nil {
		return err
	}
	return s.send(ctx, statement)
}

// try runs a statement in a transaction. If the statement fails with one of the codes, try undoes it and nothing else.
func (s *schemaSession) try(ctx context.Context, statement sqlfile.Statement, codes ...string) (isUndone bool, _ error) {
	begin := "SAVEPOINT outboxtest"
	if !s.isInTransaction() {
		begin, s.hasSharedTransaction = "BEGIN; "+begin, true
	}
	if err := s.exec(ctx, begin); err != nil {
		return false, err
	}
	err := s.send(ctx, statement)
	if err == nil {
		return false, s.exec(ctx, "RELEASE outboxtest")
	}
	if refusal, ok := errors.AsType[*pgconn.PgError](err); !ok || !slices.Contains(codes, refusal.Code) {
		return false, err
	}
	err = s.exec(ctx, "ROLLBACK TO outboxtest; RELEASE outboxtest")
	return err == nil, err
}

// commit ends the shared transaction, if there is one.
func (s *schemaSession) commit(ctx context.Context) error {
	if !s.hasSharedTransaction {
		return nil
	}
	s.hasSharedTransaction = false
	return s.exec(ctx, "COMMIT")
}

func (s *schemaSession) isInTransaction() bool { return s.conn.TxStatus() != 'I' }

func (s *schemaSession) send(ctx context.Context, statement sqlfile.Statement) error {
	if statement.Kind != sqlfile.CopyFromStdin {
		return s.exec(ctx, statement.SQL)
	}
	_, err := s.conn.CopyFrom(ctx, statement.AllRows(), statement.SQL)
	return err
}

func (s *schemaSession) exec(ctx context.Context, sql string) error {
	return s.conn.Exec(ctx, sql).Close()
}
