package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// learnUnstored finds the outputs that have no row, and after which the app marks nothing and moves no cursor.
func (r *Route) learnUnstored(l Lesson, events []event, rows []*write) {
	for i, e := range events {
		if rows[i] != nil || e.Program != faults.App || slices.Contains(r.Unstored, e.eventType) {
			continue
		}
		followsDelivery := slices.ContainsFunc(l.Delivered, func(m Message) bool { return m.Program == e.Program && m.At < e.At })
		if !followsDelivery && !r.mayBeMarked(e, l) {
			r.Unstored = append(r.Unstored, e.eventType)
		}
	}
}

// mayBeMarked leaves out the request's own commit, and a listener that only touches the times of what the request is about.
func (r *Route) mayBeMarked(e event, l Lesson) bool {
	versions, isAdded := map[string]outboxrow.Row{}, map[string]bool{}
	for _, row := range l.EarlierRows {
		versions[row.Identity()] = row.Row
		isAdded[row.Identity()] = isAdded[row.Identity()] || row.Adds()
	}
	hasCommitted := false
	for _, c := range lists.Keep(l.Commits, Commit.mayBeOfApp) {
		isLater := hasCommitted && c.At > min(e.At, l.Calls[0].AnsweredAt)
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !l.Background.Changes[changeOf(row)] }) {
			isSubject := isAdded[row.Identity()] || e.hasPrimaryKeyOf(row)
			if isTouch := isSubject && differsOnlyInTimes(versions[row.Identity()], row.Row); isLater && !row.Adds() && !isTouch {
				return true
			}
			versions[row.Identity()], hasCommitted = row.Row, hasCommitted || changeOf(row) == r.First
		}
	}
	return false
}
