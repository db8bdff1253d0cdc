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
		if hasRecognizedCopy && auditNamePattern.MatchName(e.Table) {
			s.once, s.awaited = slices.DeleteFunc(s.once, func(other manifest.Effect) bool { return other == e }), append(s.awaited, e)
		}
		mayBeLog := hasRecognizedCopy || len(rows) > 1 && s.holdsRequest(e.Table, l)
		// Where an amount is repeated too, the service is known to have the bug.
		if isFirstNote := len(repeated) > 1 && s.notesKeyFirst(e.Table, l); isFirstNote || mayBeLog && !slices.ContainsFunc(repeated, isAmount) {
			s.isDoubtful[e.Table] = true
		}
	}
}

// isAuditTrail reports whether a table is named like a log, and not like one of requests, and gets its row together with a
// change of the business.
func isAuditTrail(table string, l Lesson) bool {
	isOwn := func(row outboxrow.Change) bool { return row.Table == table }
	return auditNamePattern.MatchName(table) && !recordNamePattern.MatchName(table) && slices.ContainsFunc(l.Commits, func(c Commit) bool {
		return slices.ContainsFunc(c.Changes, isOwn) && slices.ContainsFunc(c.Changes, func(row outboxrow.Change) bool { return !isRecordTable(row.Table) })
	})
}

func isRecordTable(table string) bool {
	return recordNamePattern.MatchName(table) || auditNamePattern.MatchName(table) || outboxNamePattern.MatchName(table)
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
