package route

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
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

// oldVersions returns the last earlier version of each row that the lesson has updated.
func (l Lesson) oldVersions() (rows []outboxrow.Change) {
	isLacking := map[string]bool{}
	for _, c := range l.Commits {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return row.Kind == outboxrow.Update }) {
			isLacking[row.Identity()] = row.Identity() != ""
		}
	}
	for _, row := range slices.Backward(l.EarlierRows) {
		if isLacking[row.Identity()] {
			rows, isLacking[row.Identity()] = append(rows, row), false
		}
	}
	return rows
}

// Reading is what a query has found for an [OldRow]. Its row is nil if that is gone.
type Reading struct {
	Row outboxrow.Row
	Err error
}

// AddOldVersion takes two readings of a row, from before and after the lesson. A query spells values otherwise than the log, so
// the readings only say which columns have changed.
func (l *Lesson) AddOldVersion(old OldRow, first, second Reading) {
	version, isChanged := old.Change, false
	for _, c := range l.Commits {
		for _, row := range c.Changes {
			if row.Identity() == old.Identity() {
				version, isChanged = row, true
			}
		}
	}
	if err := cmp.Or(first.Err, second.Err); err != nil && isChanged {
		l.leftOut = lists.AppendNew(l.leftOut, fmt.Sprintf("the update of %s, whose old row could not be read (%v)", old.Table, err))
	}
	before, after := first.Row, second.Row
	if len(before) == 0 || len(before) != len(after) {
		return
	}
	version.Row = slices.Clone(version.Row)
	for i, c := range version.Row {
		if at := slices.IndexFunc(before, func(b outboxrow.Column) bool { return b.Name == c.Name }); at >= 0 && before[at] != after[at] {
			version.Row[i] = before[at]
		}
	}
	l.EarlierRows = append(slices.Clip(l.EarlierRows), version)
}
