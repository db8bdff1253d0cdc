package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// MoveReview keeps a time probe from creating a violation. A moved timestamp may make a new event look old, be part of
// an id, or let a consumer forget what it has applied. So a violation of any rule counts only if it was there before the
// move. Any other needs a trial that waits in real time.
type MoveReview struct {
	facts *facts.Facts
	// factsBeforeSeq holds the facts of the history before each move, once a violation has needed them.
	factsBeforeSeq map[int]*facts.Facts
}

// NewMoveReview returns the review for one history.
func NewMoveReview(f *facts.Facts) MoveReview { return MoveReview{f, map[int]*facts.Facts{}} }

// Judge applies the rule, and turns each violation that a move may have caused into a reason for the verdict unknown.
func (m MoveReview) Judge(rule Rule) Finding {
	r := rule.Judge(m.facts)
	isRecheck := m.facts.Trial.Waits != nil && m.facts.Trial.Waits.Recheck
	if len(r.Violations) == 0 || isRecheck || history.WasShortened(m.facts.History.Events) { // another trial has to prove the violation
		return r
	}
	for _, move := range m.facts.Delays.Moves {
		if len(r.Violations) == 0 {
			break
		}
		wasThereBefore := m.summariesBefore(move, rule)
		r.Violations = slices.DeleteFunc(r.Violations, func(v Violation) bool {
			if wasThereBefore[v.Summary] {
				return false
			}
			realTime, isSuspect := m.realTimeToConfirm(move, rule, v)
			if isSuspect && realTime > 0 {
				r.RealTime = cmp.Or(r.RealTime, history.RealWait{Role: move.Role, For: realTime})
			}
			if isSuspect {
				r.addUnknownReason(fmt.Sprintf("%s, but the harness had moved the time in %s, which may be the cause: let leases and retry delays last at most %v in the test",
					v.Summary, strings.Join(move.Columns, ", "), outlook.LongestRealWait))
			}
			return isSuspect
		})
	}
	return r
}

// summariesBefore returns the summaries of the violations that the rule finds in the history before the move.
func (m MoveReview) summariesBefore(move outlook.Move, rule Rule) map[string]bool {
	if m.factsBeforeSeq[move.Seq] == nil {
		m.factsBeforeSeq[move.Seq] = facts.New(history.Before(m.facts.History.Events, move.Seq))
	}
	summaries := map[string]bool{}
	for _, v := range rule.Judge(m.factsBeforeSeq[move.Seq]).Violations {
		summaries[v.Summary] = true
	}
	return summaries
}

// realTimeToConfirm reports whether the move may have caused a violation that showed only afterwards, and how long a
// trial has to wait to do without the move. That time is 0 if no trial can wait so long.
func (m MoveReview) realTimeToConfirm(move outlook.Move, rule Rule, v Violation) (realTime time.Duration, isSuspect bool) {
	f := m.facts
	isInLogBeforeMove := func(e facts.LogEntry) bool { return e.FirstReading.Seq < move.Seq }
	switch call := f.History.Call(v.Order); {
	case call != nil && call.Seq > move.Seq: // the order had no row yet
		return 0, false
	case rule.Name == PerCustomerOrder && slices.ContainsFunc(f.Log.EntriesByOrder[v.Order], isInLogBeforeMove):
		return 0, false // the newer event had already overtaken the missing one
	case rule.Name == EventsInOrder && !slices.Contains(f.Trial.Claims, EventsInOrder):
		return 0, false // the warning counts only what was sent before the first probe
	case !m.wasMissingBefore(move, v):
		return move.WaitUntilArrival, true
	}
	// The move has only failed to bring the item. But it may have taken a row that was about to be due past a cursor or a cleanup.
	w := cmp.Or(f.Trial.Waits, &history.Waits{})
	return move.WaitUntilDue, move.WaitUntilDue > 0 && !w.Stated && w.RealTime.For == 0
}

// wasMissingBefore reports whether the violation is about an event, an effect or a state that was missing before the move.
func (m MoveReview) wasMissingBefore(move outlook.Move, v Violation) bool {
	switch {
	case v.State != nil:
		for item := range move.Missing {
			if item.IsState() {
				return true
			}
		}
		return false
	case v.Outcome == "":
		return false
	case v.Consumer != "":
		return move.Missing[outlook.Item{EventID: v.EventID, Consumer: v.Consumer}]
	}
	return move.Missing[outlook.Item{Order: v.Order}]
}
