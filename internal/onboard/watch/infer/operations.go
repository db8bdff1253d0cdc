package infer

import (
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Operation is an operation that has worked on at least two orders.
type Operation struct {
	Name string
	// RequestText is all that its request sends. A value in it is the same in every trial.
	RequestText string
}

// Query is a value for an operation's key committed, or for gone.
type Query struct {
	Key
	IsGone bool
	// IsTable means that the value is one for the key changes.
	IsTable bool
	// SharedWith names another operation that the query would take for this one. It is empty if there is none.
	SharedWith string

	query query
	score int
}

// HasChangedRows reports whether the operation has changed a row of its order that a query may read.
func (st *Study) HasChangedRows(operation string) bool {
	runs := st.runsOf(operation)
	return slices.ContainsFunc(st.routesOf(runs[0], runs[1]), func(r route) bool { return len(st.changesOn(r, runs[0], runs[0].end)) > 0 })
}

// ChangedTable returns a table in which each of the operation's requests has changed more than a time before its answer.
func (st *Study) ChangedTable(operation string) (_ Query, found bool) {
	runs := st.runsOf(operation)
	isChange := func(c rowChange) bool {
		return c.before == nil || c.after == nil || slices.ContainsFunc(c.changedCells(), func(name cellName) bool {
			return !strings.HasPrefix(c.before.cells[name].sqlType, "timestamp")
		})
	}
	r, found := best(lists.Keep(st.routesOf(runs[0], runs[1]), func(r route) bool {
		return all(runs, func(sample run) bool { return slices.ContainsFunc(st.changesOn(r, sample, sample.Answered), isChange) })
	}), func(r route) []bool {
		return []bool{r.table() == st.orders.Table, !sideTablePattern.MatchString(r.table().Name)}
	})
	if !found {
		return Query{}, false
	}
	return query{route: r, form: tableChanges}.asTable(), true
}

func (q query) asTable() Query {
	return Query{Key: Key{q.route.table().BareName, "The request changed a row of the order in this table."}, IsTable: true, query: q}
}

// tablesInPlaceOfQueries returns the tables in which each request, before its answer, has made a change that a plain query shows badly.
func (st *Study) tablesInPlaceOfQueries(routes []route, runs []run) (tables []Query) {
	for _, r := range routes {
		if !all(runs, func(sample run) bool { return len(st.changesOn(r, sample, sample.Answered)) > 0 }) {
			continue
		}
		for _, c := range st.changesOn(r, runs[0], runs[0].Answered) {
			if c.after == nil && len(r) > 1 {
				tables = append(tables, query{route: r, form: tableChanges, change: c}.asTable())
			}
			for _, name := range lists.Keep(c.changedCells(), c.changesAmount) {
				tables = append(tables, query{route: r, form: tableChanges, name: name, change: c}.asTable())
			}
		}
	}
	return tables
}

func (st *Study) changesOn(r route, sample run, to int) (changes []rowChange) {
	for _, row := range st.rowsAround(r, sample.order, sample.Start, to) {
		if c, hasChanged := row.changeBetween(sample.Start, to); hasChanged && !st.seen.Changes[c.index].IsByConsumer {
			changes = append(changes, c)
		}
	}
	return changes
}

// Queries returns the queries that have shown the operation's commit on each of its orders, the best first. Those that one
// of the other operations would satisfy too come last.
func (st *Study) Queries(o Operation, others []string) (queries []Query) {
	runs := st.runsOf(o.Name)
	routes := st.routesOf(runs[0], runs[1])
	// What is committed after the answer may be the work of a background job, so it counts only if there is nothing else.
	isLate := runs[0].IsAcceptedForLater || !slices.ContainsFunc(routes, func(r route) bool { return len(st.changesOn(r, runs[0], runs[0].Answered)) > 0 })
	moment := func(r run) int { return map[bool]int{false: r.Answered, true: r.end}[isLate] }
	for _, r := range routes {
		for _, c := range st.changesOn(r, runs[0], moment(runs[0])) {
			for _, q := range st.candidates(r, c, o, runs[0].order) {
				isShown := all(runs, func(r run) bool {
					return st.showsCommit(q, r.order, r.Start, moment(r)) && st.showsCommit(q, r.order, r.Start, r.end)
				})
				comesByItself := func(r run) bool { return st.showsCommit(q, r.order, r.Answered, r.end) }
				if isShown && !slices.ContainsFunc(st.runsOf(manifest.OperationPlace), comesByItself) {
					isInDocument := r[0].table == st.orders.Table && st.orders.isDocument()
					queries = append(queries, Query{Key: Key{q.sql(isInDocument), q.describe()}, IsGone: q.isGone(), SharedWith: st.sharedWith(q, others), query: q})
				}
			}
		}
	}
	if !isLate {
		queries = append(queries, st.tablesInPlaceOfQueries(routes, runs)...)
	}
	return st.rank(queries, o, runs[0], others)
}

// MakeSameChange reports whether two operations are two routes to one state, such as a customer's and a clerk's cancellation.
func (st *Study) MakeSameChange(a, b Operation) bool {
	ofA, ofB := st.Queries(a, nil), st.Queries(b, nil)
	return len(ofA) > 0 && len(ofB) > 0 && ofA[0].Value == ofB[0].Value && (ofA[0].IsGone || ofA[0].query.test == isEqual)
}

// candidates returns the queries that one change of a row suggests.
func (st *Study) candidates(r route, c rowChange, o Operation, t *Timeline) (queries []query) {
	add := func(form queryForm, test cellTest, name cellName, value cell) {
		queries = append(queries, query{r, form, test, name, value, c})
	}
	addValues := func(form queryForm, v *rowVersion, names []cellName) {
		for _, name := range names {
			value, isNotNull := v.cells[name]
			if prefix, hasToken := strings.CutSuffix(value.value, t.Token); hasToken && prefix != "" {
				add(form, hasPrefix, name, cell{value: prefix})
			} else if isNotNull && st.isSameInEveryTrial(name, value, o) {
				add(form, isEqual, name, value)
			}
		}
	}
	switch {
	case c.before == nil:
		add(rowsAppear, anyRow, cellName{}, cell{})
		addValues(rowsAppear, c.after, cellNames(c.after))
	case c.after == nil:
		add(rowsVanish, anyRow, cellName{}, cell{})
	default:
		add(rowsAppear, anyRow, cellName{}, cell{}) // the row may have joined the order, or left it
		add(rowsVanish, anyRow, cellName{}, cell{})
		addValues(rowsAppear, c.after, slices.DeleteFunc(c.changedCells(), c.changesAmount))
	}
	for _, name := range c.changedCells() {
		add(rowsAppear, isSet, name, cell{})
		add(rowsAppear, isNull, name, cell{})
	}
	return queries
}

// changesAmount reports whether a changed cell has a number that a repeat of the request may change again.
func (c rowChange) changesAmount(name cellName) bool {
	return typeFamily(c.before.cells[name].sqlType) == "integer" && numberPattern.MatchString(c.after.cells[name].value) && !stateLikePattern.MatchString(name.column)
}

var (
	stateLikePattern  = lazyregexp.New(`(?i)status|state|stage|phase|type|kind|action`)
	enumValuePattern  = lazyregexp.New(`^[A-Za-z][A-Za-z_. -]{0,79}$`)
	sideTablePattern  = lazyregexp.New(`(?i)audit|histor|log(s|$|_)|idempot|request|cache|search|stats|queue|job|notif`)
	bookkeepingColumn = lazyregexp.New(`(?i)updated|modified|changed|version|revision`)
)

// isSameInEveryTrial reports whether a value that two orders had will be there in another database too. The date, the
// id of the user and a version are the same for two orders only by chance.
func (st *Study) isSameInEveryTrial(name cellName, c cell, o Operation) bool {
	const maxLength, maxStateDigits = 80, 3
	switch isState := stateLikePattern.MatchString(name.column + name.member); {
	case c.sqlType == "boolean":
		return true
	case len(c.value) > maxLength || strings.Contains(c.sqlType, "json") || strings.ContainsAny(c.value, "{\\") || bookkeepingColumn.MatchString(name.column+name.member):
		return false
	case numberPattern.MatchString(c.value):
		return isState && len(c.value) <= maxStateDigits || isSent(c.value, o)
	case isSent(c.value, o):
		return true
	}
	isReference := slices.ContainsFunc(st.seen.Changes, func(other Change) bool {
		return len(other.Definition.Key) == 1 && valueOf(other.Row, other.Definition.Key[0]) == c.value
	})
	return enumValuePattern.MatchString(c.value) && !isReference && !st.seen.MachineNames.AreIn(c.value)
}

// isSent reports whether the request has the value as a whole. A column of money adds zeros to it.
func isSent(value string, o Operation) bool {
	pattern := regexp.QuoteMeta(strings.ToValidUTF8(value, "?"))
	if numberPattern.MatchString(value) && strings.Contains(value, ".") {
		pattern = regexp.QuoteMeta(strings.TrimRight(strings.TrimRight(value, "0"), ".")) + `\.?0*`
	}
	return value != "" && regexp.MustCompile(`(^|[^\w.])`+pattern+`($|[^\w.])`).MatchString(o.RequestText)
}

// writesTo returns the values that an operation has put into the query's cell of an existing row. A missing value is NULL.
func (st *Study) writesTo(q query, operation string) (values []cell) {
	for _, r := range st.runsOf(operation) {
		for _, c := range st.changesOn(q.route, r, r.end) {
			if slices.Contains(c.changedCells(), q.name) {
				values = append(values, c.after.cells[q.name])
			}
		}
	}
	return values
}

// sharedWith returns one of the operations that would satisfy the query too, or "". Each was seen only on orders in one
// state. So a write to a cell counts even if the cell was already set, as updated_at is after the first change. A new row
// counts even if the joins did not reach it, and a deletion of the order counts for every row that may vanish with it.
func (st *Study) sharedWith(q query, others []string) string {
	deletion := query{route: route{{table: st.orders.Table, column: st.orders.Column}}, form: rowsVanish}
	isSatisfied := func(r run) bool {
		return st.showsCommit(q, r.order, r.Start, r.end) || q.isGone() && st.showsCommit(deletion, r.order, r.Start, r.end)
	}
	addsSuchRow := func(r run) bool {
		return slices.ContainsFunc(st.log.rowsByTable[q.route.table()], func(row *storedRow) bool {
			v := row.at(r.Answered)
			return v != nil && row.at(r.Start) == nil && q.weight(v) > 0
		})
	}
	for _, other := range others {
		if runs := st.runsOf(other); slices.ContainsFunc(runs, isSatisfied) || q.form == rowsAppear && len(runs) > 0 && all(runs, addsSuchRow) ||
			q.test == isSet && slices.ContainsFunc(st.writesTo(q, other), func(c cell) bool { return c != cell{} }) {
			return other
		}
	}
	return ""
}

// rank sorts the queries. A service may write in several transactions, and its event is about the one that changes the
// order's own row. Without such a change, it is about the one that writes the outbox.
func (st *Study) rank(queries []Query, o Operation, sample run, others []string) []Query {
	isOwnRow := func(q query) bool { return q.route.table() == st.orders.Table }
	isBookkeeping := func(q query) bool { return bookkeepingColumn.MatchString(q.name.column + q.name.member) }
	transactionOf := func(q query) int { return st.seen.Changes[q.change.index].Transaction }
	isMainTransaction := func(q query) bool {
		if i := slices.IndexFunc(queries, func(own Query) bool { return isOwnRow(own.query) && !isBookkeeping(own.query) }); i >= 0 {
			return transactionOf(q) == transactionOf(queries[i].query)
		}
		return len(st.seen.inserts(func(c Change) bool { return c.Transaction == transactionOf(q) && isOutbox(c.Definition) })) > 0
	}
	for i, found := range queries {
		q := found.query
		staysTrue := q.test == anyRow || !slices.ContainsFunc(others, func(other string) bool { return len(st.writesTo(q, other)) > 0 })
		isState := stateLikePattern.MatchString(q.name.column + q.name.member)
		queries[i].score = score([]bool{
			found.SharedWith == "", isMainTransaction(q), !isBookkeeping(q), isOwnRow(q) || !sideTablePattern.MatchString(q.route.table().Name),
			isOwnRow(q) && q.change.after == nil, // the order is deleted, whatever else the request writes
			q.isGone() || found.IsTable || st.count(q, sample.order, sample.Start) == 0,
			q.test != isEqual || isState || q.cell.sqlType == "boolean" || isSent(q.cell.value, o),
			q.test != isNull, !found.IsTable, staysTrue, isOwnRow(q), q.name.member == "", q.test == anyRow, isState, len(q.route) == 1, len(q.route) == 2,
		})
	}
	slices.SortStableFunc(queries, func(a, b Query) int { return b.score - a.score })
	return queries
}

// Agrees reports whether the database's result for the query is the one that the changes predict for every order. The
// argument is the result's first column.
func (st *Study) Agrees(q Query, result []string) bool {
	return all(st.timelines, func(t *Timeline) bool {
		return len(lists.Keep(result, t.isNamedBy)) == st.count(q.query, t, len(st.seen.Changes))
	})
}
