package infer

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// rowLog replays the changes, so that a row can be read at any earlier moment. A moment is a number of changes.
type rowLog struct {
	tables      []*Table // in the order of their first change
	rowsByTable map[*Table][]*storedRow
}

// storedRow is one row of a table through time.
type storedRow struct{ versions []*rowVersion }

// rowVersion is a row as the change with that index left it. After a deletion it has no cells.
type rowVersion struct {
	index int
	cells map[string]cell
}

// cell is a value that is not NULL.
type cell struct{ value, sqlType string }

// newRowLog leaves out a table in which a change does not say which row it means, as a deletion without a primary key does.
func newRowLog(changes []Change) rowLog {
	log := rowLog{rowsByTable: map[*Table][]*storedRow{}}
	rowByKey, isUnreadable := map[string]*storedRow{}, map[*Table]bool{}
	for i, c := range changes {
		if c.Definition.Name == "" { // it was dropped
			continue
		}
		key := c.Identity()
		if isUnreadable[c.Definition] = isUnreadable[c.Definition] || key == "" && c.Kind != outboxrow.Insert; !slices.Contains(log.tables, c.Definition) {
			log.tables = append(log.tables, c.Definition)
		}
		row := rowByKey[key]
		if row == nil || key == "" {
			row = &storedRow{}
			rowByKey[key], log.rowsByTable[c.Definition] = row, append(log.rowsByTable[c.Definition], row)
		}
		version := &rowVersion{index: i}
		if c.Kind != outboxrow.Delete {
			version.cells = cellsOf(c.Row, row.at(i))
		}
		row.versions = append(row.versions, version)
	}
	log.tables = lists.Keep(log.tables, func(t *Table) bool { return !isUnreadable[t] })
	return log
}

// cellsOf starts from the earlier version, because the log omits a large value that an update has not changed.
func cellsOf(row outboxrow.Row, earlier *rowVersion) map[string]cell {
	cells := map[string]cell{}
	if earlier != nil {
		maps.Copy(cells, earlier.cells)
	}
	for _, c := range row {
		if delete(cells, c.Name); !c.IsNull {
			cells[c.Name] = cell{c.Value, c.Type}
		}
	}
	return cells
}

// at returns the row as it was at the moment, or nil if it did not exist.
func (r *storedRow) at(moment int) *rowVersion {
	for _, v := range slices.Backward(r.versions) {
		if v.index < moment {
			if v.cells == nil {
				return nil
			}
			return v
		}
	}
	return nil
}

func (v *rowVersion) value(column string) string { return v.cells[column].value }

// rowChange is a change with the row before and after it. Either version is nil if the row did not exist.
type rowChange struct {
	before, after *rowVersion
	Change
}

// updatesOnly reports whether the change is an update, and leaves all columns as they were that do not match.
func (c rowChange) updatesOnly(matches func(column string) bool) bool {
	return c.before != nil && c.after != nil && all(c.Row, func(column outboxrow.Column) bool {
		return c.before.cells[column.Name] == c.after.cells[column.Name] || matches(column.Name)
	})
}
