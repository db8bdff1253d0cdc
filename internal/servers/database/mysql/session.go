package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// session is a [database.Session], and the core of a [database.Client]. It is one connection that is never replaced.
type session struct {
	name string
	pool *sql.DB
	conn *sql.Conn
}

func openSession(ctx context.Context, c connector, name string) (*session, error) {
	pool := sql.OpenDB(c)
	conn, err := pool.Conn(ctx)
	if err != nil {
		return nil, errors.Join(err, pool.Close())
	}
	return &session{name: name, pool: pool, conn: conn}, nil
}

// OpenSession opens a session with the server's own defaults, as the user's client would get it.
func (d *Database) OpenSession(ctx context.Context) (database.Session, error) {
	s, err := openSession(ctx, d.server.ownConnector("USE "+quoteName(d.name)), d.name)
	if err != nil {
		return nil, fmt.Errorf("connect to the database %s: %w", d.name, err)
	}
	return s, nil
}

func (s *session) DatabaseName() string { return s.name }

func (s *session) Close() { _, _ = s.conn.Close(), s.pool.Close() } // the session is no longer needed

func (s *session) Exec(ctx context.Context, statement string) error {
	_, err := s.conn.ExecContext(ctx, statement)
	return err
}

// reenter enters the database again, which a restore may have dropped and created.
func (s *session) reenter(ctx context.Context) error { return s.Exec(ctx, "USE "+quoteName(s.name)) }

// isInTransaction asks in a way that both kinds know: the characteristics of a transaction cannot change while it is open.
func (s *session) isInTransaction(ctx context.Context) (bool, error) {
	const errorTransactionInProgress = 1568
	err := s.Exec(ctx, "SET TRANSACTION READ WRITE")
	if hasErrorNumber(err, errorTransactionInProgress) {
		return true, nil
	}
	return false, err
}

func (s *session) Run(ctx context.Context, statements string) (map[string]string, error) {
	row, err := s.firstRowOfLastResult(ctx, statements)
	if isRefusal(err) {
		return nil, database.Refused(err)
	} else if err != nil {
		return nil, err
	}
	isOpen, err := s.isInTransaction(ctx)
	if isOpen {
		err = database.ErrOpenTransaction
	}
	return row, err
}

func (s *session) firstRowOfLastResult(ctx context.Context, statements string) (map[string]string, error) {
	if err := s.reenter(ctx); err != nil {
		return nil, err
	}
	r, err := queryRows(ctx, s.conn, statements)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	row := map[string]string{}
	for hasMore := true; hasMore; hasMore = r.result.NextResultSet() {
		if r.columns = nil; !r.Next() {
			continue
		}
		clear(row)
		for i, value := range r.raw {
			if value != nil {
				row[r.columns[i].Name()] = valueText(r.columns[i].DatabaseTypeName(), value)
			}
		}
	}
	return row, r.Err()
}

func (s *session) ApplySchemaFiles(ctx context.Context, files []io.Reader) error {
	lastCleanStart, isOpen := 0, false // the last file that began outside a transaction
	for i, file := range files {
		if !isOpen {
			lastCleanStart = i
		}
		for statement, problem := range sqlfile.StreamMySQL(file) {
			if problem != nil {
				return &database.SchemaError{File: i, Problem: *problem}
			}
			if err := s.Exec(ctx, statement.SQL); err != nil {
				return &database.SchemaError{File: i, Problem: problemOfRejectedSQL(err, statement)}
			}
		}
		var err error
		if isOpen, err = s.isInTransaction(ctx); err != nil {
			return err
		}
	}
	if isOpen {
		return database.OpenTransactionError(lastCleanStart)
	}
	return s.Exec(ctx, "SET autocommit = 1") // a dump may have turned it off
}

// lineOfStatementPattern matches the end of a syntax error. The server counts the lines of the statement, and not of the file.
var lineOfStatementPattern = lazyregexp.New(` at line (\d+)( \(error \d+\))$`)

func problemOfRejectedSQL(err error, statement sqlfile.Statement) sqlfile.Problem {
	p := sqlfile.Problem{Position: statement.Offset + 1, What: refusalText(err),
		Fix: "correct the SQL: the command mysql must be able to apply the files, in this order, to an empty database"}
	if match := lineOfStatementPattern.FindStringSubmatch(p.What); match != nil {
		line, _ := strconv.Atoi(match[1]) // these are digits
		lines := strings.SplitAfter(statement.SQL, "\n")
		p.Position += utf8.RuneCountInString(strings.Join(lines[:min(max(line, 1), len(lines))-1], ""))
		p.What = strings.TrimSuffix(p.What, match[0]) + match[2]
	}
	return p
}

func (s *session) CountOtherSessions(ctx context.Context) (n int, err error) {
	err = s.conn.QueryRowContext(ctx, "SELECT COUNT(*) FROM information_schema.processlist WHERE db = DATABASE() AND "+isForeignSQL+" AND NOT "+readsLogSQL).Scan(&n)
	return n, err
}
