package sweep

import (
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// leftovers notices a retry in memory that has outlived its trial. Its event would be a ghost in a later one, or hide a loss there.
// It is safe for concurrent use.
type leftovers struct {
	mu sync.Mutex
	// byJob has the events that a standing system may send again, each by its id and with the yield of its trial.
	byJob map[int]map[string]yield
}

// yield is how many events a trial has sent for how many outbox rows.
type yield struct{ events, rows int }

// observe takes each trial of a job, and reports whether it has an earlier one's event. An id may come again because it is made from
// the request, so the trial must also have more events than its own rows account for.
func (l *leftovers) observe(job int, out trial.Outcome) (isFound bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byJob == nil {
		l.byJob = map[int]map[string]yield{}
	}
	if !out.IsFromStandingSystem || l.byJob[job] == nil {
		l.byJob[job] = map[string]yield{}
	}
	earlier, mayRetry := l.byJob[job], slices.ContainsFunc(out.History, mayLeaveRetry)
	if len(earlier) == 0 && !mayRetry {
		return false
	}
	ids := eventIDsIn(out.History)
	now := yield{len(ids), countOutboxRows(history.NewView(out.History))}
	for id := range ids {
		then, isKnown := earlier[id]
		if isFound = isFound || now.events*then.rows > then.events*now.rows; mayRetry && !isKnown {
			earlier[id] = now
		}
	}
	return isFound
}

// hasUnsentGhost reports whether an outbox row has no order, and no event has gone out. A relay's cursor may have passed over it.
func hasUnsentGhost(h []history.Event) bool {
	hasOrder := slices.ContainsFunc(h, func(e history.Event) bool { return e.Ledger != nil && len(e.Ledger.Committed) > 0 })
	return !hasOrder && len(eventIDsIn(h)) == 0 && countOutboxRows(history.NewView(h)) > 0
}

func mayLeaveRetry(e history.Event) bool {
	return e.Fault != nil && e.Fault.What == history.FaultFired && e.Fault.Do != string(faults.Kill)
}

func eventIDsIn(h []history.Event) map[string]bool {
	ids := map[string]bool{}
	for _, e := range h {
		if e.Ledger == nil {
			continue
		}
		for _, m := range e.Ledger.Log {
			if m.Order != "" && m.EventID != "" {
				ids[m.EventID] = true
			}
		}
	}
	return ids
}

func countOutboxRows(v *history.View) (count int) {
	outbox := slices.Concat(v.Trial.KnownOutbox(), v.Trial.LearnedOutbox)
	for _, commit := range v.Commits() {
		for _, row := range commit.Rows {
			if row.Adds() && (slices.Contains(outbox, row.Table) || slices.Contains(outbox, row.TableInSQL())) {
				count++
			}
		}
	}
	return count
}
