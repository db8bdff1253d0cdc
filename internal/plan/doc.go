// Package plan decides which trials are worth executing. The package has no side effects. The same histories
// always give the same cells, and the same seed and index always give the same random scenario.
//
// [Runs] lists the fault-free runs that a sweep records. [New] is the entry point: it turns the recordings into
// the ordered list of cells, and gives a reason for each cell that it omits. Most cells are a kill or a broken
// connection at one exchange. The [Catalogue] defines extra runs, and cells with long faults such as outages.
// With [Options.Quick], the plan is a small selection of these cells by their kinds, see quick.go.
//
// During the sweep, the package joins cells into chains. It also derives second faults from the history of a trial
// with one fault. A [ScenarioSpace] generates random scenarios.
package plan
