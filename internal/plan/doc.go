// Package plan decides which trials are worth executing. It is pure: cells are a function of
// histories, and a random scenario is a function of a seed and a number.
//
// [Runs] lists the fault-free runs that a sweep records. [New] is the entry point: it turns the
// recordings into the ordered list of cells, and gives a reason for each cell that it omits. Most
// cells are a kill or a broken connection at one exchange. The special runs and the timed cells are
// the rows of the [Catalogue].
//
// During the sweep, the package joins cells into chains and derives second faults from the history
// of a trial with one fault. A [Space] draws random scenarios.
package plan
