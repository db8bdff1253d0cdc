// Package plan decides which trials are worth executing. The package has no side effects. The same histories
// always give the same cells, and the same seed and index always give the same random scenario.
//
// [Runs] lists the fault-free runs that a sweep records. [New] is the entry point: it turns the recordings into
// the ordered list of cells, and gives a reason for each cell that it omits. Most cells are a kill or a broken
// connection at one exchange. The [Catalogue] defines extra runs, and cells with long faults such as outages.
// With [Options.Quick], the plan is a small selection of these cells by their kinds, see quick.go.
//
// During the sweep, the package derives second faults from the history of a trial
// with one fault. A [ScenarioSpace] generates random scenarios.
package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

const (
	// LikeliestCells is the number of top-ranked cells of the stepwise run that go before the other
	// recordings and the second faults, because they fail often.
	LikeliestCells = 5
	// cellsBeforeSlowCells is how many cells are tested before the slow cells of the catalogue. Most bugs are
	// found within these first cells. While the slow cells run, enough quick cells remain to keep the other jobs
	// busy.
	cellsBeforeSlowCells = 32
)

// Plan lists the cells that a sweep tests and the cells that it omits.
type Plan struct {
	// Cells are the cells of all runs, in the order in which the sweep tests them.
	Cells []Cell
	// Runs has one entry for each recording.
	Runs []RunPlan
}

// RunPlan is the part of a plan that comes from one recording.
type RunPlan struct {
	Recording Recording
	// Cells are in the order in which the crash matrix lists them.
	Cells   []Cell
	Omitted []OmittedCell
	// ExtendedScenario is the workload for the cells that need a minimum number of orders, or nil if there are no such
	// cells. This workload may have more orders than the recorded run, but it uses the recorded run's baseline.
	ExtendedScenario *scenario.Scenario
	// CellsLeft is the number of the run's cells that the quick plan leaves to the whole sweep.
	CellsLeft int
}

// New derives the cells of the recorded runs and puts them in order.
func New(recordings []Recording, o Options) (p Plan) {
	for _, rec := range recordings {
		p.Runs = append(p.Runs, ForRun(rec, o))
	}
	p.Cells = Order(p.Runs, o)
	return p
}

// ForRun derives the cells of one recording. They do not depend on the other recordings, so a sweep can test them
// while it still records other runs.
func ForRun(rec Recording, o Options) RunPlan {
	p := planOfRun(rec, o)
	if o.RouteByName[rec.Run.Scenario.Route].IsTransaction {
		p.Cells = withoutCellsOfWriter(p.Cells, rec, o)
	}
	return p
}

func planOfRun(rec Recording, o Options) RunPlan {
	if _, isRouteRun := RouteOfRun(rec.Run.Name); isRouteRun {
		return routePlan(rec, o)
	}
	if IsOperationRun(rec.Run.Name) {
		return operationPlan(rec, o)
	}
	run := parseForOptions(rec, o)
	timed, extended := catalogueCells(run, o)
	cells, omitted := exchangeCells(run, o)
	if o.CannotSilence {
		timed, omitted = omitSilences(timed, omitted)
	}
	if run.Name == RunStepwise {
		promoteFailedPublish(cells)
	}
	refusals, omittedRefusals := refusalCells(run, o)
	whole := RunPlan{Recording: rec, Cells: slices.Concat(timed, cells, refusals), Omitted: append(omitted, omittedRefusals...), ExtendedScenario: extended}
	if o.Quick {
		return quickPlan(run, whole, o)
	}
	whole.Cells = withSuspectsFirst(whole.Cells, run, o)
	return whole
}

// Order returns the cells of the runs in the order in which a sweep tests them. The cells at single exchanges are
// sorted by rank. The slow cells of the catalogue are inserted after the first [cellsBeforeSlowCells] cells, and the
// postponed cells in the middle of the list. The quick plan begins with its slow cells, because the whole plan takes
// little longer than the slowest of them. Only the cells of [takeFirstCells] come before them.
func Order(runs []RunPlan, o Options) []Cell {
	first, rest := takeFirstCells(orderByRank(runs, o), o)
	return append(first, rest...)
}

func orderByRank(runs []RunPlan, o Options) []Cell {
	var cells, slow, postponed []Cell
	for _, run := range runs {
		for _, c := range run.Cells {
			switch {
			case c.IsPostponed:
				postponed = append(postponed, c)
			case c.CatalogueRowName != "":
				slow = append(slow, c)
			default:
				cells = append(cells, c)
			}
		}
	}
	SortByRank(cells)
	if o.Quick {
		return slices.Concat(slow, postponed, cells)
	}
	cells = slices.Insert(cells, min(max(cellsBeforeSlowCells, len(cells)/2), len(cells)), postponed...)
	return slices.Insert(cells, min(cellsBeforeSlowCells, len(cells)), slow...)
}

// omitSilences moves the cells of silence faults to the omitted cells.
func omitSilences(cells []Cell, omitted []OmittedCell) ([]Cell, []OmittedCell) {
	var kept []Cell
	for _, c := range cells {
		if c.Fault.Do == faults.Silence {
			omitted = append(omitted, OmittedCell{c.RunName, c.Fault, ReasonCannotSilence})
		} else {
			kept = append(kept, c)
		}
	}
	return kept, omitted
}

// CellsOfRows returns the cells that come from the named rows of the [Catalogue].
func (p Plan) CellsOfRows(names ...string) []Cell {
	return slices.DeleteFunc(slices.Clone(p.Cells), func(c Cell) bool { return !slices.Contains(names, c.CatalogueRowName) })
}
