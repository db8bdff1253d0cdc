package infer

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// rowLog replays the changes, so that a query can be tried at any earlier moment. A moment is a number of changes.
type rowLog struct {
	tables      []*Table // in the order of their first change
	rowsByTable map[*Table][]*storedRow
}

// storedRow is one row of a table through time.
type storedRow struct{ versions []*rowVersion }

// rowVersion is a row as the change with that index left it. After a deletion it has no cells.
type rowVersion struct {
	index int
	cells map[cellName]cell
}

// cellName names a column, or a member of the JSON document in a column. The keys on the way to it are joined by commas.
type cellName struct{ column, member string }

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
func cellsOf(row outboxrow.Row, earlier *rowVersion) map[cellName]cell {
	cells := map[cellName]cell{}
	if earlier != nil {
		maps.Copy(cells, earlier.cells)
		maps.DeleteFunc(cells, func(name cellName, _ cell) bool {
			return slices.ContainsFunc(row, func(c outboxrow.Column) bool { return c.Name == name.column })
		})
	}
	for _, c := range lists.Keep(row, func(c outboxrow.Column) bool { return !c.IsNull }) {
		cells[cellName{column: c.Name}] = cell{c.Value, c.Type}
		var document map[string]any
		decoder := json.NewDecoder(strings.NewReader(c.Value))
		if decoder.UseNumber(); decoder.Decode(&document) == nil {
			addMembers(cells, cellName{column: c.Name}, document)
		}
	}
	return cells
}

func addMembers(cells map[cellName]cell, parent cellName, object map[string]any) {
	const maxDepth = 3
	for key, value := range object {
		name := cellName{parent.column, strings.TrimPrefix(parent.member+","+key, ",")}
		if !memberNamePattern.MatchString(key) || strings.Count(name.member, ",") >= maxDepth {
			continue
		}
		switch v := value.(type) {
		case map[string]any:
			addMembers(cells, name, v)
		case string, bool, json.Number:
			cells[name] = cell{fmt.Sprint(v), "text"}
		}
	}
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

func (v *rowVersion) value(column string) string { return v.cells[cellName{column: column}].value }

// cellNames returns the names of the cells of all versions in a fixed order. A version may be nil.
func cellNames(versions ...*rowVersion) []cellName {
	var names []cellName
	for _, v := range versions {
		if v != nil {
			names = slices.AppendSeq(names, maps.Keys(v.cells))
		}
	}
	slices.SortFunc(names, func(a, b cellName) int { return strings.Compare(a.column+" "+a.member, b.column+" "+b.member) })
	return slices.Compact(names)
}

// rowChange is a row that differs between two moments. Either version is nil if the row did not exist.
type rowChange struct {
	before, after *rowVersion
	// index is that of the row's last change between the two moments.
	index int
}

func (r *storedRow) changeBetween(from, to int) (c rowChange, hasChanged bool) {
	c = rowChange{before: r.at(from), after: r.at(to)}
	for _, v := range r.versions {
		if v.index < to {
			c.index = v.index
		}
	}
	return c, c.before != c.after
}

// changedCells returns the cells of an updated row that have another value afterwards.
func (c rowChange) changedCells() []cellName {
	if c.before == nil || c.after == nil {
		return nil
	}
	return lists.Keep(cellNames(c.before, c.after), func(name cellName) bool { return c.before.cells[name] != c.after.cells[name] })
}
