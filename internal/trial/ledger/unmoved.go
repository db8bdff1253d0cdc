package ledger

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// RowFilter reports whether a changed row may keep a missing event or effect back.
type RowFilter func(outboxrow.Change) bool

// FindUnmovedTimes returns the times that the target has written to the rows that match, and that a time probe has left
// as they were. It must be called after the probe. It finds nothing if the log is not available.
func (c *CommitLog) FindUnmovedTimes(ctx context.Context, matches RowFilter) ([]history.UnmovedTime, error) {
	_, printed, err := c.readWithValues(ctx)
	if err != nil {
		return nil, err
	}
	writes := findTimeWrites(printed, matches, c.DB.Now())
	if len(writes) == 0 {
		return nil, nil
	}
	stored, err := StoredTimes(ctx, c.DB, func(table string) bool {
		return slices.ContainsFunc(writes, func(w timeWrite) bool { return w.table == table })
	})
	return unmovedTimes(writes, stored, c.DB.Now()), err
}

// StoredTimes is [database.Clock.StoredTimes] for all databases of a trial. Tables are named as by [history.TableIn].
func StoredTimes(ctx context.Context, main database.Database, include func(table string) bool) (map[database.StoredTime]bool, error) {
	all := map[database.StoredTime]bool{}
	for _, db := range main.All() {
		times, err := db.StoredTimes(ctx, func(table string) bool { return include(history.TableIn(db.Owner(), table)) })
		if err != nil {
			return nil, err
		}
		for s := range times {
			s.Table, s.Root = history.TableIn(db.Owner(), s.Table), history.TableIn(db.Owner(), s.Root)
			all[s] = true
		}
	}
	return all, nil
}

// timeWrite holds the times that one change has put into a row.
type timeWrite struct {
	table string
	times []time.Time
	// isWithOrder is true if the change committed together with its order.
	isWithOrder bool
}

// findTimeWrites leaves out the times that were written with an order before, because an update prints the whole row.
func findTimeWrites(printed [][]outboxrow.Change, matches RowFilter, now time.Time) (writes []timeWrite) {
	isOrderKnown, isTimeKnown := map[string]bool{}, map[time.Time]bool{}
	for _, changes := range printed {
		isWithOrder, written := false, []time.Time(nil)
		for _, change := range changes {
			for _, order := range change.Orders {
				isWithOrder, isOrderKnown[order] = isWithOrder || !isOrderKnown[order], true
			}
		}
		for _, change := range changes {
			isMatch := matches(change)
			if !isWithOrder && !isMatch { // a spinning relay writes so many rows that parsing them takes long
				continue
			}
			times := slices.DeleteFunc(database.TimesIn(change.Text, now), func(at time.Time) bool { return isTimeKnown[at] })
			if len(times) > 0 && isMatch {
				writes = append(writes, timeWrite{change.Table, times, isWithOrder})
			}
			written = append(written, times...)
		}
		// A role may give several rows the same time, such as tomorrow's date, so only an order's own times become known.
		for _, at := range written {
			isTimeKnown[at] = isWithOrder
		}
	}
	return writes
}

// unmovedTimes returns the written times that are still stored and may be a lease or a retry delay.
func unmovedTimes(writes []timeWrite, stored map[database.StoredTime]bool, now time.Time) []history.UnmovedTime {
	columnsByTime := map[time.Time][]string{}
	for s := range stored {
		columnsByTime[s.At] = append(columnsByTime[s.At], s.Name())
	}
	dueByColumn := map[string]time.Duration{}
	for _, w := range writes {
		hasMovedTime := slices.ContainsFunc(w.times, func(at time.Time) bool { return columnsByTime[at] == nil })
		for _, at := range w.times {
			due := max(0, at.Sub(now))
			// Every order has such times, as a date of delivery, and without a fault its event goes out all the same.
			isOrderData := w.isWithOrder && (due == 0 || due > outlook.LongestRealWait)
			// A role that keeps its schedule in columns that move has only noted when an attempt failed.
			isNote := due == 0 && hasMovedTime
			if isOrderData || isNote {
				continue
			}
			for _, column := range columnsByTime[at] {
				dueByColumn[column] = max(dueByColumn[column], due)
			}
		}
	}
	var list []history.UnmovedTime
	for column, due := range dueByColumn {
		list = append(list, history.UnmovedTime{Column: column, Due: due})
	}
	slices.SortFunc(list, func(a, b history.UnmovedTime) int { return cmp.Compare(a.Column, b.Column) })
	return list
}
