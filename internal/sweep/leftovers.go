package sweep

import (
	"maps"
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
	// byJob has the events that a standing system may send again, by their route and their id, each with the yield of its trial.
	byJob map[int]map[string]map[string]yield
	// usualByRoute has the yield of the first trial without a fault.
	usualByRoute map[string]yield
}

// yield is how many events a trial has sent for how many outbox rows.
type yield struct {
	events, rows int
	// hasMark is true if an outbox row was updated or deleted.
	hasMark bool
}

func (y yield) exceeds(other yield) bool { return y.events*other.rows > other.events*y.rows }

// observe takes each trial of a job, and reports whether it has an earlier one's event. An id may come again because it is made from
// the request, so the trial must also have more events than its own rows account for. Another route's event has no id to go by.
func (l *leftovers) observe(job int, out trial.Outcome) (isFound bool) {
	v, ids := history.NewView(out.History), eventIDsIn(out.History)
	route, now := v.Trial.Route, yieldOf(v, ids)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byJob == nil {
		l.byJob, l.usualByRoute = map[int]map[string]map[string]yield{}, map[string]yield{}
	}
	if !out.IsFromStandingSystem || l.byJob[job] == nil {
		l.byJob[job] = map[string]map[string]yield{}
	}
	earlier := l.byJob[job]
	for other := range earlier {
		isFound = isFound || other != route && now.exceeds(l.usualByRoute[route])
	}
	for id := range ids {
		isFound = isFound || now.exceeds(earlier[route][id])
	}
	if len(v.FiredFaults) == 0 && l.usualByRoute[route].events == 0 {
		l.usualByRoute[route] = now
	}
	if len(ids) > 0 && slices.ContainsFunc(v.FiredFaults, mayLeaveRetry) {
		earlier[route] = withEvents(earlier[route], ids, now)
	}
	return isFound
}

func withEvents(known map[string]yield, ids map[string]bool, y yield) map[string]yield {
	result := map[string]yield{}
	for id := range ids {
		result[id] = y
	}
	maps.Copy(result, known)
	return result
}

// hasUnsentRow reports whether a relay's cursor may have passed over outbox rows: they have no order and no event has gone out, or none
// is marked after a fault of the app, although the relay usually marks them.
func (l *leftovers) hasUnsentRow(h []history.Event) bool {
	v := history.NewView(h)
	now := yieldOf(v, eventIDsIn(h))
	if now.rows == 0 {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	hasOrder := slices.ContainsFunc(h, func(e history.Event) bool { return e.Ledger != nil && len(e.Ledger.Committed) > 0 })
	hasHitApp := slices.ContainsFunc(v.FiredFaults, func(e *history.Event) bool { return history.RoleOf(e.Fault.On) == faults.App })
	lacksMark := !now.hasMark && l.usualByRoute[v.Trial.Route].hasMark
	if hasHitApp && lacksMark {
		return true
	}
	return !hasOrder && now.events == 0
}

func mayLeaveRetry(fired *history.Event) bool { return fired.Fault.Do != string(faults.Kill) }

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

func yieldOf(v *history.View, eventIDs map[string]bool) yield {
	y, outbox := yield{events: len(eventIDs)}, slices.Concat(v.Trial.KnownOutbox(), v.Trial.LearnedOutbox)
	isOfOutbox := func(row history.Changed) bool {
		return slices.Contains(outbox, row.Table) || slices.Contains(outbox, row.TableInSQL())
	}
	isMark := func(row history.Changed) bool { return !row.Adds() && isOfOutbox(row) }
	for _, commit := range v.Commits() {
		y.hasMark = y.hasMark || slices.ContainsFunc(commit.Rows, isMark) || slices.ContainsFunc(commit.Others, isMark)
		for _, row := range commit.Rows {
			if row.Adds() && isOfOutbox(row) {
				y.rows++
			}
		}
	}
	return y
}
