package route

import (
	"bytes"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file counts what the copies of a request have done in a trial.

// AsOneCall returns the calls of a trial. If they are copies of one request, they become one call that lasts until the last answer.
func (r *Route) AsOneCall(calls []Call) []Call {
	if !r.IsResent || len(calls) == 0 {
		return calls
	}
	one := calls[0]
	one.AnsweredAt = calls[len(calls)-1].AnsweredAt
	if calls[0].isAnswered() { // the first of a race is answered last
		one.AnsweredAt = max(one.AnsweredAt, calls[0].AnsweredAt)
	}
	return []Call{one}
}

// CountCopies compares a trial with the lesson. The result isFinished means that no effect is missing, not even an unjudged one.
func (r *Route) CountCopies(commits []Commit, calls []footprint.Call) (_ history.Resent, isFinished bool) {
	s := r.Resend
	record := r.recordOf(s.Key.Value, commits, calls)
	found, totals := history.Resent{Key: s.Key.Rule, KeyKind: s.Key.Kind}, footprint.TotalsOf(record.Commits, r.isOutboxOnly)
	var outcome footprint.Outcome
	if effects := slices.Concat(s.once, s.awaited); len(effects) > 0 {
		outcome = footprint.Count(record, manifest.Footprint{"": effects})[0]
	}
	isMissing := func(e manifest.Effect) bool {
		if e.Verb.IsIdempotent() {
			return slices.Contains(outcome.Missing, e)
		}
		return totals.Lacks(e, s.totals)
	}
	// A service may record that the request has failed for good. Its client then needs a new key.
	hasFailed := slices.ContainsFunc(s.once, func(e manifest.Effect) bool { return totals.FailedTables[e.Table] && !s.totals.FailedTables[e.Table] })
	for _, e := range s.once {
		line, isDoubtful := lineOf(e), s.isDoubtful[e.Table]
		if repeated := s.repeatOf(e, totals); repeated != "" {
			line, found.Repeated = repeated, lists.AppendNew(found.Repeated, repeated)
		} else if isMissing(e) && s.Key.Kind.IsSent() && !isCall(e) { // no-lost-event judges the calls that are owed
			isDoubtful, found.Missing = isDoubtful && !r.isOutboxOnly(e.Table) || hasFailed, lists.AppendNew(found.Missing, line)
		} else {
			continue
		}
		if isDoubtful {
			found.Doubtful = lists.AppendNew(found.Doubtful, line)
		}
	}
	found.Inflated = s.inflatedAmounts(totals, commits)
	found.Unkeyed = r.withoutCallsOfSecondOrder(outcome.Unkeyed, totals, calls)
	return found, !slices.ContainsFunc(slices.Concat(s.once, s.awaited), isMissing)
}

// repeatOf returns the line of what has happened again, or "". The first copy may create the row whose amount the second raises.
func (s *Resend) repeatOf(e manifest.Effect, totals footprint.Totals) string {
	if e.Verb.IsIdempotent() {
		return ""
	}
	if totals.Repeats(e, s.totals) {
		return lineOf(e)
	}
	var lines []string
	for amount := range maps.Keys(s.totals.ByEffect) {
		if e.Verb == manifest.Insert && amount.Table == e.Table && totals.Repeats(amount, s.totals) {
			lines = append(lines, lineOf(amount))
		}
	}
	return append(slices.Sorted(slices.Values(lines)), "")[0]
}

// withoutCallsOfSecondOrder lets a request without a key create a second order, whose call is no repeat unless it has the same
// content and no key.
func (r *Route) withoutCallsOfSecondOrder(unkeyed []manifest.Effect, totals footprint.Totals, calls []footprint.Call) (lines []string) {
	hasSecondOrder := r.Resend.Key.Kind == "" && totals.Repeats(manifest.Effect{Verb: manifest.Insert, Table: r.First.Table}, r.Resend.totals)
	for _, e := range unkeyed {
		alike := lists.Keep(calls, func(c footprint.Call) bool { return lineOf(c.Effect()) == lineOf(e) })
		if !hasSecondOrder || hasCopyWithoutKey(alike) {
			lines = append(lines, lineOf(e))
		}
	}
	return lines
}

func hasCopyWithoutKey(calls []footprint.Call) bool {
	for i, c := range calls {
		isCopy := func(other footprint.Call) bool {
			return other.Message.Topic == c.Message.Topic && bytes.Equal(other.Message.Body, c.Message.Body)
		}
		if slices.ContainsFunc(calls[:i], isCopy) && !slices.ContainsFunc(eventsIn(Message{Message: c.Message}), event.hasIdempotencyKey) {
			return true
		}
	}
	return false
}
