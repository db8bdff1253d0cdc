package database

import (
	"context"
	"errors"
	"io"

	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// Session is a direct connection that may write.
type Session interface {
	// DatabaseName returns the name of the session's database.
	DatabaseName() string
	// ApplySchemaFiles applies files as the engine's own client would. A file's mistake is a [*SchemaError].
	ApplySchemaFiles(ctx context.Context, files []io.Reader) error
	// Run runs one or more statements, and returns the first row of the last result that has one, without its NULLs. The
	// statements' own failure is a [*RefusedError] or [ErrOpenTransaction].
	Run(ctx context.Context, sql string) (firstRow map[string]string, err error)
	// CountOtherSessions returns how many other clients are connected to the same database.
	CountOtherSessions(ctx context.Context) (int, error)
	Close()
}

// ErrOpenTransaction means that statements have begun a transaction, and not ended it.
var ErrOpenTransaction = errors.New("a transaction is still open")

// RefusedError is the server's answer to a statement that it does not accept.
type RefusedError struct{ error }

// Refused marks an error as the server's answer.
func Refused(err error) error { return &RefusedError{err} }

func (e *RefusedError) Unwrap() error { return e.error }

// SchemaError is a problem in the schema file with this index.
type SchemaError struct {
	File int
	sqlfile.Problem
}

func (e *SchemaError) Error() string { return e.What }

// OpenTransactionError returns the error for a schema file that does not end its transaction.
func OpenTransactionError(file int) error {
	return &SchemaError{file, sqlfile.Problem{What: "it leaves a transaction open, whose changes would be lost", Fix: "end it with COMMIT"}}
}

// Client is the single connection of one of the harness's own roles. It goes through the role's proxy.
type Client interface {
	Begin(ctx context.Context) error
	Exec(ctx context.Context, sql string) error
	// QueryText runs one statement, and returns the first value of its result, or "".
	QueryText(ctx context.Context, sql string) (string, error)
	// ApplyNewEvents writes an effect for each event whose id the consumer has not seen, in the tables of the built-in consumer.
	// It needs a fixed number of statements, or else a large bundle would be redelivered again and again while it is applied.
	ApplyNewEvents(ctx context.Context, consumer string, ids []string, orderByID map[string]string) error
	Commit(ctx context.Context) error
	Rollback(ctx context.Context) error
	Close()
}
