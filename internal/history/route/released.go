package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file says which messages the commits of a trial have set free. A decision says when a message is owed, which may be later.

// source is the point from which the service can send a message that the request does not send itself: the request has committed so
// many rows with this change.
type source struct {
	Change
	rows int
	// isOutboxRow means that the message waits in the last of these rows, so that it is sure to follow.
	isOutboxRow bool
}

func (d *decider) sourceAt(w write, isOutboxRow bool) source {
	alike := lists.Keep(d.writes[:w.position+1], func(other write) bool { return changeOf(other.Change) == changeOf(w.Change) })
	return source{changeOf(w.Change), len(alike), isOutboxRow}
}

// lastNamedBy returns the write after which all rows are there whose keys the event has. That is no earlier than the given one.
func (d *decider) lastNamedBy(e event, last write) write {
	isSeen := map[string]bool{}
	for _, w := range d.candidates() {
		isNamed := w.at <= e.At && e.hasPrimaryKeyOf(w.Change) && !w.isBookkeepingFor(e)
		if isNamed && !isSeen[w.Identity()] && w.position > last.position {
			last = w
		}
		isSeen[w.Identity()] = true
	}
	return last
}

// Released returns how many different messages of an output the call's commits make the service send, and how many they let it send.
func (a *Attribution) Released(token string, o Output) (least, most int) {
	most = len(o.Due)
	for _, s := range o.sources {
		if a.rowCounts[rowsOfCall{token, s.Change, anyStates}] < s.rows {
			most--
		} else if s.isOutboxRow {
			least++
		}
	}
	return least, most
}

// HasUntouchedRow reports whether a new outbox row is still as it was written, although the lesson's were all marked or deleted.
func (a *Attribution) HasUntouchedRow() bool {
	return a.route.touchesRows && a.route.hasUntouchedRow(a.commits)
}

func (r *Route) hasUntouchedRow(commits []Commit) bool {
	for _, row := range r.followOutboxRows(commits) {
		if !row.isDeleted && len(row.marks) == 0 {
			return true
		}
	}
	return false
}

// HasRepeated reports whether a call has committed all that the request did when it was learned.
func (a *Attribution) HasRepeated(call Call) bool {
	return Activity{Commits: a.commits}.HasAll(a.route.footprint, call)
}

// HasBegunAsLearned reports whether a call has left out no change before the last one that it has committed. Otherwise a fault that was
// meant for one commit has hit a later one.
func (a *Attribution) HasBegunAsLearned(call Call) bool {
	done, footprint := Activity{Commits: a.commits}, a.route.footprint
	for i := range slices.Backward(footprint) {
		if done.HasAll(footprint[i:i+1], call) {
			return done.HasAll(footprint[:i], call)
		}
	}
	return true
}
