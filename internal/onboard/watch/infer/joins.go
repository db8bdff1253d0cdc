package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// maxJoins reaches the child of a child, or the child of a row that the order refers to.
const maxJoins = 2

// link is one table on the way from an order to its rows. In the first link, the column names the order. In a later one,
// it has the value of the previous table's column.
type link struct {
	table                  *Table
	column, previousColumn string
	// family and previousFamily are the results of [typeFamily] for the two columns.
	family, previousFamily string
}

// route leads from an order to its rows in the last link's table.
type route []link

// lookup is the key of a cached search for rows: by the order that a column names, or else by the column's value.
type lookup struct {
	table         *Table
	column, value string
	order         *Timeline
}

func (st *Study) rowsWhere(key lookup, matches func(value string) bool) []*storedRow {
	rows, isKnown := st.rowsByLookup[key]
	if !isKnown {
		rows = lists.Keep(st.log.rowsByTable[key.table], func(row *storedRow) bool {
			return slices.ContainsFunc(row.versions, func(v *rowVersion) bool { return matches(v.value(key.column)) })
		})
		st.rowsByLookup[key] = rows
	}
	return rows
}

// rowsNaming returns the rows in which the column has named the order at some time.
func (st *Study) rowsNaming(table *Table, column string, t *Timeline) []*storedRow {
	return st.rowsWhere(lookup{table: table, column: column, order: t}, t.isNamedBy)
}

// rowsAt returns the rows to which the route leads at the moment.
func (st *Study) rowsAt(r route, t *Timeline, moment int) []*storedRow {
	rows := lists.Keep(st.rowsNaming(r[0].table, r[0].column, t), func(row *storedRow) bool {
		v := row.at(moment)
		return v != nil && t.isNamedBy(v.value(r[0].column))
	})
	for _, l := range r[1:] {
		var joined []*storedRow
		for _, previous := range rows {
			want := previous.at(moment).value(l.previousColumn)
			for _, row := range st.rowsWhere(lookup{table: l.table, column: l.column, value: want}, func(value string) bool { return value == want }) {
				if v := row.at(moment); want != "" && v != nil && v.value(l.column) == want {
					joined = append(joined, row)
				}
			}
		}
		rows = joined
	}
	return rows
}

// rowsAround returns the rows to which the route leads at one of two moments.
func (st *Study) rowsAround(r route, t *Timeline, from, to int) []*storedRow {
	before := st.rowsAt(r, t, from)
	return slices.Concat(before, lists.Keep(st.rowsAt(r, t, to), func(row *storedRow) bool { return !slices.Contains(before, row) }))
}

// routesOf returns the ways from an order to the rows that belong to it alone. Foreign keys are often not declared, so
// the values show the way: a second run on another order tells a customer's row from an order's.
func (st *Study) routesOf(sample, other run) []route {
	isOwn := func(r route) bool {
		ofOther := st.rowsAround(r, other.order, other.Start, other.end)
		return len(ofOther) > 0 && !slices.ContainsFunc(st.rowsAround(r, sample.order, sample.Start, sample.end), func(row *storedRow) bool { return slices.Contains(ofOther, row) })
	}
	routes := []route{{{table: st.orders.Table, column: st.orders.Column}}}
	for i := 0; i < len(routes) && len(routes[i]) <= maxJoins; i++ {
		for _, l := range st.linksFrom(routes[i], sample) {
			longer := append(slices.Clip(routes[i]), l)
			if !slices.ContainsFunc(routes, func(r route) bool { return r.table() == l.table && len(r) < len(longer) }) && isOwn(longer) {
				routes = append(routes, longer)
			}
		}
	}
	// A table that has the order's name needs no join, and its rows may outlive the order's.
	name := cmp.Or(sample.order.ID, sample.order.Token)
	if row := st.ownRow(sample.order); row != nil && !st.orders.isDocument() {
		name = row.versions[0].value(st.orders.Column)
	}
	for _, table := range lists.Keep(st.businessTables, func(t *Table) bool { return t != st.orders.Table }) {
		for _, column := range keyColumns(st.log.rowsByTable[table]) {
			hasName := slices.ContainsFunc(st.rowsNaming(table, column, sample.order), func(row *storedRow) bool { return row.versions[0].value(column) == name })
			if r := (route{{table: table, column: column}}); hasName && isOwn(r) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// linksFrom returns the columns of other tables that share a value with the route's rows.
func (st *Study) linksFrom(r route, sample run) (links []link) {
	rows := st.rowsAround(r, sample.order, sample.Start, sample.end)
	type place struct{ column, sqlType string }
	placesByValue := map[string][]place{}
	for _, row := range rows {
		for _, v := range row.versions {
			for _, name := range lists.Keep(cellNames(v), v.canBeKey) {
				if c := v.cells[name]; !slices.Contains(placesByValue[c.value], place{name.column, c.sqlType}) {
					placesByValue[c.value] = append(placesByValue[c.value], place{name.column, c.sqlType})
				}
			}
		}
	}
	for _, table := range st.businessTables {
		for _, row := range st.log.rowsByTable[table] {
			for _, v := range row.versions {
				for name, c := range v.cells {
					for _, previous := range placesByValue[c.value] {
						l := link{table, name.column, previous.column, typeFamily(c.sqlType), typeFamily(previous.sqlType)}
						if name.member == "" && (slices.Contains(table.Unique, l.column) || slices.Contains(r.table().Unique, l.previousColumn)) && !slices.Contains(links, l) {
							links = append(links, l)
						}
					}
				}
			}
		}
	}
	slices.SortFunc(links, func(a, b link) int {
		return strings.Compare(fmt.Sprint(a.table.Name, " ", a.column, " ", a.previousColumn), fmt.Sprint(b.table.Name, " ", b.column, " ", b.previousColumn))
	})
	return links
}

// canBeKey reports whether a cell may refer to another row. Each sequence has a range of its own, so a small number is no id.
func (v *rowVersion) canBeKey(name cellName) bool {
	const minNumberLength = 5
	c := v.cells[name]
	return name.member == "" && c.value != "" && c.sqlType != "boolean" && canBeID(outboxrow.Column{Type: c.sqlType, Value: c.value}) &&
		(!numberPattern.MatchString(c.value) || len(c.value) >= minNumberLength)
}

// keyColumns returns the columns in which the last of the rows may refer to another row.
func keyColumns(rows []*storedRow) (columns []string) {
	for _, v := range rows[len(rows)-1].versions {
		for _, name := range lists.Keep(cellNames(v), v.canBeKey) {
			if !slices.Contains(columns, name.column) {
				columns = append(columns, name.column)
			}
		}
	}
	return columns
}

// typeFamily returns the same word for the types that SQL compares without a cast.
func typeFamily(sqlType string) string {
	switch {
	case strings.HasSuffix(sqlType, "int") || sqlType == "integer":
		return "integer"
	case strings.HasPrefix(sqlType, "character"):
		return "text"
	}
	return sqlType
}

func (r route) table() *Table { return r[len(r)-1].table }

// column spells a column of the link with that index. Only a join needs the table's name.
func (r route) column(i int, column string) string {
	if len(r) == 1 {
		return r[i].table.SQL(column)
	}
	return r[i].table.Name + "." + r[i].table.SQL(column)
}

// from returns the FROM clause without that word.
func (r route) from() string {
	text := r[0].table.Name
	for i, l := range r[1:] {
		column, previous := r.column(i+1, l.column), r.column(i, l.previousColumn)
		condition := column + " = " + previous
		if l.family != l.previousFamily {
			condition = l.table.EqualAcrossTypes(column, l.family, previous, l.previousFamily)
		}
		text += " JOIN " + l.table.Name + " ON " + condition
	}
	return text
}
