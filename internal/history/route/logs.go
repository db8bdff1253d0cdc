package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// findRecordsOfCopies finds the tables that may be logs of the requests, although their names do not say so. The second copy has
// added a row to each.
func (r *Route) findRecordsOfCopies(l Lesson) {
	s := r.Resend
	if l.Again == nil {
		return
	}
	both := r.totalsOf(slices.Concat(l.Commits, l.Again.Commits))
	rows := lists.Keep(s.once, func(e manifest.Effect) bool { return !isCall(e) })
	repeated := lists.Keep(rows, func(e manifest.Effect) bool { return !e.Verb.IsIdempotent() && both.Repeats(e, s.totals) })
	hasRecognizedCopy := slices.ContainsFunc(rows, func(e manifest.Effect) bool {
		return !slices.Contains(repeated, e) && (!e.Verb.IsIdempotent() || !l.Again.hasChanged(e.Table))
	})
	for _, e := range lists.Keep(repeated, func(e manifest.Effect) bool { return !isAmount(e) }) {
		mayBeLog := hasRecognizedCopy || len(rows) > 1 && s.holdsRequest(e.Table, l)
		// Where an amount is repeated too, the service is known to have the bug.
		if mayBeLog && !slices.ContainsFunc(repeated, isAmount) || len(repeated) > 1 && s.notesKeyFirst(e.Table, l) {
			s.isDoubtful[e.Table] = true
		}
	}
}

func (a Activity) hasChanged(table string) bool {
	return slices.ContainsFunc(a.Commits, func(c Commit) bool {
		return slices.ContainsFunc(c.Changes, func(row outboxrow.Change) bool { return row.Table == table })
	})
}

func (s *Resend) holdsRequest(table string, l Lesson) bool {
	return slices.ContainsFunc(l.rowsOf(l.Calls[0]), func(row outboxrow.Change) bool {
		return row.Table == table && payloadOf(row).has(s.Key.Value)
	})
}

// notesKeyFirst reports whether the request's first commit has only a row of the table, with the key.
func (s *Resend) notesKeyFirst(table string, l Lesson) bool {
	rows := l.Commits[0].Changes
	return len(rows) == 1 && rows[0].Table == table && eventOfRow(rows[0]).has(s.Key.Value)
}
