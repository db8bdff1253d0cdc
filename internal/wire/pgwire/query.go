package pgwire

// maxDepth limits how many levels of parentheses the parser follows.
const maxDepth = 64

// query describes a SELECT, VALUES, TABLE, INSERT, UPDATE, DELETE or MERGE, including its WITH list and
// sub-queries.
type query struct {
	verb string
	// table is the first table in the FROM clause. For a call of a function f, it is "f()".
	table   string
	changes []string // the data-changing parts, in the order of the text
	// hasHiddenChanges is true if a part changes rows that the command tag does not count.
	hasHiddenChanges bool
	// into is true for SELECT INTO, which creates a table.
	into bool
	// function is the function's name if the query reads from a function instead of a table.
	function string
}

func (q query) label() string {
	switch {
	case len(q.changes) > 0:
		var l labels
		for _, c := range q.changes {
			l.add(c)
		}
		return l.join(", ")
	case q.table != "":
		return q.verb + " " + q.table
	}
	return q.verb
}

// query returns the label and the traits of the query that begins at i.
func (p *parser) query(i int) (string, trait) {
	q := p.readQuery(i, len(p.tokens), nil)
	var t trait
	switch {
	case len(q.changes) > 0:
		t = changes
		if q.hasHiddenChanges {
			t |= uncounted
		}
	case q.into:
		t = changes | uncounted
	case q.function != "":
		switch effectOf(q.function) {
		case quietFunction:
			t = quiet | reads
		case unknownFunction:
			t = changes | reads
		}
	case q.table == "":
		t = quiet | reads
	default:
		t = reads
	}
	if q.verb == "" {
		if q.verb = p.word(i); q.verb == "" { // WITH and no statement behind it
			q.verb = "statement"
		}
	}
	return q.label(), t
}

// readQuery parses the query in tokens[i:end]. The parameter outer lists the WITH entries of the enclosing
// queries.
func (p *parser) readQuery(i, end int, outer []withEntry) (q query) {
	if p.depth++; p.depth > maxDepth {
		return query{verb: "select"}
	}
	defer func() { p.depth-- }()
	if p.is(i, opening) {
		return p.readQuery(i+1, min(p.tokens[i].match, end), outer)
	}
	var list []withEntry
	if p.word(i) == "with" {
		list, i = p.readWithList(i+1, end, outer)
	}
	known := append(list, outer...)
	main := i
	q.verb = normalizeName(p.word(i))
	switch q.verb {
	case "insert", "update", "delete", "merge":
		if change := p.change(i); change != "" {
			q.changes = append(q.changes, change)
		}
	case "table":
		q.verb = "select"
		q.table, _, _ = p.name(p.skip(i+1, "only"))
	case "select":
		p.readSelect(&q, i+1, end, known)
	case "":
		if p.is(i, opening) && i < end {
			q = p.readQuery(i, end, known)
		}
	}
	var before []string
	for _, w := range list {
		before = append(before, w.query.changes...)
	}
	if len(before) > 0 {
		q.hasHiddenChanges = q.hasHiddenChanges || p.hidesChanges(list, main, end)
		q.changes = append(before, q.changes...)
	}
	return q
}

// change returns the label of the data-changing statement at i, such as "update outbox". It returns "" if no such
// statement starts at i. For example, insert, update and delete are also valid column names.
func (p *parser) change(i int) string {
	verb := p.word(i)
	i++
	switch verb {
	case "insert", "merge":
		if p.word(i) != "into" {
			return ""
		}
		i++
	case "delete":
		if p.word(i) != "from" {
			return ""
		}
		i++
	}
	i = p.skip(i, "only")
	if p.is(i, opening) { // ONLY (t)
		i++
	}
	text, _, _ := p.name(i)
	if text == "" {
		return ""
	}
	return verb + " " + text
}

// readSelect parses a SELECT, starting after its first word.
func (p *parser) readSelect(q *query, i, end int, known []withEntry) {
	for j := i; j < end && j < len(p.tokens); j++ {
		if p.is(j, opening) {
			j = p.tokens[j].match
			continue
		}
		switch p.word(j) {
		case "into":
			q.into = true
		case "from":
			// This FROM is part of "x IS DISTINCT FROM y" and does not start a FROM clause.
			if p.word(j-1) == "distinct" && (p.word(j-2) == "is" || p.word(j-2) == "not") {
				continue
			}
			p.readFromItem(q, j+1, end, known)
			return
		}
	}
	if q.function = p.firstFunction(q, i, end, known); q.function != "" {
		q.table = q.function + "()"
	}
}

// readFromItem reads the first item of a FROM list.
func (p *parser) readFromItem(q *query, i, end int, known []withEntry) {
	if p.depth++; p.depth > maxDepth {
		return
	}
	defer func() { p.depth-- }()
	i = p.skip(i, "only", "lateral")
	if p.word(i) == "rows" && p.word(i+1) == "from" && p.is(i+2, opening) {
		i += 3
	}
	if i >= end {
		return
	}
	if p.is(i, opening) {
		inner, last := i+1, min(p.tokens[i].match, end)
		switch p.word(inner) {
		case "select", "with", "values", "table":
			q.inheritSource(p.readQuery(inner, last, known))
		default:
			p.readFromItem(q, inner, last, known)
		}
		return
	}
	text, next, bare := p.name(i)
	if text == "" {
		return
	}
	if p.is(next, opening) {
		q.function, q.table = text, text+"()"
		return
	}
	for _, w := range known {
		if bare && w.name == text {
			q.inheritSource(w.query)
			return
		}
	}
	q.table = text
}

// inheritSource copies the table and the function of a sub-query.
func (q *query) inheritSource(from query) {
	q.table, q.function = from.table, from.function
}
