package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
)

const (
	// CellsInFirstLook is how many of the likeliest cells get a trial of their own. They fail too often for
	// a chain, where each violation must be proven twice.
	CellsInFirstLook = 5
	// CellsBeforeSlow is how many cells are visited before the slow cells of the catalogue. Most bugs
	// show by then, and enough quick cells remain to keep the other jobs busy.
	CellsBeforeSlow = 32
)

// Plan is what a sweep visits and what it omits.
type Plan struct {
	// Cells are the cells of all runs, in the order in which the sweep visits them.
	Cells []Cell
	// Runs has one entry for each recording.
	Runs []RunPlan
}

// RunPlan is the part of a plan that comes from one recording.
type RunPlan struct {
	Recording Recording
	// Cells are in the order in which the crash matrix lists them.
	Cells   []Cell
	Omitted []Omitted
	// Extended is the workload of the cells that need a minimum number of orders, or nil if there
	// are none. It may have more orders than the run, and it uses the run's baseline.
	Extended *scenario.Scenario
}

// New derives the cells of the recorded runs and orders them. The quick cells are sorted by rank.
// The slow cells of the catalogue follow the first [CellsBeforeSlow], and the postponed ones come halfway through.
func New(recordings []Recording, o Options) (p Plan) {
	var quick, slow, postponed []Cell
	for _, rec := range recordings {
		run := parse(rec)
		timed, extended := catalogueCells(run, o)
		cells, omitted := exchangeCells(run, o)
		p.Runs = append(p.Runs, RunPlan{rec, slices.Concat(timed, cells), omitted, extended})
		quick = append(quick, cells...)
		for _, c := range timed {
			if c.Postponed {
				postponed = append(postponed, c)
			} else {
				slow = append(slow, c)
			}
		}
	}
	SortByRank(quick)
	copy(quick, WithoutChains(quick[:min(CellsInFirstLook, len(quick))]...))
	p.Cells = slices.Insert(quick, min(max(CellsBeforeSlow, len(quick)/2), len(quick)), postponed...)
	p.Cells = slices.Insert(p.Cells, min(CellsBeforeSlow, len(p.Cells)), slow...)
	return p
}

// OfRow returns the cells that come from the named rows of the [Catalogue].
func (p Plan) OfRow(names ...string) []Cell {
	return slices.DeleteFunc(slices.Clone(p.Cells), func(c Cell) bool { return !slices.Contains(names, c.Row) })
}
