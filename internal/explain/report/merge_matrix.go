package report

import (
	"cmp"
	"slices"
)

// matrixMerger builds one matrix from the matrices of several shards.
type matrixMerger struct {
	rows             []*Row
	rowByName        map[rowName]*Row
	indexInRowByCell map[cellName]int // the cell's index in its row
	shardCountByCell map[cellName]int // how many shards list the cell
}

type rowName struct{ run, after, exchange string }

type cellName struct {
	rowName
	moment, fault string
}

func newMatrixMerger() *matrixMerger {
	return &matrixMerger{rowByName: map[rowName]*Row{}, indexInRowByCell: map[cellName]int{}, shardCountByCell: map[cellName]int{}}
}

// addShardMatrix merges the matrix of one more shard. If two shards list the same cell, the status with the higher
// precedence is kept.
func (u *matrixMerger) addShardMatrix(matrix []Row) {
	for _, from := range matrix {
		name := rowName{from.Run, from.After, from.Exchange}
		row := u.rowByName[name]
		if row == nil {
			row = &Row{Run: from.Run, After: from.After, Exchange: from.Exchange}
			u.rowByName[name] = row
			u.rows = append(u.rows, row)
		}
		for _, c := range from.Cells {
			key := cellName{name, c.Moment, c.Fault}
			u.shardCountByCell[key]++
			at, known := u.indexInRowByCell[key]
			switch {
			case !known:
				u.indexInRowByCell[key] = len(row.Cells)
				row.Cells = append(row.Cells, c)
			case c.mergePrecedence() > row.Cells[at].mergePrecedence():
				row.Cells[at] = c
			}
		}
	}
}

// mergePrecedence returns a rank that decides which status is kept when shards disagree about a cell. "Belongs to
// another shard" has the lowest rank, because it gives no information. "Not tried" ranks above "not applicable",
// because "not tried" means that a shard planned the cell and never ran it.
func (c Cell) mergePrecedence() int {
	switch {
	case c.Status == Violated:
		return 6
	case c.Warning:
		return 5
	case c.Status == Exercised:
		return 4
	case c.Status == NotReached:
		return 3
	case c.Status == NotTried && c.Reason != ReasonShard:
		return 2
	case c.Status == NotApplicable:
		return 1
	}
	return 0
}

// explainCellsThatNoShardTried gives a status to the cells that their own shard does not list. If a shard ended before it
// had recorded the cell's run, the cell may be one of that shard's, and is untried. Otherwise the cell's exchange did
// not occur in its shard's recording, and the cell is not applicable. The caller must have added each shard of the run
// exactly once.
func (u *matrixMerger) explainCellsThatNoShardTried(shards []Result) {
	for key, at := range u.indexInRowByCell {
		c := &u.rowByName[key.rowName].Cells[at]
		if c.Status != NotTried || c.Reason != ReasonShard || u.shardCountByCell[key] >= len(shards) {
			continue
		}
		if i := slices.IndexFunc(shards, func(p Result) bool { return slices.Contains(p.RunsNotRecorded, key.run) }); i >= 0 {
			c.Reason = cmp.Or(shards[i].WhyNotRecorded, c.Reason)
		} else {
			c.Status, c.Reason = NotApplicable, ReasonSchedule
		}
	}
}

// sortedRows returns the merged rows, grouped by recorded run. The rows of second faults come last.
func (u *matrixMerger) sortedRows() []Row {
	groups := map[string]int{}
	rows := make([]Row, 0, len(u.rows))
	for _, row := range u.rows {
		slices.SortStableFunc(row.Cells, func(a, b Cell) int {
			return cmp.Or(cmp.Compare(momentPositionInColumn(a.Moment), momentPositionInColumn(b.Moment)), cmp.Compare(a.Fault, b.Fault))
		})
		if _, known := groups[row.runTitle()]; !known {
			groups[row.runTitle()] = len(groups)
		}
		rows = append(rows, *row)
	}
	slices.SortStableFunc(rows, func(a, b Row) int {
		return cmp.Or(cmp.Compare(min(len(a.After), 1), min(len(b.After), 1)), cmp.Compare(groups[a.runTitle()], groups[b.runTitle()]))
	})
	return rows
}
