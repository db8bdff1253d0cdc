package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Clock lets time pass in the rows of a database, for a target that is not on the clock that skips.
type Clock interface {
	// Now returns the time that the target's processes see, which is ahead of the real time once the clock has skipped.
	Now() time.Time
	// MoveTimeBack moves the timestamps in the rows back in one transaction, so that the target's leases and retry delays
	// end. No trigger fires, and no reader of the log receives the change. A table for which that cannot be had is named in the
	// result, and is no error.
	MoveTimeBack(ctx context.Context, shift TimeShift) (MovedTime, error)
	// PassTime is like MoveTimeBack, but it moves every row of every table, or none. Rows of different ages could make a correct
	// target reorder or skip events. It therefore waits for the transactions that have written or locked rows, for about as long
	// as patience says.
	PassTime(ctx context.Context, by, patience time.Duration) error
	// StoredTimes returns the times in the tables for which include is true. A time that is still there after a move was not
	// moved, whatever the reason. A table that cannot be read now is left out.
	StoredTimes(ctx context.Context, include func(table string) bool) (map[StoredTime]bool, error)
}

const (
	// TimestampReach is how far from the present a timestamp may be. A value beyond it, such as the year 1, 1970 or 9999,
	// stands for "not set" or "never", and the target may compare it for equality.
	TimestampReach = 10 * 365 * 24 * time.Hour
	// EpochReach is how far from the present a number may be and still count as a time. It is short, so that an amount
	// or a hash is hardly ever taken for one.
	EpochReach = 24 * time.Hour
	// MaxRowsWithTimes limits how many rows of a table [Clock.StoredTimes] searches. The newest rows come first.
	MaxRowsWithTimes = 2000
)

// TimeShift says how far [Clock.MoveTimeBack] moves the timestamps, and which rows it leaves alone. Tables are named
// as in [Change].
type TimeShift struct {
	By time.Duration
	// Skip reports whether a table is left alone. It may be nil.
	Skip func(table string) bool
	// In a table for which HoldsEvents is false, a row is left alone if it has a timestamp between LiveSince and now. A
	// living worker keeps writing its heartbeat, so real time would not age that row. If the harness aged it, a reaper
	// would rescue a job that is never rescued in production. A nil HoldsEvents is false for every table, and a zero
	// LiveSince protects no row.
	HoldsEvents func(table string) bool
	LiveSince   time.Time
	// Leased rows are left alone in any table. With OnlyLeased, all other rows are left alone instead.
	Leased     []LeasedRows
	OnlyLeased bool
}

// Skips reports whether no row of the table moves.
func (s TimeShift) Skips(table string) bool {
	if s.OnlyLeased {
		return !slices.ContainsFunc(s.Leased, func(l LeasedRows) bool { return l.Table == table })
	}
	return s.Skip != nil && s.Skip(table)
}

// LeasesIn returns the elements of Leased for one column.
func (s TimeShift) LeasesIn(table, column string) []LeasedRows {
	return slices.DeleteFunc(slices.Clone(s.Leased), func(l LeasedRows) bool { return l.Table != table || l.Column != column })
}

// LeasedRows are the rows whose column has a time within a span. A single value would not do, because their holder keeps changing it.
type LeasedRows struct {
	Table, Column string
	From, Until   time.Time
}

// MovedTime is the result of [Clock.MoveTimeBack]. It does not cover the rows that the [TimeShift] leaves alone.
type MovedTime struct {
	// Columns are the columns in which a value was moved, such as outbox.due_at. Future are the columns in which a value
	// was still in the future, whether or not it could be moved.
	Columns, Future []string
	// Due is how far in the future the nearest timestamp was, or 0 if none was in the future. If a table that could not
	// be moved has a timestamp in the future, only such tables count, because the caller has to wait for them.
	Due time.Duration
	// Refused says which tables could not be moved, and why. The other tables were moved all the same.
	Refused string
}

// With returns what this move and a move in another database have done together.
func (m MovedTime) With(other MovedTime) MovedTime {
	var dues, unmovedDues []time.Duration
	var reasons []string
	for _, move := range []MovedTime{m, other} {
		if move.Refused != "" {
			reasons = append(reasons, move.Refused)
		}
		if move.Due > 0 && move.Refused != "" {
			unmovedDues = append(unmovedDues, move.Due)
		} else if move.Due > 0 {
			dues = append(dues, move.Due)
		}
	}
	return MovedTime{
		Columns: sortedSet(slices.Concat(m.Columns, other.Columns)), Future: sortedSet(slices.Concat(m.Future, other.Future)),
		Due: cmp.Or(shortest(unmovedDues), shortest(dues)), Refused: strings.Join(reasons, "; "),
	}
}

// These errors say why [Clock.PassTime] has changed nothing.
var (
	// ErrTimeIsFixed means that the target would notice the change, or that its schema forbids it.
	ErrTimeIsFixed = errors.New("the timestamps cannot be moved")
	// ErrTablesLocked means that the target kept a transaction open.
	ErrTablesLocked = errors.New("the timestamps cannot be moved while a transaction keeps its locks")
)

// TableMove is what a move has done to one table.
type TableMove struct {
	Table        string
	MovedColumns []string
	// DueByColumn holds the distance to each column's nearest time in the future, if it had one.
	DueByColumn map[string]time.Duration
	// Obstacle says why rows that matter did not move.
	Obstacle string
}

// SummarizeMoves returns what the moves of a database's tables have done together.
func SummarizeMoves(moves []TableMove) (result MovedTime) {
	var dues, unmovedDues []time.Duration
	tablesByObstacle := map[string][]string{}
	for _, move := range moves {
		for _, column := range move.MovedColumns {
			result.Columns = append(result.Columns, move.Table+"."+column)
		}
		for column, due := range move.DueByColumn {
			result.Future, dues = append(result.Future, move.Table+"."+column), append(dues, due)
			if move.Obstacle != "" {
				unmovedDues = append(unmovedDues, due)
			}
		}
		if move.Obstacle != "" {
			tablesByObstacle[move.Obstacle] = append(tablesByObstacle[move.Obstacle], move.Table)
		}
	}
	var reasons []string
	for _, obstacle := range slices.Sorted(maps.Keys(tablesByObstacle)) {
		reasons = append(reasons, fmt.Sprintf("%s (%s)", obstacle, strings.Join(sortedSet(tablesByObstacle[obstacle]), ", ")))
	}
	result.Columns, result.Future = sortedSet(result.Columns), sortedSet(result.Future)
	result.Due, result.Refused = cmp.Or(shortest(unmovedDues), shortest(dues)), strings.Join(reasons, "; ")
	return result
}

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// shortest returns 0 for an empty list.
func shortest(list []time.Duration) time.Duration {
	if len(list) == 0 {
		return 0
	}
	return slices.Min(list)
}

// StoredTime is a time that a column holds in any form. See [TimesIn].
type StoredTime struct {
	// Table is named as in [Change]. For a partition, Root is the partitioned table, and otherwise the same as Table.
	Table, Root, Column string
	// At is in UTC, so that equal times are equal values.
	At time.Time
}

// Name returns the column as the target's statements know it, such as outbox.meta.
func (s StoredTime) Name() string { return s.Root + "." + s.Column }

// MovedBack returns what a move makes of the time.
func (s StoredTime) MovedBack(by time.Duration) StoredTime {
	s.At = s.At.Add(-by)
	return s
}
