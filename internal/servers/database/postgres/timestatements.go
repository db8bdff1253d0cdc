package postgres

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

const (
	// nowSQL is the present in seconds since 1970. The start of the transaction would not do, because a heartbeat that
	// was written since then would lie in the future.
	nowSQL = "date_part('epoch', clock_timestamp())"
)

// clocks describes the clocks from which the target may have taken its timestamps.
type clocks struct {
	now time.Time
	// serverAhead is how far the server's clock is ahead of this machine's.
	serverAhead time.Duration
	// serverZone and localZone are the offsets from UTC, in seconds, of a session's default zone and of this machine's.
	serverZone, localZone int
}

func (d *Database) readClocks(ctx context.Context) (c clocks, err error) {
	if c.serverAhead, err = d.clockOffset(ctx); err != nil {
		return c, err
	}
	c.now = d.Now()
	_, c.localZone = c.now.Zone()
	err = d.Conn().QueryRow(ctx, "SELECT date_part('timezone', now())::int").Scan(&c.serverZone)
	return c, err
}

// timeStatements are the statements that move the time of one table.
type timeStatements struct {
	// find and lock return a [timedRows]. The statement lock covers only the rows that it could lock at once.
	find, lock string
	// update moves the rows whose addresses are in $1.
	update string
}

// timedRows describes the rows of a table that have a time to move.
type timedRows struct {
	// Count is the number of the rows. FutureCount is the number of those that have a time in the future.
	Count, FutureCount int
	// Addresses is an array of the rows' ctid, as text.
	Addresses string
	// HasTime and SecondsAhead have an element for each movable column. SecondsAhead is the distance to the column's
	// nearest time in the future, or 0.
	HasTime      []bool
	SecondsAhead []float64
}

func queryTimedRows(ctx context.Context, tx pgx.Tx, sql string) (timedRows, error) {
	rows, err := tx.Query(ctx, sql, pgx.QueryExecModeExec)
	if err != nil {
		return timedRows{}, err
	}
	return pgx.CollectOneRow(rows, pgx.RowToStructByPos[timedRows])
}

// newTimeStatements takes a further condition for the rows of a large table.
func newTimeStatements(table timedTable, c clocks, shift database.TimeShift, inLargeTable string) timeStatements {
	var aheads, names, hasTime, nearest, assignments []string
	for i, column := range table.movableColumns() {
		name := fmt.Sprintf("ahead%d", i)
		names = append(names, name)
		aheads = append(aheads, fmt.Sprintf("%s - %s AS %s", c.secondsSQL(column), nowSQL, name))
		hasTime = append(hasTime, fmt.Sprintf("count(%s) > 0", name))
		nearest = append(nearest, fmt.Sprintf("coalesce(min(%[1]s) FILTER (WHERE %[1]s > 0), 0)", name))
		assignments = append(assignments, c.assignmentSQL(column, shift.By))
	}
	var times, live []string
	for _, column := range table.Columns {
		if !column.IsFixed {
			times = append(times, c.secondsSQL(column))
		}
		live = append(live, c.isLiveSQL(column, shift.LiveSince))
	}
	condition := fmt.Sprintf("coalesce(%s) IS NOT NULL", strings.Join(times, ", "))
	if !shift.LiveSince.IsZero() && (shift.HoldsEvents == nil || !shift.HoldsEvents(table.Name)) {
		condition += fmt.Sprintf(" AND (%s) IS NOT TRUE", strings.Join(live, " OR "))
	}
	condition += fmt.Sprintf(" AND %s = %t", c.isLeasedSQL(table, shift), shift.OnlyLeased)
	if table.EstimatedRows > database.ManyRows {
		condition = inLargeTable + " AND " + condition
	}
	target := "ONLY " + pgx.Identifier{table.Schema, table.Name}.Sanitize() + " AS t"
	describe := func(addresses, locking string) string {
		return fmt.Sprintf(`SELECT count(*), count(*) FILTER (WHERE greatest(%s) > 0), %s, ARRAY[%s], ARRAY[%s]
			FROM (SELECT ctid, %s FROM %s WHERE %s %s) timed`,
			strings.Join(names, ", "), addresses, strings.Join(hasTime, ", "), strings.Join(nearest, ", "),
			strings.Join(aheads, ", "), target, condition, locking)
	}
	return timeStatements{
		find:   describe("''", ""),
		lock:   describe("coalesce(array_agg(ctid), '{}')::text", "FOR NO KEY UPDATE SKIP LOCKED"),
		update: fmt.Sprintf("UPDATE %s SET %s WHERE ctid = ANY ($1::text::tid[])", target, strings.Join(assignments, ", ")),
	}
}

func (c timedColumn) quotedName() string { return quoteName(c.Name) }

// secondsSQL returns an expression for the column's time in seconds since 1970. It is NULL if the value is no time.
func (c clocks) secondsSQL(column timedColumn) string {
	value := "t." + column.quotedName()
	if column.Kind == epochTime {
		return c.byUnitSQL(value, func(unit time.Duration) string { return fmt.Sprintf("%s::float8 / %d", value, time.Second/unit) })
	}
	seconds := fmt.Sprintf("date_part('epoch', %s)", value)
	inUTC := seconds
	if column.Kind == zonelessTime {
		// The value does not say in which zone it was written. Leases are short and zones are far apart, so the zone that
		// puts it nearest to the present is taken.
		inUTC = fmt.Sprintf("(SELECT %[1]s - z.shift FROM (VALUES (0), (%[2]d), (%[3]d)) z (shift) ORDER BY abs(%[1]s - z.shift - %[4]d) LIMIT 1)",
			seconds, c.serverZone, c.localZone, c.now.Unix())
	}
	return fmt.Sprintf("CASE WHEN %s BETWEEN %d AND %d THEN %s END", seconds, c.now.Add(-database.TimestampReach).Unix(), c.now.Add(database.TimestampReach).Unix(), inUTC)
}

// byUnitSQL returns an expression that chooses the result for the unit in which the number is near the present. It
// is NULL if there is no such unit.
func (c clocks) byUnitSQL(number string, result func(unit time.Duration) string) string {
	var sql strings.Builder
	for _, unit := range []time.Duration{time.Second, time.Millisecond, time.Microsecond, time.Nanosecond} {
		fmt.Fprintf(&sql, " WHEN %s BETWEEN %d AND %d THEN %s", number,
			c.now.Add(-database.EpochReach).UnixNano()/int64(unit), c.now.Add(database.EpochReach).UnixNano()/int64(unit), result(unit))
	}
	return "CASE" + sql.String() + " END"
}

// assignmentSQL returns the part of an UPDATE that moves the column back. A value that is no time stays as it is.
func (c clocks) assignmentSQL(column timedColumn, by time.Duration) string {
	value := "t." + column.quotedName()
	moved := fmt.Sprintf("CASE WHEN %s IS NOT NULL THEN %s - interval '%f seconds' END", c.secondsSQL(column), value, by.Seconds())
	if column.Kind == epochTime {
		moved = c.byUnitSQL(value, func(unit time.Duration) string { return fmt.Sprintf("%s - %d", value, int64(by/unit)) })
	}
	return fmt.Sprintf("%s = coalesce(%s, %s)", column.quotedName(), moved, value)
}

// isLeasedSQL returns a condition for the rows of [database.TimeShift.Leased]. It is never NULL.
func (c clocks) isLeasedSQL(table timedTable, shift database.TimeShift) string {
	spans := []string{"false"}
	for _, column := range table.Columns {
		for _, l := range shift.LeasesIn(table.Name, column.Name) {
			spans = append(spans, fmt.Sprintf("%s BETWEEN %f AND %f", c.secondsSQL(column), float64(l.From.UnixMicro())/1e6, float64(l.Until.UnixMicro())/1e6))
		}
	}
	return fmt.Sprintf("coalesce(%s, false)", strings.Join(spans, " OR "))
}

// isLiveSQL returns a condition that holds if the column's time is between since and the present, by the clock of the
// server or of this machine. A value in whole seconds was probably rounded, so it may be a second off.
func (c clocks) isLiveSQL(column timedColumn, since time.Time) string {
	earliest := float64(since.Add(min(c.serverAhead, 0)).UnixMicro()) / 1e6
	return fmt.Sprintf(`(SELECT s.at BETWEEN %f - (s.at = floor(s.at))::int AND %s + %f + (s.at = floor(s.at))::int FROM (SELECT %s) s (at))`,
		earliest, nowSQL, max(-c.serverAhead, 0).Seconds(), c.secondsSQL(column))
}
