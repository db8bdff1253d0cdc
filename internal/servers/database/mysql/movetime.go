package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// maxRowsPerUpdate keeps a statement small enough for the server to find its rows by their key.
const maxRowsPerUpdate = 200

// MoveTimeBack moves the rows that nobody has locked.
func (d *Database) MoveTimeBack(ctx context.Context, shift database.TimeShift) (database.MovedTime, error) {
	const attempts, pause = 4, 10 * time.Millisecond // a poll holds its locks only for a moment
	for attempt := 1; ; attempt++ {
		moves, err := d.moveTables(ctx, mover{shift: shift, skipsLockedRows: attempt == attempts})
		if err == nil {
			return database.SummarizeMoves(moves), nil
		}
		if !errors.Is(err, database.ErrTablesLocked) || attempt == attempts || wait.Sleep(ctx, pause) != nil {
			return database.MovedTime{}, fmt.Errorf("move the time of the database %s: %w", d.name, err)
		}
	}
}

// PassTime moves every row of every table, or none.
func (d *Database) PassTime(ctx context.Context, by, patience time.Duration) error {
	const pause = 5 * time.Millisecond
	for deadline := time.Now().Add(patience); ; {
		moves, err := d.moveTables(ctx, mover{shift: database.TimeShift{By: by}, isAllOrNothing: true})
		switch refused := database.SummarizeMoves(moves).Refused; {
		case errors.Is(err, database.ErrTablesLocked) && time.Now().Before(deadline):
			if err := wait.Sleep(ctx, pause); err != nil {
				return err
			}
		case errors.Is(err, database.ErrTablesLocked):
			return fmt.Errorf("%w for %v", err, patience)
		case err != nil:
			return fmt.Errorf("let time pass in the database %s: %w", d.name, err)
		case refused != "":
			return fmt.Errorf("%w, because %s", database.ErrTimeIsFixed, refused)
		default:
			return nil
		}
	}
}

// mover moves tables in one transaction. It never waits for a lock, so it cannot cause a deadlock.
type mover struct {
	shift                           database.TimeShift
	isAllOrNothing, skipsLockedRows bool

	tx     *sql.Tx
	schema string
	clocks clocks
}

func (d *Database) moveTables(ctx context.Context, m mover) (moves []database.TableMove, err error) {
	tables, tablesErr := listTables(ctx, d.server.admin, d.name)
	obstacleOf, obstaclesErr := d.findObstacles(ctx)
	m.schema = d.name
	if m.clocks, err = d.readClocks(ctx); cmp.Or(err, tablesErr, obstaclesErr) != nil {
		return nil, cmp.Or(err, tablesErr, obstaclesErr)
	}
	// Only the first level also locks the gaps between the rows, and so keeps writers out.
	level := map[bool]sql.IsolationLevel{true: sql.LevelRepeatableRead, false: sql.LevelReadCommitted}[m.isAllOrNothing]
	if m.tx, err = d.server.admin.BeginTx(ctx, &sql.TxOptions{Isolation: level}); err != nil {
		return nil, err
	}
	defer func() { _ = m.tx.Rollback() }() // it does nothing after a commit
	var id uint32
	if err := m.tx.QueryRowContext(ctx, "SELECT CONNECTION_ID()").Scan(&id); err != nil {
		return nil, err
	}
	if !d.server.IsManaged() {
		d.log.ignoreSession(id)
	}
	for _, t := range tables {
		if !slices.ContainsFunc(t.columns, column.canMove) || m.shift.Skips(t.name) {
			continue
		}
		move, err := m.moveTable(ctx, t, obstacleOf(t.name))
		if hasErrorNumber(err, errorLockTimeout, errorLockedNoWait, errorDeadlock) {
			return nil, fmt.Errorf("%w: %s was locked", database.ErrTablesLocked, t.name)
		} else if err != nil {
			return nil, err
		}
		moves = append(moves, move)
	}
	if m.isAllOrNothing && database.SummarizeMoves(moves).Refused != "" {
		return moves, nil
	}
	return moves, m.tx.Commit()
}

// findObstacles returns a function that says how the target would notice an update of a table, or returns "".
func (d *Database) findObstacles(ctx context.Context) (func(table string) string, error) {
	triggers, err := queryTexts(ctx, d.server.admin, "SELECT event_object_table, trigger_name FROM information_schema.triggers WHERE event_manipulation = 'UPDATE' AND trigger_schema = "+quoteText(d.name))
	var readers []process
	if err == nil && !d.server.IsManaged() {
		readers, err = d.server.listProcesses(ctx, fmt.Sprintf("%s AND user = %s AND id <> %d", readsLogSQL, quoteText(d.server.user), d.log.ownSessionID()))
	}
	return func(table string) string {
		switch {
		case len(readers) > 0:
			return "a reader of the binary log would receive the change"
		case slices.ContainsFunc(triggers, func(row []string) bool { return row[0] == table && !strings.HasPrefix(row[1], gateTriggerPrefix) }):
			return "a trigger would fire"
		}
		return ""
	}, err
}

func (m mover) moveTable(ctx context.Context, t table, obstacle string) (database.TableMove, error) {
	move := database.TableMove{Table: t.name, DueByColumn: map[string]time.Duration{}}
	locking := " FOR UPDATE NOWAIT"
	if m.skipsLockedRows {
		locking = " FOR UPDATE SKIP LOCKED"
	}
	var found []timedRow
	var err error
	if !m.isAllOrNothing { // a table without times is then not locked at all
		if found, err = m.readRows(ctx, t, ""); err != nil || len(found) == 0 {
			return move, err
		}
	}
	free := found
	if obstacle == "" || m.isAllOrNothing {
		if free, err = m.readRows(ctx, t, locking); err != nil {
			return move, err
		}
	}
	if !m.skipsLockedRows {
		found = free
	}
	for _, row := range found {
		for name, due := range row.dueByColumn {
			move.DueByColumn[name] = min(cmp.Or(move.DueByColumn[name], due), due)
		}
	}
	if obstacle != "" && len(found) > 0 {
		move.Obstacle = obstacle
		return move, nil
	}
	if len(free) < len(found) && countFuture(free) < countFuture(found) {
		move.Obstacle = "another session has locked rows whose time has not come"
	}
	move.MovedColumns, err = m.update(ctx, t, free)
	if isRefusal(err) && !hasErrorNumber(err, errorLockTimeout, errorDeadlock) {
		move.MovedColumns, move.Obstacle = nil, "the server answered: "+refusalText(err)
		_, err = m.tx.ExecContext(ctx, "ROLLBACK TO SAVEPOINT outboxtest")
	}
	return move, err
}

func countFuture(list []timedRow) (n int) {
	for _, row := range list {
		n += min(1, len(row.dueByColumn))
	}
	return n
}

// readRows returns the rows that have a time to move.
func (m mover) readRows(ctx context.Context, t table, locking string) (list []timedRow, err error) {
	columns := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return !c.isPrimary && !c.canHoldTime() })
	liveSince := m.shift.LiveSince
	if m.shift.HoldsEvents != nil && m.shift.HoldsEvents(t.name) {
		liveSince = time.Time{}
	}
	query := "SELECT " + joinNames(table{columns: columns}.namesOf(func(column) bool { return true })) + " FROM " + qualified(m.schema, t.name) + locking
	hasKey := len(t.key()) > 0
	err = forEachRow(ctx, m.tx, query, func(r *rows) {
		row, isLive := m.clocks.describeRow(columns, r.raw, m.shift.By, liveSince)
		if isLive || len(row.movedColumns) == 0 || m.isLeased(t, columns, r.raw) != m.shift.OnlyLeased {
			return
		}
		var conditions []string
		for i, c := range columns {
			if c.isPrimary || !hasKey && c.dataType != "float" && c.dataType != "double" {
				conditions = append(conditions, quoteName(c.name)+" <=> "+r.literal(i))
			}
		}
		row.condition = "(" + cmp.Or(strings.Join(conditions, " AND "), "TRUE") + ")"
		list = append(list, row)
	})
	return list, err
}

func (m mover) isLeased(t table, columns []column, values [][]byte) bool {
	for i, col := range columns {
		for _, l := range m.shift.LeasesIn(t.name, col.name) {
			if at, _ := m.clocks.timeIn(col, string(values[i]), m.clocks.now()); !at.Before(l.From) && !at.After(l.Until) {
				return true
			}
		}
	}
	return false
}

// update moves the rows, and returns the columns in which a value has moved.
func (m mover) update(ctx context.Context, t table, list []timedRow) (moved []string, err error) {
	conditionsByAssignments := map[string][]string{}
	for _, row := range list {
		if conditionsByAssignments[row.assignments] == nil {
			moved = append(moved, row.movedColumns...)
		}
		conditionsByAssignments[row.assignments] = append(conditionsByAssignments[row.assignments], row.condition)
	}
	if _, err := m.tx.ExecContext(ctx, "SAVEPOINT outboxtest"); err != nil {
		return nil, err
	}
	for assignments, conditions := range conditionsByAssignments {
		// Rows without a key are told by their times, so equal ones must be in one statement.
		for some := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(conditions))), maxRowsPerUpdate) {
			if _, err := m.tx.ExecContext(ctx, "UPDATE "+qualified(m.schema, t.name)+" SET "+assignments+" WHERE "+strings.Join(some, " OR ")); err != nil {
				return nil, err
			}
		}
	}
	return moved, nil
}

// StoredTimes returns the times in the tables for which include is true.
func (d *Database) StoredTimes(ctx context.Context, include func(table string) bool) (map[database.StoredTime]bool, error) {
	tables, err := listTables(ctx, d.server.admin, d.name)
	times, now := map[database.StoredTime]bool{}, d.Now()
	for _, t := range tables {
		if !include(t.name) {
			continue
		}
		query := "SELECT * FROM " + qualified(d.name, t.name)
		if key := t.key(); len(key) > 0 {
			query += " ORDER BY " + quoteName(key[0]) + " DESC"
		}
		if readErr := forEachRow(ctx, d.server.admin, fmt.Sprint(query, " LIMIT ", database.MaxRowsWithTimes), func(r *rows) {
			for i, raw := range r.raw {
				text := string(raw)
				if r.columns[i].DatabaseTypeName() == "TIMESTAMP" {
					text += "+00"
				}
				for _, at := range database.TimesIn(text, now) {
					times[database.StoredTime{Table: t.name, Root: t.name, Column: r.columns[i].Name(), At: at}] = true
				}
			}
		}); readErr != nil && !isRefusal(readErr) {
			return nil, fmt.Errorf("read the times in the database %s: %w", d.name, readErr)
		}
	}
	return times, err
}
