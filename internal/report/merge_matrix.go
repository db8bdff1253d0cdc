package report

import (
	"cmp"
	"slices"
)

// matrixUnion builds one matrix from the matrices of several shards.
type matrixUnion struct {
	rows       []*Row
	rowByName  map[rowName]*Row
	cellIndex  map[cellName]int // the cell's index in its row
	shardCount map[cellName]int // how many shards list the cell
}

type rowName struct{ run, after, exchange string }

type cellName struct {
	rowName
	moment, fault string
}

func newMatrixUnion() *matrixUnion {
	return &matrixUnion{rowByName: map[rowName]*Row{}, cellIndex: map[cellName]int{}, shardCount: map[cellName]int{}}
}

// add joins the matrix of one more shard. If two shards list a cell, the status with the higher precedence wins.
func (u *matrixUnion) add(matrix []Row) {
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
			u.shardCount[key]++
			at, known := u.cellIndex[key]
			switch {
			case !known:
				u.cellIndex[key] = len(row.Cells)
				row.Cells = append(row.Cells, c)
			case c.precedence() > row.Cells[at].precedence():
				row.Cells[at] = c
			}
		}
	}
}

// precedence ranks the statuses that different shards give to one cell. "Belongs to another shard" ranks lowest,
// because it says nothing. A cell that one shard planned and did not try outranks one that another shard's
// recording made not applicable.
func (c Cell) precedence() int {
	switch {
	case c.Status == Violated:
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

// skipUnrecordedCells marks a cell as not applicable if the shard that owns it never recorded its exchange, so
// that no shard tried it. The caller must have added each shard of the run exactly once.
func (u *matrixUnion) skipUnrecordedCells(shards int) {
	for key, at := range u.cellIndex {
		c := &u.rowByName[key.rowName].Cells[at]
		if c.Status == NotTried && c.Reason == ReasonShard && u.shardCount[key] < shards {
			c.Status, c.Reason = NotApplicable, ReasonSchedule
		}
	}
}

// matrix returns the joined rows, grouped by run, with the recoveries last.
func (u *matrixUnion) matrix() []Row {
	groups := map[string]int{}
	rows := make([]Row, 0, len(u.rows))
	for _, row := range u.rows {
		slices.SortStableFunc(row.Cells, func(a, b Cell) int {
			return cmp.Or(cmp.Compare(momentIndex(a.Moment), momentIndex(b.Moment)), cmp.Compare(a.Fault, b.Fault))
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
