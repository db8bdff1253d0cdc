package infer

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// queryForm says how a query shows that an operation has committed.
type queryForm int

const (
	// rowsAppear returns the order once for each row that meets the test. rowsVanish is the same query under the key gone.
	rowsAppear queryForm = iota
	rowsVanish
	// tableChanges stands for the key changes, which has no SQL. It stays right if a number changes again, and it does not take the
	// deletion of the whole order for the removal of one of its rows.
	tableChanges
)

// cellTest is the condition of a query.
type cellTest int

const (
	anyRow cellTest = iota
	isEqual
	// hasPrefix is for a value that ends with the order's token.
	hasPrefix
	isSet
	isNull
)

// query is a candidate for an operation's key committed, gone or changes.
type query struct {
	route route
	form  queryForm
	test  cellTest
	name  cellName
	cell  cell
	// change is what the operation did to the row from which the query was derived.
	change rowChange
}

var (
	numberPattern     = lazyregexp.New(`^-?\d+(\.\d+)?$`)
	memberNamePattern = lazyregexp.New(`^[A-Za-z_][\w.-]*$`)
)

func (q query) isGone() bool { return q.form == rowsVanish }

// weight returns how often the query returns the order for one row.
func (q query) weight(v *rowVersion) int {
	c, isNotNull := v.cells[q.name]
	if map[cellTest]bool{anyRow: true, isEqual: c == q.cell, hasPrefix: strings.HasPrefix(c.value, q.cell.value), isSet: isNotNull, isNull: !isNotNull}[q.test] {
		return 1
	}
	return 0
}

// count returns how often the query would have returned the order at the moment.
func (st *Study) count(q query, t *Timeline, moment int) (n int) {
	for _, row := range st.rowsAt(q.route, t, moment) {
		n += q.weight(row.at(moment))
	}
	return n
}

// showsCommit reports whether a trial would conclude from the query that the operation committed between the moments.
func (st *Study) showsCommit(q query, t *Timeline, from, to int) bool {
	before, after := st.count(q, t, from), st.count(q, t, to)
	return q.isGone() && after < before || !q.isGone() && after > before
}

// sql spells the query. The argument says whether the column that names the order holds a document.
func (q query) sql(isInDocument bool) string {
	table, order := q.route.table(), q.route.column(0, q.route[0].column)
	if isInDocument {
		order = table.AsText(order)
	}
	text := fmt.Sprintf("SELECT %s FROM %s", order, q.route.from())
	value := q.route.column(len(q.route)-1, q.name.column)
	if q.name.member != "" {
		value = table.Member(value, cmp.Or(q.change.after, q.change.before).cells[cellName{column: q.name.column}].sqlType, q.name.member)
	}
	switch {
	case q.test == isEqual && q.cell.sqlType == "boolean":
		text += " WHERE " + value + " IS " + strings.ToUpper(q.cell.value)
	case q.test == isEqual && typeFamily(q.cell.sqlType) == "integer":
		text += " WHERE " + value + " = " + q.cell.value
	case q.test == isEqual:
		text += " WHERE " + value + " = " + table.Literal(q.cell.value)
	case q.test == hasPrefix:
		text += " WHERE " + table.StartsWith(value, q.cell.value)
	case q.test == isSet:
		text += " WHERE " + value + " IS NOT NULL"
	case q.test == isNull:
		text += " WHERE " + value + " IS NULL"
	}
	return text
}

// describe says what was seen.
func (q query) describe() string {
	table := q.route.table().Name
	column := table + "." + strings.TrimSuffix(q.name.column+"."+strings.ReplaceAll(q.name.member, ",", "."), ".")
	switch {
	case q.isGone():
		return fmt.Sprintf("The request removed a row of the order from %s.", table)
	case q.change.before == nil:
		return fmt.Sprintf("The request added a row for the order to %s.", table)
	}
	return fmt.Sprintf("The request changed %s.", column)
}
