package dbalias

import (
	"iter"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

// token is a token that is not blank.
type token struct {
	kind  sqltext.Kind
	text  string
	start int
}

// name returns the name that the token spells, or "".
func (t token) name() string {
	if t.kind == sqltext.Word {
		return t.text
	}
	return t.between("`")
}

// between returns the token's content if it has these quotes, and otherwise "".
func (t token) between(quote string) string {
	if len(t.text) < 2 || !strings.HasPrefix(t.text, quote) || !strings.HasSuffix(t.text, quote) {
		return ""
	}
	return strings.ReplaceAll(t.text[1:len(t.text)-1], quote+quote, quote)
}

func (t token) isString() bool {
	return strings.HasPrefix(t.text, "'") || strings.HasPrefix(t.text, `"`)
}

// is reports whether the token is one of the keywords or signs.
func (t token) is(words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(t.text, word) })
}

// statement holds the tokens between two semicolons.
type statement []token

// statementsOf yields statements that are valid until the next one.
func statementsOf(sql string) iter.Seq[statement] {
	return func(yield func(statement) bool) {
		var st statement
		for start := 0; start < len(sql); {
			kind, end := sqltext.MySQL.Next(sql, start)
			if t := (token{kind, sql[start:end], start}); t.text == ";" {
				if !yield(st) {
					return
				}
				st = st[:0]
			} else if !kind.IsBlank() {
				st = append(st, t)
			}
			start = end
		}
		yield(st)
	}
}

// at returns an empty token outside the statement.
func (st statement) at(i int) token {
	if i < 0 || i >= len(st) {
		return token{}
	}
	return st[i]
}

// selectedDatabase returns the name in a USE or a CREATE DATABASE.
func (st statement) selectedDatabase() (name string, ok bool) {
	i := st.subjectIndex()
	return st.at(i).name(), i >= 0 && st[0].is("use", "create")
}

// accountAfter returns the user's name that follows the first of the keywords.
func (st statement) accountAfter(keywords ...string) string {
	i := slices.IndexFunc(st, func(t token) bool { return t.is(keywords...) }) + 1
	for st.at(i).is("if", "not", "exists") {
		i++
	}
	return strings.Trim(st.at(i).text, "'`\"")
}

// subjectIndex returns the index of the name in a statement about a whole database, or -1.
func (st statement) subjectIndex() int {
	i := 1
	switch {
	case st.at(0).is("use"):
		return i
	case !st.at(0).is("create", "alter", "drop", "show"):
		return -1
	}
	for st.at(i).is("create", "or", "replace") {
		i++
	}
	if !st.at(i).is("database", "schema") {
		return -1
	}
	for i++; st.at(i).is("if", "not", "exists"); {
		i++
	}
	return i
}

// useKind says how a token stands for a database.
type useKind int

const (
	asName useKind = iota
	asString
	// asParameter is a question mark whose value may be an alias.
	asParameter
)

// databaseUses yields the indexes of the tokens that stand for an alias, in ascending order.
func (st statement) databaseUses(isAlias func(string) bool) iter.Seq2[int, useKind] {
	return func(yield func(int, useKind) bool) {
		readsCatalog := st.at(0).is("show") || slices.ContainsFunc(st, func(t token) bool { return strings.EqualFold(t.name(), "information_schema") })
		// If a table or a column has the name too, shop.x may be a column. Only its place in the statement tells.
		isAmbiguous := false
		for i, t := range st {
			isAmbiguous = isAmbiguous || t.name() != "" && st.at(i+1).kind != sqltext.Dot && isAlias(t.name())
		}
		subject, places, isInComparison := st.subjectIndex(), placeTracker{levels: []level{{}}}, false
		for i, t := range st {
			places.advance(st, i)
			isInComparison = readsCatalog && (t.isColumnOfDatabases() || isInComparison && t.mayContinueComparison())
			use, isUse := asName, false
			switch {
			case isInComparison && t.isString():
				use, isUse = asString, isAlias(t.between(t.text[:1]))
			case isInComparison && t.text == "?":
				use, isUse = asParameter, true
			case t.name() == "" || st.at(i-1).kind == sqltext.Dot || !isAlias(t.name()):
			case st.at(i+1).kind == sqltext.Dot:
				isUse = !isAmbiguous || places.expectsTable() || st.at(i+3).is(".", "(")
			default:
				isUse = i == subject || st.at(0).is("show") && st.at(i-1).is("from", "in") && !st.at(i-2).is("columns", "fields", "index", "indexes", "keys")
			}
			if isUse && !yield(i, use) {
				return
			}
		}
	}
}

// isColumnOfDatabases knows the columns of the catalog that hold the name of a database, and SHOW DATABASES.
func (t token) isColumnOfDatabases() bool {
	name := strings.ToLower(t.name())
	return strings.HasSuffix(name, "_schema") || name == "schema_name" || name == "databases" || name == "schemas"
}

func (t token) mayContinueComparison() bool {
	return t.isString() || t.is("=", "<", ">", "!", "(", ")", ",", "?", "in", "not", "like", "binary", "coalesce", "ifnull")
}

// level is what is known inside one pair of parentheses.
type level struct {
	// hasQuery tells the FROM of a query from that of a function such as EXTRACT.
	hasQuery     bool
	expectsTable bool
}

// placeTracker follows a statement, and knows whether a name at the current place is that of a table or of a column.
type placeTracker struct {
	levels []level
	// awaitsOwner is true in the definition of an index or a trigger, until the ON before its table.
	awaitsOwner bool
}

func (p *placeTracker) expectsTable() bool { return p.levels[len(p.levels)-1].expectsTable }

func (p *placeTracker) advance(st statement, i int) {
	t, previous, l := st[i], st.at(i-1), &p.levels[len(p.levels)-1]
	switch {
	case t.kind == sqltext.OpenParen:
		p.levels = append(p.levels, level{expectsTable: l.expectsTable && previous.is("from", "join", "(")})
	case t.kind == sqltext.CloseParen && len(p.levels) > 1:
		p.levels = p.levels[:len(p.levels)-1]
	case t.kind != sqltext.Word || previous.kind == sqltext.Dot:
	case t.is("select", "delete", "show"):
		l.hasQuery, l.expectsTable = true, false
	case t.is("from"):
		l.expectsTable = l.hasQuery
	case t.is("on"):
		l.expectsTable, p.awaitsOwner = p.awaitsOwner, false
	case t.is("update"):
		l.expectsTable = !previous.is("key", "for", "on")
	case t.is("index", "trigger") && st[0].is("create", "drop"):
		l.expectsTable, p.awaitsOwner = true, len(p.levels) == 1
	case t.is("join", "straight_join", "into", "table", "tables", "references", "view"), i == 0 && t.is("insert", "replace", "truncate", "describe", "desc", "call"):
		l.expectsTable = true
	case t.is("where", "set", "group", "order", "having", "values", "returning", "window", "each"):
		l.expectsTable = false
	}
}
