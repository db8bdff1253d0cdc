package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// This file supplies what a row of the dump held before a request. The log of a database has only its new version, which does
// not show whether an update has set a status, added to an amount, or only touched a time.

// OldRow is the first update of a row that is older than the log.
type OldRow struct {
	outboxrow.Change
	Program faults.Role
}

// UpdatedOldRows returns the first few of each table, because one statement may update them all.
func (a Activity) UpdatedOldRows() (rows []OldRow) {
	const maxOfTable = 50
	isSeen, countByTable := map[string]bool{}, map[string]int{}
	for _, c := range a.Commits {
		for _, row := range c.Changes {
			isOld := row.Kind == outboxrow.Update && len(row.Definition.Key) > 0 && !isSeen[row.Identity()]
			if isSeen[row.Identity()] = true; isOld && countByTable[row.Table] < maxOfTable {
				rows = append(rows, OldRow{row, c.Program})
				countByTable[row.Table]++
			}
		}
	}
	return rows
}

// AddOldVersion takes two readings of a row, from before and after the lesson. A query spells values otherwise than the log, so
// the readings only say which columns have changed.
func (l *Lesson) AddOldVersion(old OldRow, before, after outboxrow.Row) {
	if len(before) == 0 || len(before) != len(after) {
		return
	}
	version := old.Change
	for _, c := range l.Commits {
		for _, row := range c.Changes {
			if row.Identity() == old.Identity() {
				version = row
			}
		}
	}
	version.Row = slices.Clone(version.Row)
	for i, c := range version.Row {
		if at := slices.IndexFunc(before, func(b outboxrow.Column) bool { return b.Name == c.Name }); at >= 0 && before[at] != after[at] {
			version.Row[i] = before[at]
		}
	}
	l.EarlierRows = append(slices.Clip(l.EarlierRows), version)
}
