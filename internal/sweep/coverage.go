package sweep

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// coverage builds the crash matrix of a run. It stores one small entry per cell, and no data about trials.
type coverage struct {
	rows             []*matrixRow
	rowByKey         map[rowKey]*matrixRow
	cellByName       map[string]*report.Cell // the key is [plan.Cell.String]
	singleFaultCells []plan.Cell
}

// rowKey identifies a row of the crash matrix by a recorded run and one of its exchanges. The field firstFault is
// set only in the row of a second fault.
type rowKey struct{ runName, firstFault, exchange string }

type matrixRow struct {
	rowKey
	cells []*report.Cell
}

func newCoverage() *coverage {
	return &coverage{rowByKey: map[rowKey]*matrixRow{}, cellByName: map[string]*report.Cell{}}
}

// addExchangeRows adds an empty row for each exchange of a recording, so that the matrix lists the
// exchanges in the order in which they happened.
func (c *coverage) addExchangeRows(rec plan.Recording) {
	for _, e := range history.ReadTraffic(rec.History).All {
		// Add two rows, because a fault can name one instance (relay.0) or any instance of the role (relay.*).
		for _, anyReplica := range []bool{false, true} {
			c.rowFor(rowKey{runName: rec.Run.Name}, *e.Point("", anyReplica))
		}
	}
}

// rowFor returns the row of the point's exchange, and creates it if needed.
func (c *coverage) rowFor(key rowKey, p faults.Point) *matrixRow {
	key.exchange = p.Exchange()
	if c.rowByKey[key] == nil {
		c.rowByKey[key] = &matrixRow{rowKey: key}
		c.rows = append(c.rows, c.rowByKey[key])
	}
	return c.rowByKey[key]
}

// addPlannedCells adds cells with the status "not tried".
func (c *coverage) addPlannedCells(cells ...plan.Cell) {
	for _, cell := range cells {
		key := rowKey{runName: cell.RunName}
		if n := len(cell.Scenario.Faults); n > 1 {
			key.firstFault = cell.Scenario.Faults[n-2].String()
			key.runName = strings.TrimSuffix(key.runName, ", after "+key.firstFault)
		} else {
			c.singleFaultCells = append(c.singleFaultCells, cell)
		}
		c.addCell(cell, key, report.NotTried, "")
	}
}

// addOmittedCells adds cells that a rule of the planner leaves out.
func (c *coverage) addOmittedCells(cells ...plan.OmittedCell) {
	for _, o := range cells {
		c.addCell(plan.Cell{RunName: o.Run, Fault: o.Fault}, rowKey{runName: o.Run}, report.NotApplicable, o.Reason)
	}
}

func (c *coverage) addCell(cell plan.Cell, key rowKey, status report.Status, reason string) {
	if f := cell.Fault; c.cellByName[cell.String()] == nil {
		entry := &report.Cell{Moment: string(f.At.Moment), Fault: strings.Replace(f.String(), " at "+f.At.String(), "", 1), Status: status, Reason: reason, OffPath: cell.IsOffPath}
		r := c.rowFor(key, *f.At)
		c.cellByName[cell.String()], r.cells = entry, append(r.cells, entry)
	}
}

func (c *coverage) hasCellWithReason(reason string) bool {
	for _, cell := range c.cellByName {
		if cell.Reason == reason {
			return true
		}
	}
	return false
}

// hasTestedCell reports whether the fault of any cell has fired in a finished trial.
func (c *coverage) hasTestedCell() bool {
	for _, cell := range c.cellByName {
		if cell.Status == report.Exercised || cell.Status == report.Violated {
			return true
		}
	}
	return false
}

// sortRows puts the rows into the order of the named runs, whichever run was recorded first. The rows of second
// faults come last.
func (c *coverage) sortRows(runNames []string) {
	position := func(r *matrixRow) int {
		if r.firstFault != "" {
			return len(runNames)
		}
		if i := slices.Index(runNames, r.runName); i >= 0 { // the name of a route has slashes of its own
			return i
		}
		recorded, _, _ := strings.Cut(r.runName, "/") // each operation has rows of its own
		return slices.Index(runNames, recorded)
	}
	slices.SortStableFunc(c.rows, func(a, b *matrixRow) int { return position(a) - position(b) })
}

// setCellStatus stores the status of a planned cell.
func (c *coverage) setCellStatus(cell plan.Cell, status report.Status, reason string) {
	const maxReasonBytes = 500
	if len(reason) > maxReasonBytes {
		reason = strings.ToValidUTF8(reason[:maxReasonBytes], "") + "..."
	}
	entry := c.cellByName[cell.String()]
	entry.Status, entry.Reason = status, reason
}

// testedFaults returns the faults of the single-fault cells that this shard or another shard tests. It leaves out
// the cells with the status "not reached" or "not tried", because those cells differ from run to run.
func (c *coverage) testedFaults() (list []faults.Fault) {
	for _, cell := range c.singleFaultCells {
		entry := c.cellByName[cell.String()]
		if entry.Status != report.NotReached && (entry.Status != report.NotTried || entry.Reason == report.ReasonShard) {
			list = append(list, cell.Fault)
		}
	}
	return list
}

// matrixRows returns the rows of the crash matrix. For a cell that was never tried, the row gives endReason as the
// reason.
func (c *coverage) matrixRows(endReason string) (rows []report.Row) {
	moments := []string{string(faults.Before), string(faults.Unanswered), string(faults.After)}
	for _, r := range c.rows {
		if len(r.cells) == 0 {
			continue
		}
		out := report.Row{Run: r.runName, After: r.firstFault, Exchange: r.exchange}
		for _, entry := range r.cells {
			cell := *entry
			if cell.Status == report.NotTried && cell.Reason == "" {
				cell.Reason = endReason
			}
			out.Cells = append(out.Cells, cell)
		}
		slices.SortStableFunc(out.Cells, func(a, b report.Cell) int {
			return cmp.Or(cmp.Compare(slices.Index(moments, a.Moment), slices.Index(moments, b.Moment)), cmp.Compare(a.Fault, b.Fault))
		})
		rows = append(rows, out)
	}
	return rows
}
