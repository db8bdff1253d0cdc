package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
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

// learnUnstored finds the outputs that have no row, and after which the app marks nothing and moves no cursor.
func (r *Route) learnUnstored(l Lesson, events []event, rows []*write) {
	mayBeMark := func(row outboxrow.Change) bool { return !row.Adds() && !l.Background.Changes[changeOf(row)] }
	for i, e := range events {
		isSettled := slices.ContainsFunc(l.Commits, func(c Commit) bool {
			return c.At > min(e.At, l.Calls[0].AnsweredAt) && c.mayBeOfApp() && slices.ContainsFunc(c.Changes, mayBeMark)
		})
		followsDelivery := slices.ContainsFunc(l.Delivered, func(m Message) bool { return m.Program == e.Program && m.At < e.At })
		if isOfApp := e.Program == faults.App && !followsDelivery; isOfApp && rows[i] == nil && !isSettled {
			r.Unstored = appendOnce(r.Unstored, e.eventType)
		}
	}
}
