package footprint

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// ExcuseTakenEvents lets [Learn] find the effects of a consumer that skips each event which another program has put into
// their common inbox first. It excuses nothing if that program does the same work, or if an event has a row of each.
// Each delivery must have led to a row in the inbox or to a conflict there: otherwise the two may divide the events by design.
func ExcuseTakenEvents(r Record, conflictsByTable map[string]int) Record {
	l := newLearner(r)
	maps.DeleteFunc(l.isInbox, func(table string, _ bool) bool {
		return countOwnInserts(r, table)+conflictsByTable[strings.ToLower(table)] < len(r.Deliveries)
	})
	isRecordedByConsumer, isTaken := map[*event]bool{}, map[*event]bool{}
	for _, c := range r.Commits {
		for _, e := range l.eventsRecordedIn(c) {
			if c.IsOwn {
				isRecordedByConsumer[e] = true
			} else if slices.ContainsFunc(c.Changes, l.isInOtherTable) {
				isTaken[e] = true
			}
			if isTaken[e] && isRecordedByConsumer[e] {
				return r
			}
		}
	}
	r.Deliveries = slices.Clone(r.Deliveries)
	for i, d := range r.Deliveries {
		r.Deliveries[i].MayHaveNoEffect = d.MayHaveNoEffect || isTaken[l.eventByID[plainID(d.ID)]]
	}
	return r
}

func countOwnInserts(r Record, table string) (count int) {
	for _, c := range r.Commits {
		for _, change := range c.Changes {
			if c.IsOwn && change.Kind == history.ChangeInsert && change.Table == table {
				count++
			}
		}
	}
	return count
}

// eventsRecordedIn returns the events that a commit adds to one of the consumer's inboxes.
func (l *learner) eventsRecordedIn(c Commit) (events []*event) {
	for _, change := range c.Changes {
		if change.Kind == history.ChangeInsert && l.isInbox[change.Table] {
			events = union(events, l.eventsNamedIn(change.Row)...)
		}
	}
	return events
}

func (l *learner) isInOtherTable(c outboxrow.Change) bool {
	return !slices.ContainsFunc(l.proposals, func(p proposal) bool { return p.effect.Table == c.Table })
}
