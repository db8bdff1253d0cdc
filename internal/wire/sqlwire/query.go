package sqlwire

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

// maxNestingDepth limits how many levels of parentheses the parser follows.
const maxNestingDepth = 64

// query describes a SELECT, VALUES, TABLE, INSERT, UPDATE, DELETE or MERGE, including its WITH list and
// sub-queries.
type query struct {
	verb string
	// table is the first table in the FROM clause. For a call of a function f, it is "f()".
	table  string
	writes []faults.Access // the parts that change data, in the order in which they appear in the SQL
	// hasWritesOutsideRowCount is true if a part changes rows that the command tag does not count.
	hasWritesOutsideRowCount bool
	// isSelectInto is true for SELECT INTO, which creates a table.
	isSelectInto bool
	// functionName is the function's name if the query reads from a function instead of a table.
	functionName string
}

func (q query) label() string {
	switch {
	case len(q.writes) > 0:
		var l labelList
		for _, c := range q.writes {
			l.add(c.String())
		}
		return l.join(", ")
	case q.table != "":
		return q.verb + " " + q.table
	}
	return q.verb
}

// labelQuery returns the label and the traits of the query that begins at i.
func (p *parser) labelQuery(i int) (string, Traits) {
	q := p.readQuery(i, len(p.tokens), nil)
	var t Traits
	switch {
	case len(q.writes) > 0:
		t = MayChangeData
		if q.hasWritesOutsideRowCount {
			t |= ChangesUncountedRows
		}
	case q.isSelectInto && !p.isMySQL: // MySQL selects into variables
		t = MayChangeData | ChangesUncountedRows
	case q.functionName != "":
		switch p.effectOfFunction(q.functionName) {
		case harmlessFunction:
			t = TouchesNoData | ReadsData
		case unknownFunction:
			t = MayChangeData | ReadsData
		}
	case q.table == "":
		t = TouchesNoData | ReadsData
	default:
		t = ReadsData
	}
	if p.hasLockingClause(i) {
		t |= LocksRows
	}
	if p.isMySQL && p.hasSharedLockingClause(i) {
		t |= LocksRows | SharesRowLocks
	}
	if q.verb == "" {
		if q.verb = p.wordAt(i); q.verb == "" { // no statement follows the WITH list
			q.verb = "statement"
		}
	}
	if p.accesses = q.writes; len(q.writes) == 0 && q.table != "" {
		p.accesses = []faults.Access{{Verb: faults.Select, Table: q.table}}
	}
	return q.label(), t
}

// hasLockingClause reports whether FOR UPDATE, FOR SHARE, FOR NO KEY UPDATE or FOR KEY SHARE follows the token at i.
func (p *parser) hasLockingClause(i int) bool {
	for ; i < len(p.tokens); i++ {
		if p.wordAt(i) != "for" {
			continue
		}
		if strength := p.wordAt(p.skipWords(i+1, "no", "key")); strength == "update" || strength == "share" {
			return true
		}
	}
	return false
}

// readQuery parses the query in tokens[i:end]. The parameter outer lists the WITH entries of the enclosing
// queries.
func (p *parser) readQuery(i, end int, outer []commonTableExpression) (q query) {
	if p.nestingDepth++; p.nestingDepth > maxNestingDepth {
		return query{verb: "select"}
	}
	defer func() { p.nestingDepth-- }()
	if p.hasKindAt(i, sqltext.OpenParen) {
		return p.readQuery(i+1, min(p.tokens[i].closingParenIndex, end), outer)
	}
	var list []commonTableExpression
	if p.wordAt(i) == "with" {
		list, i = p.readWithClause(i+1, end, outer)
	}
	known := append(list, outer...)
	main := i
	q.verb = normalizeName(p.wordAt(i))
	if p.isMySQL && q.verb == "do" { // DO is a SELECT without a result
		q.verb = "select"
	}
	switch q.verb {
	case "insert", "update", "delete", "merge":
		if change := p.readWrite(i); change.Table != "" {
			q.writes = append(q.writes, change)
		}
	case "table":
		q.verb = "select"
		q.table, _, _ = p.parseName(p.skipWords(i+1, "only"))
	case "select":
		p.readSelect(&q, i+1, end, known)
	case "":
		if p.hasKindAt(i, sqltext.OpenParen) && i < end {
			q = p.readQuery(i, end, known)
		}
	}
	var before []faults.Access
	for _, w := range list {
		before = append(before, w.query.writes...)
	}
	if len(before) > 0 {
		q.hasWritesOutsideRowCount = q.hasWritesOutsideRowCount || p.hasWritesOutsideRowCount(list, main, end)
		q.writes = append(before, q.writes...)
	}
	return q
}

// readWrite returns what the data-changing statement at i does. The result has no table if no such
// statement starts at i. For example, insert, update and delete are also valid column names.
func (p *parser) readWrite(i int) faults.Access {
	if p.isMySQL {
		return p.readMySQLWrite(i)
	}
	verb := p.wordAt(i)
	i++
	switch verb {
	case "insert", "merge":
		if p.wordAt(i) != "into" {
			return faults.Access{}
		}
		i++
	case "delete":
		if p.wordAt(i) != "from" {
			return faults.Access{}
		}
		i++
	}
	i = p.skipWords(i, "only")
	if p.hasKindAt(i, sqltext.OpenParen) { // ONLY (t)
		i++
	}
	text, _, _ := p.parseName(i)
	return faults.Access{Verb: faults.Verb(verb), Table: text}
}

// readSelect parses a SELECT, starting after its first word.
func (p *parser) readSelect(q *query, i, end int, known []commonTableExpression) {
	for j := i; j < end && j < len(p.tokens); j++ {
		if p.hasKindAt(j, sqltext.OpenParen) {
			j = p.tokens[j].closingParenIndex
			continue
		}
		switch p.wordAt(j) {
		case "into":
			q.isSelectInto = true
		case "from":
			// This FROM is part of "x IS DISTINCT FROM y" and does not start a FROM clause.
			if p.wordAt(j-1) == "distinct" && (p.wordAt(j-2) == "is" || p.wordAt(j-2) == "not") {
				continue
			}
			if p.isMySQL && p.wordAt(j+1) == "dual" {
				continue
			}
			p.readFromItem(q, j+1, end, known)
			return
		}
	}
	if q.functionName = p.firstCalledFunction(q, i, end, known); q.functionName != "" {
		q.table = q.functionName + "()"
	}
}

// readFromItem reads the first item of a FROM list.
func (p *parser) readFromItem(q *query, i, end int, known []commonTableExpression) {
	if p.nestingDepth++; p.nestingDepth > maxNestingDepth {
		return
	}
	defer func() { p.nestingDepth-- }()
	i = p.skipWords(i, "only", "lateral")
	if p.wordAt(i) == "rows" && p.wordAt(i+1) == "from" && p.hasKindAt(i+2, sqltext.OpenParen) {
		i += 3
	}
	if i >= end {
		return
	}
	if p.hasKindAt(i, sqltext.OpenParen) {
		inner, last := i+1, min(p.tokens[i].closingParenIndex, end)
		switch p.wordAt(inner) {
		case "select", "with", "values", "table":
			q.copyTableAndFunction(p.readQuery(inner, last, known))
		default:
			p.readFromItem(q, inner, last, known)
		}
		return
	}
	text, next, bare := p.parseName(i)
	if text == "" {
		return
	}
	if p.isMySQL && !bare {
		text = cmp.Or(mysqlCatalogName(p.nameAt(i)), text)
	}
	if p.hasKindAt(next, sqltext.OpenParen) {
		q.functionName, q.table = text, text+"()"
		return
	}
	for _, w := range known {
		if bare && w.name == text {
			q.copyTableAndFunction(w.query)
			return
		}
	}
	q.table = text
}

// copyTableAndFunction copies the table and the function of a sub-query.
func (q *query) copyTableAndFunction(from query) {
	q.table, q.functionName = from.table, from.functionName
}
