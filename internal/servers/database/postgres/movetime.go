package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

const (
	// moveLockTimeout is far below the server's deadlock_timeout, so the harness gives way before the server would abort
	// a transaction of the target.
	moveLockTimeout = 10 * time.Millisecond
	// moveAttempts is how often a table is tried while some of it is locked. A poll holds its locks only for a moment.
	moveAttempts = 4
)

// MoveTimeBack moves the timestamps in the database's rows back in one transaction, so that the target's leases and
// retry delays end. No trigger or rule fires, no replication slot of the target receives the change, and
// [Database.Commits] leaves the transaction out. A table for which that cannot be had is named in the result, and is
// no error.
func (d *Database) MoveTimeBack(ctx context.Context, shift database.TimeShift) (database.MovedTime, error) {
	tables, err := d.moveTables(ctx, shift, nil)
	if err != nil {
		return database.MovedTime{}, fmt.Errorf("move the time of the database %s: %w", d.name, err)
	}
	return summarizeMoves(tables), nil
}

// PassTime is like [Database.MoveTimeBack], but it moves every row of every table, or none. Rows of different ages
// could make a correct target reorder or skip events. It therefore waits for the transactions that have written or
// locked rows, for about as long as patience says.
func (d *Database) PassTime(ctx context.Context, by, patience time.Duration) error {
	// The target's statements queue up behind a lock request, and an open transaction may be waiting for one of them.
	// So the waits are short at first.
	locks := tableLocks{timeout: 250 * time.Millisecond}
	for deadline := time.Now().Add(patience); ; {
		moves, err := d.moveTables(ctx, database.TimeShift{By: by}, &locks)
		switch {
		case hasErrorCode(err, codeLockNotAvailable) && time.Now().Before(deadline):
			locks.timeout = min(locks.timeout, max(moveLockTimeout, time.Until(deadline)))
		case hasErrorCode(err, codeLockNotAvailable):
			return fmt.Errorf("%w: %s was locked for %v", database.ErrTablesLocked, locks.contested.Name, patience)
		case hasErrorCode(err, codeInsufficientPrivilege):
			return fmt.Errorf("%w: %w", database.ErrTimeIsFixed, err)
		case err != nil:
			return fmt.Errorf("let time pass in the database %s: %w", d.name, err)
		case summarizeMoves(moves).Refused != "":
			return fmt.Errorf("%w, because %s", database.ErrTimeIsFixed, summarizeMoves(moves).Refused)
		default:
			return nil
		}
	}
}

// tableLocks keeps writers out of all tables. It waits only for one table, and holds no other lock meanwhile, so that it
// cannot cause a deadlock.
type tableLocks struct {
	// contested is the table that the last attempt could not lock, and timeout is how long the next attempt waits for it.
	contested timedTable
	timeout   time.Duration
}

func (l *tableLocks) acquire(ctx context.Context, tx pgx.Tx, tables []timedTable) error {
	lock := func(t timedTable, timeout time.Duration) error {
		_, err := tx.Exec(ctx, fmt.Sprintf("SET LOCAL lock_timeout = %d; LOCK TABLE ONLY %s IN EXCLUSIVE MODE; SET LOCAL lock_timeout = %d",
			timeout.Milliseconds(), pgx.Identifier{t.Schema, t.Name}.Sanitize(), moveLockTimeout.Milliseconds()))
		if err != nil {
			l.contested = t
		}
		return err
	}
	if i := slices.IndexFunc(tables, func(t timedTable) bool { return t.Schema == l.contested.Schema && t.Name == l.contested.Name }); i >= 0 {
		if err := lock(tables[i], l.timeout); err != nil {
			l.timeout *= 2
			return err
		}
	}
	for _, t := range tables {
		if err := lock(t, moveLockTimeout); err != nil {
			return err
		}
	}
	return nil
}

// moveTables moves the tables in one transaction. If locks is not nil, it moves all of them or none.
func (d *Database) moveTables(ctx context.Context, shift database.TimeShift, locks *tableLocks) ([]tableMove, error) {
	clocks, err := d.readClocks(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := d.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer closeConn(conn)
	tx, err := beginQuietly(ctx, conn)
	if err != nil {
		return nil, err
	}
	tables, err := listTimedTables(ctx, tx, d.commitSlot())
	if err == nil && locks != nil {
		err = locks.acquire(ctx, tx, tables)
	}
	if err != nil {
		return nil, err
	}
	var moves []tableMove
	// No row of a dump holds an event of the trial back, and moving them all would take seconds.
	inLargeTable := map[bool]string{true: d.server.notFromBaseSQL(), false: "true"}[locks == nil]
	for _, table := range tables {
		if shift.Skips(table.Name) {
			continue
		}
		move, err := moveTable(ctx, tx, table, newTimeStatements(table, clocks, shift, inLargeTable))
		if err != nil {
			return nil, err
		}
		moves = append(moves, move)
	}
	if locks != nil && summarizeMoves(moves).Refused != "" {
		return moves, tx.Rollback(ctx)
	}
	// The id is noted before the commit, because another goroutine may read the commits at any time. A mark in the
	// write-ahead log would reach the target's slots.
	var id *uint32
	if err := tx.QueryRow(ctx, "SELECT pg_current_xact_id_if_assigned()::xid").Scan(&id); err != nil {
		return nil, err
	}
	if id != nil {
		d.ownTransactions.Store(*id, true)
	}
	return moves, tx.Commit(ctx)
}

// beginQuietly begins a transaction that hardly waits for a lock. If the login has the right, ordinary triggers and
// rules are off in it.
func beginQuietly(ctx context.Context, conn *pgx.Conn) (pgx.Tx, error) {
	// A deferred constraint has to fail in the savepoint of its table, and a row security policy must not hide rows.
	return conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: fmt.Sprintf(`BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE;
		SET LOCAL lock_timeout = %d; SET LOCAL row_security = off; SET LOCAL jit = off; SET CONSTRAINTS ALL IMMEDIATE;
		DO $$ BEGIN SET LOCAL session_replication_role = replica; EXCEPTION WHEN insufficient_privilege THEN END $$`,
		moveLockTimeout.Milliseconds())})
}

// tableMove is what happened to one table.
type tableMove struct {
	table timedTable
	// found describes the rows that should move, and moved those that did.
	found, moved timedRows
	// obstacle says why rows that matter did not move.
	obstacle string
}

// errRowsLocked rolls back an attempt that had to skip rows.
var errRowsLocked = errors.New("another session has locked rows whose time has not come")

// moveTable moves one table inside a savepoint. It returns an error only if the transaction cannot go on.
func moveTable(ctx context.Context, tx pgx.Tx, table timedTable, statements timeStatements) (tableMove, error) {
	for attempt := 1; ; attempt++ {
		move, isLast := tableMove{table: table}, attempt == moveAttempts
		err := pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error { return move.attempt(ctx, tx, statements, isLast) })
		refusal, isRefusal := errors.AsType[*pgconn.PgError](err)
		isLocked := errors.Is(err, errRowsLocked) || isRefusal && refusal.Code == codeLockNotAvailable
		switch {
		case isLocked && !isLast:
			time.Sleep(moveLockTimeout)
		case isRefusal && !tx.Conn().IsClosed():
			move.obstacle = "PostgreSQL answered: " + refusal.Message
			return move, nil
		default:
			return move, err
		}
	}
}

// attempt moves the table's rows. Only the last attempt settles for the rows that nobody has locked.
func (m *tableMove) attempt(ctx context.Context, tx pgx.Tx, statements timeStatements, isLast bool) (err error) {
	if m.found, err = queryTimedRows(ctx, tx, statements.find); err != nil || m.found.Count == 0 {
		return err
	}
	if m.obstacle = m.table.obstacle(); m.obstacle != "" {
		return nil
	}
	free, err := queryTimedRows(ctx, tx, statements.lock)
	if err != nil {
		return err
	}
	if free.Count < m.found.Count && !isLast {
		return errRowsLocked
	}
	if _, err := tx.Exec(ctx, statements.update, free.Addresses); err != nil {
		return err
	}
	if m.moved = free; free.Count < m.found.Count && free.FutureCount < m.found.FutureCount {
		m.obstacle = errRowsLocked.Error()
	}
	return nil
}

func summarizeMoves(moves []tableMove) database.MovedTime {
	var tables []database.TableMove
	for _, move := range moves {
		t := database.TableMove{Table: move.table.Name, Obstacle: move.obstacle, DueByColumn: map[string]time.Duration{}}
		for i, column := range move.table.movableColumns() {
			if move.moved.Count > 0 && move.moved.HasTime[i] {
				t.MovedColumns = append(t.MovedColumns, column.Name)
			}
			if move.found.Count > 0 && move.found.SecondsAhead[i] != 0 {
				t.DueByColumn[column.Name] = time.Duration(move.found.SecondsAhead[i] * float64(time.Second))
			}
		}
		tables = append(tables, t)
	}
	return database.SummarizeMoves(tables)
}
