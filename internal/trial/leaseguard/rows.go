package leaseguard

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// rowTimes holds the times that the target has last written to each row. The commit log shows them without a look at any table.
type rowTimes struct {
	commitCount int
	byRow       map[lease.Name]map[string]time.Time // by column
}

// follow takes all commits so far.
func (r *rowTimes) follow(commits []route.Commit, now time.Time) {
	if r.byRow == nil || len(commits) < r.commitCount { // a failover may take commits away
		*r = rowTimes{byRow: map[lease.Name]map[string]time.Time{}}
	}
	// A lease that is renewed will be written again, so the oldest part of a backlog can be left out.
	for _, commit := range commits[max(r.commitCount, len(commits)-database.MaxRowsWithTimes):] {
		for _, change := range commit.Changes {
			// The rows of a table without a key share one name, and its latest change stands for them.
			row := lease.Name{Table: change.Table, Row: change.Identity()}
			if r.byRow[row] = timesByColumn(change.Row, now); change.Kind == outboxrow.Delete || len(r.byRow[row]) == 0 {
				delete(r.byRow, row)
			}
		}
	}
	r.commitCount = len(commits)
}

// timesByColumn takes the latest time of a column that has several, as a document may.
func timesByColumn(row outboxrow.Row, now time.Time) map[string]time.Time {
	const maxLength = 1000 // a longer value is a payload, and slow to search
	byColumn := map[string]time.Time{}
	for _, c := range row {
		if len(c.Value) > maxLength {
			continue
		}
		if times := database.TimesIn(c.Value, now); len(times) > 0 {
			byColumn[c.Name] = slices.MaxFunc(times, time.Time.Compare)
		}
	}
	return byColumn
}

func (r *rowTimes) reading(now time.Time) map[lease.Name]lease.Time {
	reading := map[lease.Name]lease.Time{}
	for name, byColumn := range r.byRow {
		for column, at := range byColumn {
			name.Column = column
			reading[name] = lease.Time{Value: at, Left: at.Sub(now)}
		}
	}
	return reading
}
