package infer

import (
	"cmp"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds the long form of an operation's key changes.

var (
	stateColumnPattern = lazyregexp.New(`(?i)status|state|stage|phase|type|kind|action`)
	stateValuePattern  = lazyregexp.New(`^[A-Za-z][A-Za-z_. -]{0,79}$`)
	stateNumberPattern = lazyregexp.New(`^-?\d{1,3}$`)
)

// lastingChange is a difference between a row before and after an operation, with the change in the log that first made it.
type lastingChange struct {
	manifest.RowChange
	first Change
}

func (c lastingChange) isState() bool { return c.Value != "" || c.Kind == manifest.DeletesRow }

// SharedState returns the change by which two operations reach one state, as a customer's and a clerk's cancellation do, or "".
func (st *Study) SharedState(a, b string) string {
	ofA, _ := st.decidingChange(a, nil)
	if ofB, _ := st.decidingChange(b, nil); ofA.isState() && ofA.RowChange == ofB.RowChange {
		return ofA.String()
	}
	return ""
}

// ChangesOf returns the key changes for an operation that cannot become a route, or "". It prefers the long form, because a
// worker's commit may have come before the answer by chance.
func (st *Study) ChangesOf(operation string, others []string) string {
	table := st.ChangedTable(operation)
	c, isFound := st.decidingChange(operation, others)
	switch {
	case !isFound, st.isMadeByAny(c, others):
		return table
	case c.Kind == manifest.SetsColumn && c.Value == "":
		return cmp.Or(table, c.String())
	}
	return c.String()
}

// decidingChange chooses among the changes that all of the operation's orders had, and that do not come by themselves.
func (st *Study) decidingChange(operation string, others []string) (_ lastingChange, isFound bool) {
	runs := st.runsOf(operation)
	isLate := slices.ContainsFunc(runs, func(r run) bool {
		return r.IsAcceptedForLater || len(st.lastingChanges(r.order, r.Start, r.Answered)) == 0
	})
	changesOf := func(r run) []lastingChange {
		if isLate {
			return st.lastingChanges(r.order, r.Start, r.end)
		}
		return st.lastingChanges(r.order, r.Start, r.Answered)
	}
	changes := changesOf(runs[0])
	for _, r := range runs[1:] {
		changes = lists.Keep(changes, isAmongChanges(changesOf(r)))
	}
	for _, r := range st.runsOf(manifest.OperationPlace) {
		changes = slices.DeleteFunc(changes, isAmongChanges(st.lastingChanges(r.order, r.Answered, r.end)))
	}
	return best(changes, func(c lastingChange) []bool {
		isOwn, isContent := c.first.Definition == st.orders.Table, !bookkeepingColumn.MatchString(c.Column)
		return []bool{
			isContent, !st.isMadeByAny(c, others), c.Through.Table == "", isOwn, isOwn || !sideTablePattern.MatchString(c.Table),
			c.isState() && stateColumnPattern.MatchString(c.Column), st.seen.isWithOutboxRow(c.first), c.Column == "", c.isState(),
		}
	})
}

func isAmongChanges(changes []lastingChange) func(lastingChange) bool {
	return func(c lastingChange) bool {
		return slices.ContainsFunc(changes, func(other lastingChange) bool { return other.RowChange == c.RowChange })
	}
}

func (st *Study) isMadeByAny(c lastingChange, operations []string) bool {
	return slices.ContainsFunc(operations, func(name string) bool {
		r := st.runsOf(name)[0]
		return isAmongChanges(st.lastingChanges(r.order, r.Start, r.end))(c)
	})
}

// lastingChanges compares the order's rows at two moments.
func (st *Study) lastingChanges(order *Timeline, from, to int) (changes []lastingChange) {
	for _, t := range st.businessTables {
		for _, row := range st.log.rowsByTable[t] {
			for _, c := range st.differences(t, order, row.at(from), row.at(to)) {
				i := slices.IndexFunc(row.versions, func(v *rowVersion) bool {
					return v.index >= from && !st.seen.Changes[v.index].IsByConsumer && c.Matches(row.at(v.index).values(), row.at(v.index+1).values())
				})
				if i >= 0 {
					changes = append(changes, lastingChange{c, st.seen.Changes[row.versions[i].index]})
				}
			}
		}
	}
	return changes
}

// differences returns nothing for a row of another order.
func (st *Study) differences(t *Table, order *Timeline, before, after *rowVersion) []manifest.RowChange {
	if before == after {
		return nil
	}
	row := cmp.Or(after, before)
	var through manifest.RowLink
	orderColumn, isOfOrder := st.columnOfOrder(t, order, row)
	if !isOfOrder {
		if orderColumn, through = st.linkToOrder(t, order, row); orderColumn == "" {
			return nil
		}
	}
	var changes []manifest.RowChange
	old, current := before.values(), after.values()
	try := func(kind manifest.RowChangeKind, column, value string) {
		if c := (manifest.RowChange{Kind: kind, Table: t.BareName, Column: column, Value: value, OrderColumn: orderColumn, Through: through}); c.Matches(old, current) {
			changes = append(changes, c)
		}
	}
	try(manifest.InsertsRow, "", "")
	try(manifest.DeletesRow, "", "")
	for _, column := range slices.Sorted(maps.Keys(old)) {
		if current[column] == "" {
			try(manifest.SetsColumn, column, "")
		}
	}
	for _, column := range slices.Sorted(maps.Keys(current)) {
		if try(manifest.SetsColumn, column, ""); st.isSameInEveryTrial(column, row.cells[column]) {
			try(manifest.SetsColumn, column, current[column])
		}
	}
	return changes
}

// columnOfOrder takes a row's own key last, because two sequences may run side by side.
func (st *Study) columnOfOrder(t *Table, order *Timeline, row *rowVersion) (_ string, isFound bool) {
	if t == st.orders.Table {
		return st.orders.Column, order.isNamedBy(row.value(st.orders.Column))
	}
	id := st.RowID(order)
	return best(lists.Keep(slices.Sorted(maps.Keys(row.cells)), func(column string) bool {
		return order.isNamedBy(row.value(column)) || id != "" && row.value(column) == id
	}), func(column string) []bool {
		return []bool{order.isNamedBy(row.value(column)), !slices.Contains(t.Key, column)}
	})
}

// linkToOrder returns a column whose value a row of this order has too, and no row of another one. The column is empty if there is none.
func (st *Study) linkToOrder(t *Table, order *Timeline, row *rowVersion) (string, manifest.RowLink) {
	const minLength = 5 // each sequence has a range of its own, so a shorter value is no key
	for _, column := range slices.Sorted(maps.Keys(row.cells)) {
		c := row.cells[column]
		if len(c.value) < minLength || !canBeID(outboxrow.Column{Type: c.sqlType, Value: c.value}) {
			continue
		}
		for _, between := range lists.Keep(st.businessTables, func(other *Table) bool { return other != t }) {
			link := st.linkIn(between, order, c.value)
			if link.Table != "" && (slices.Contains(t.Unique, column) || slices.Contains(between.Unique, link.Column)) {
				return column, link
			}
		}
	}
	return "", manifest.RowLink{}
}

// linkIn returns the zero value unless the table has the value, and only in rows of the order.
func (st *Study) linkIn(t *Table, order *Timeline, value string) (link manifest.RowLink) {
	for _, row := range st.log.rowsByTable[t] {
		for _, v := range row.versions {
			for _, column := range lists.Keep(slices.Sorted(maps.Keys(v.cells)), func(column string) bool { return v.value(column) == value }) {
				orderColumn, isOfOrder := st.columnOfOrder(t, order, v)
				if !isOfOrder {
					return manifest.RowLink{}
				}
				link = manifest.RowLink{Table: t.BareName, Column: column, OrderColumn: orderColumn}
			}
		}
	}
	return link
}

// isSameInEveryTrial is false for a date or an id, which two orders share only by chance.
func (st *Study) isSameInEveryTrial(column string, c cell) bool {
	if stateNumberPattern.MatchString(c.value) {
		return stateColumnPattern.MatchString(column)
	}
	return stateValuePattern.MatchString(c.value) && !st.seen.MachineNames.AreIn(c.value)
}

// values returns nil for a row that does not exist.
func (v *rowVersion) values() map[string]string {
	if v == nil {
		return nil
	}
	values := map[string]string{}
	for column, c := range v.cells {
		values[column] = c.value
	}
	return values
}
