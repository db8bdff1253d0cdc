package footprint

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A correct worker may add rows for each attempt. A duplicate without a fault does not show that, because the worker skips it. This file
// recognizes such rows by what they hold.

var (
	resultOfCallPattern = lazyregexp.New(`(?i)error|attempt|^success|(status|response|http)_?code|(http|response)_?status|latency|duration_?ms`)
	retryPattern        = lazyregexp.New(`(?i)retry|timeout|timed_?out`)
)

// noteLog takes each new row of an event. A log has the result of the call before it, or each status that another row goes through.
func (t *tally) noteLog(a *account, tx transaction, w write, e *event) {
	hasResult := slices.ContainsFunc(w.Row, func(c outboxrow.Column) bool { return resultOfCallPattern.MatchName(c.Name) })
	s := a.shareByEvent[e]
	if status := tx.statusCopiedBy(w); status != "" && !slices.Contains(s.statuses, status) {
		s.statuses = append(s.statuses, status)
	}
	recordsCall := hasResult && s.got == 0 && t.hasCalled(e)
	a.isLog = a.isLog || len(s.statuses) > 1 || recordsCall
}

func (t *tally) callsOf(e *event) []manifest.Effect {
	return lists.Keep(t.footprint.Of(e.Type), func(effect manifest.Effect) bool { return effect.Verb == manifest.CallOut })
}

func (t *tally) hasCalled(e *event) bool {
	return slices.ContainsFunc(t.callsOf(e), func(call manifest.Effect) bool { return t.accounts[uncounted(call)].shareByEvent[e].got > 0 })
}

// statusCopiedBy returns the status that the transaction gives to another row, if the new row has that value too.
func (tx transaction) statusCopiedBy(added write) string {
	for _, w := range lists.Keep(tx.writes, func(w write) bool { return w.Kind == history.ChangeUpdate }) {
		for _, status := range lists.Keep(w.newColumns(), isStatus) {
			if slices.ContainsFunc(added.Row, func(c outboxrow.Column) bool { return c.Value == status.Value }) {
				return status.Value
			}
		}
	}
	return ""
}

func isStatus(c outboxrow.Column) bool {
	return !c.IsNull && statePattern.MatchName(c.Name) && wordPattern.MatchString(c.Value)
}

// recordsFailedCall reports whether a new row has a status such as failed. The call itself is still owed.
func (t *tally) recordsFailedCall(w write, e *event) bool {
	isBadNews := func(c outboxrow.Column) bool {
		return failurePattern.MatchString(c.Value) || retryPattern.MatchString(c.Value)
	}
	return len(t.callsOf(e)) > 0 && !badNewsPattern.MatchString(e.Type) && slices.ContainsFunc(lists.Keep(w.Row, isStatus), isBadNews)
}
