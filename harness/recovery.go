package harness

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// recoveryBound is the number of second faults that are tried after one first
// fault.
const recoveryBound = 16

// The depths of a sweep.
const (
	// DepthLikely: single faults, and second ones after a broken publish, a consumer's
	// broken transaction, and once more the same kill.
	DepthLikely = 0
	// DepthSingle: single faults only.
	DepthSingle = 1
	// DepthPairs: single faults, and second ones after one fault of every kind.
	DepthPairs = 2
)

// firsts are the cells of the sweep whose recovery is struck once more.
func (r *run) firsts(cells []plan.Cell) []plan.Cell {
	switch {
	case r.options.Depth == DepthPairs:
		return plan.Firsts(cells)
	case r.options.Depth == DepthLikely && r.options.Points == "":
		return plan.Likely(cells)
	}
	return nil
}

// seconds collects the cells of second faults while the first ones are visited:
// which they are only the trial with the first fault shows.
type seconds struct {
	firsts map[string]bool
	cells  []plan.Cell
	// pairs: every second fault behind a kill is wanted, not only the same again.
	pairs bool
	// once derive cells of which the first trial that has any is enough.
	once []func(plan.Recording) []plan.Cell
}

func (r *run) newSeconds(cells []plan.Cell) *seconds {
	parallel := slices.ContainsFunc(r.recordings, plan.Parallel)
	twice := func(rec plan.Recording) []plan.Cell { return plan.Twice(rec, parallel) }
	s := &seconds{firsts: map[string]bool{}, pairs: r.options.Depth == DepthPairs, once: []func(plan.Recording) []plan.Cell{plan.Unheard, twice}}
	for _, c := range r.firsts(cells) {
		s.firsts[c.String()] = true
	}
	return s
}

// after learns from the trial of a cell. What is violated already shows nothing
// by a second fault.
func (s *seconds) after(c plan.Cell, v triage.Visit) {
	if len(s.firsts) == 0 || !v.Fired() || v.Judgement.Verdict != properties.Pass {
		return
	}
	rec := plan.Recording{Run: plan.Run{Name: c.Run, Scenario: c.Scenario}, History: v.History}
	if s.firsts[c.String()] {
		cells := plan.Recovery(rec, recoveryBound)
		if c.Fault.Do == faults.Kill && !s.pairs {
			cells = plan.Repeated(cells, c.Fault)
		}
		s.cells = append(s.cells, cells...)
	}
	s.once = slices.DeleteFunc(s.once, func(derive func(plan.Recording) []plan.Cell) bool {
		cells := derive(rec)
		s.cells = append(s.cells, cells...)
		return len(cells) > 0
	})
}

// apart gives the first faults among the cells trials of their own, and returns the cells.
func (s *seconds) apart(cells []plan.Cell) []plan.Cell {
	for i, c := range cells {
		if s.firsts[c.String()] {
			cells[i].Segment = nil
		}
	}
	return cells
}
