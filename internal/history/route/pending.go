package route

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file takes the place of a pending query. A row waits until it is deleted, or looks as the sent rows of the lesson did.

// outboxRow is a new row of the outbox, and what has become of it.
type outboxRow struct {
	written   outboxrow.Row
	marks     []string
	isDeleted bool
}

func (r *Route) followOutboxRows(commits []Commit) map[string]*outboxRow {
	rows := map[string]*outboxRow{}
	for _, c := range commits {
		for _, change := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return slices.Contains(r.Outbox, row.Table) }) {
			if known := rows[change.Identity()]; change.Adds() {
				rows[change.Identity()] = &outboxRow{written: change.Row}
			} else if known != nil {
				known.marks, known.isDeleted = change.Row.MarksSince(known.written), change.Kind == outboxrow.Delete
			}
		}
	}
	return rows
}

// learnMarks sets [Route.CountsPending] if the relay has deleted all rows of the lesson, or has marked them all alike.
func (r *Route) learnMarks(commits []Commit) {
	rows := r.followOutboxRows(commits)
	r.CountsPending = len(rows) > 0 && rows[""] == nil
	for _, row := range rows {
		if row.isDeleted {
			continue
		}
		if len(row.marks) == 0 || r.marks != nil && !slices.Equal(r.marks, row.marks) {
			r.CountsPending = false
		}
		r.marks = row.marks
	}
}

func (r *Route) countPending(commits []Commit) (count int64) {
	for _, row := range r.followOutboxRows(commits) {
		lacksMark := r.marks == nil || slices.ContainsFunc(r.marks, func(mark string) bool { return !slices.Contains(row.marks, mark) })
		if !row.isDeleted && lacksMark {
			count++
		}
	}
	return count
}

// EndsRowOtherwise reports whether a request without an output has added a row to this route's outbox, which has not ended as this
// route's rows do. A row that no worker has touched does not count in a table that holds the business too, such as a draft among orders.
func (r *Route) EndsRowOtherwise(silent Lesson) bool {
	isWork := slices.ContainsFunc(silent.rowsOf(silent.Calls[0]), func(row outboxrow.Change) bool {
		holdsBusiness := row.Table == r.First.Table && !isNamedAsOutbox(row)
		return row.Adds() && slices.Contains(r.Outbox, row.Table) && !holdsBusiness
	})
	for _, row := range r.followOutboxRows(silent.Commits) {
		isWork = isWork || len(row.marks) > 0
	}
	return r.CountsPending && isWork && r.countPending(silent.Commits) > 0
}

// UndoneOutboxOf returns those tables of this route's outbox in which another request has rolled back an insert.
func (r *Route) UndoneOutboxOf(other Lesson) []string {
	undone := other.tablesUndoneBy(other.Calls[0])
	return lists.Keep(r.Outbox, func(table string) bool {
		isKept := slices.ContainsFunc(other.rowsOf(other.Calls[0]), func(row outboxrow.Change) bool { return row.Table == table })
		return !isKept && slices.ContainsFunc(undone, func(word string) bool { return strings.EqualFold(word, table) })
	})
}
