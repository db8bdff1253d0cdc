package mysql

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// counter is an AUTO_INCREMENT column, or a sequence of MariaDB.
type counter struct {
	table                    string
	isSequence, isDescending bool
	// The counter has not yet handed out the values after last, up to max.
	last, max int64
}

// canContinueAt reports whether n is one of the counter's future values. Going back would repeat the ids of rows.
func (c counter) canContinueAt(n int64) bool { return c.last < n && n <= c.max }

func (c counter) continueAtSQL(database string, n int64) string {
	if c.isSequence {
		return fmt.Sprintf("ALTER SEQUENCE %s RESTART WITH %d", qualified(database, c.table), n)
	}
	return fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %d", qualified(database, c.table), n)
}

func (c column) maxValue() int64 {
	bits := map[string]int{"tinyint": 7, "smallint": 15, "mediumint": 23, "int": 31}[c.dataType]
	if bits == 0 {
		return math.MaxInt64
	} else if c.isUnsigned {
		bits++
	}
	return 1<<bits - 1
}

func listCounters(ctx context.Context, q querier, database string) (list []counter, err error) {
	add := func(c counter, columns string) {
		found, queryErr := queryTexts(ctx, q, "SELECT "+columns+" FROM "+qualified(database, c.table))
		for _, row := range found {
			// NULL gives 0, and a larger number gives the largest.
			c.last, _ = strconv.ParseInt(row[0], 10, 64)
			c.max, _ = strconv.ParseInt(row[1], 10, 64)
			list = append(list, c)
		}
		err = cmp.Or(err, queryErr)
	}
	tables, err := listTables(ctx, q, database)
	for _, t := range tables {
		if i := slices.IndexFunc(t.columns, func(c column) bool { return c.isAutoIncrement }); i >= 0 {
			add(counter{table: t.name}, fmt.Sprintf("MAX(%s), %d", quoteName(t.columns[i].name), t.columns[i].maxValue()))
		}
	}
	sequences, listErr := listObjects(ctx, q, database, "SEQUENCE")
	for _, name := range sequences {
		add(counter{table: name, isSequence: true}, "next_not_cached_value - 1, IF(increment < 0, 0, maximum_value)")
	}
	return list, cmp.Or(err, listErr)
}

// HasSequenceFor reports whether [Database.ContinueSequencesAt] would change a counter in one of a trial's databases.
func (s *Server) HasSequenceFor(n int64) bool {
	for _, template := range s.templates() {
		if slices.ContainsFunc(template.counters, func(c counter) bool { return c.canContinueAt(n) }) {
			return true
		}
	}
	return false
}

// ContinueSequencesAt makes n the next value of each counter that can take it, and returns how many there are.
func (d *Database) ContinueSequencesAt(ctx context.Context, n int64) (int, error) {
	counters, err := listCounters(ctx, d.server.admin, d.name)
	counters = slices.DeleteFunc(counters, func(c counter) bool { return !c.canContinueAt(n) })
	for _, c := range counters {
		if err := d.continueAt(ctx, c, n); err != nil {
			return 0, err
		}
	}
	return len(counters), err
}

// SeparateSequences gives each counter a range of its own. It passes over a table that an open transaction has read, because a
// relay may never end that transaction. One counter in its old range still differs from the others.
func (d *Database) SeparateSequences(ctx context.Context) error {
	counters, err := listCounters(ctx, d.server.admin, d.name)
	if err != nil {
		return err
	}
	for i, c := range counters {
		start := 100_000 * int64(i+1)
		if start >= c.max/2 || !c.canContinueAt(start) {
			continue
		}
		if err := d.continueAt(ctx, c, start); err != nil && !strings.Contains(err.Error(), "Error "+string(databases.MySQLLockTimeout)) {
			return err
		}
	}
	return nil
}

func (d *Database) continueAt(ctx context.Context, c counter, n int64) error {
	if _, err := d.server.admin.ExecContext(ctx, c.continueAtSQL(d.name, n)); err != nil {
		return fmt.Errorf("make the ids of %s continue at %d: %w", c.table, n, err)
	}
	return nil
}
