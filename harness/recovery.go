package harness

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/inquiry"
	"github.com/outboxtest/outboxtest/internal/search"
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
func (r *run) firsts(cells []search.Cell) []search.Cell {
	switch {
	case r.options.Depth == DepthPairs:
		return search.Firsts(cells)
	case r.options.Depth == DepthLikely && r.options.Points == "":
		return search.Likely(cells)
	}
	return nil
}

// seconds collects the cells of second faults while the first ones are visited:
// which they are only the trial with the first fault shows.
type seconds struct {
	firsts map[string]bool
	cells  []search.Cell
	// pairs: every second fault behind a kill is wanted, not only the same again.
	pairs bool
	// once derive cells of which the first trial that has any is enough.
	once []func(search.Recording) []search.Cell
}

func (r *run) newSeconds(cells []search.Cell) *seconds {
	parallel := slices.ContainsFunc(r.recordings, search.Parallel)
	twice := func(rec search.Recording) []search.Cell { return search.Twice(rec, parallel) }
	s := &seconds{firsts: map[string]bool{}, pairs: r.options.Depth == DepthPairs, once: []func(search.Recording) []search.Cell{search.Unheard, twice}}
	for _, c := range r.firsts(cells) {
		s.firsts[c.String()] = true
	}
	return s
}

// after learns from the trial of a cell. What is violated already shows nothing
// by a second fault.
func (s *seconds) after(c search.Cell, v inquiry.Visit) {
	if len(s.firsts) == 0 || !v.Fired() || v.Judgement.Verdict != properties.Pass {
		return
	}
	rec := search.Recording{Run: search.Run{Name: c.Run, Scenario: c.Scenario}, History: v.History}
	if s.firsts[c.String()] {
		cells := search.Recovery(rec, recoveryBound)
		if c.Fault.Do == faults.Kill && !s.pairs {
			cells = search.Repeated(cells, c.Fault)
		}
		s.cells = append(s.cells, cells...)
	}
	s.once = slices.DeleteFunc(s.once, func(derive func(search.Recording) []search.Cell) bool {
		cells := derive(rec)
		s.cells = append(s.cells, cells...)
		return len(cells) > 0
	})
}

// apart gives the first faults among the cells trials of their own, and returns the cells.
func (s *seconds) apart(cells []search.Cell) []search.Cell {
	for i, c := range cells {
		if s.firsts[c.String()] {
			cells[i].Segment = nil
		}
	}
	return cells
}
