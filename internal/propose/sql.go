package propose

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
)

// table is what is known of a table.
type table struct {
	name    string
	columns []column
	where   Place
	// model is the class of Python that stands for it; empty: none.
	model string
}

// column is a column of a table.
type column struct {
	name string
	// kind is its type in lower case: text, uuid, bigserial; empty if not known.
	kind                         string
	primary, unique, notNull     bool
	hasDefault, refers, byItself bool // byItself: the database makes the value
	where                        Place
}

// column is the one of this name; nil where there is none.
func (t table) column(name string) *column {
	if i := slices.IndexFunc(t.columns, func(c column) bool { return strings.EqualFold(c.name, name) }); i >= 0 {
		return &t.columns[i]
	}
	return nil
}

// primaryKey is the one column of the key; empty where there is none, or several.
func (t table) primaryKey() string {
	key := ""
	for _, c := range t.columns {
		if c.primary && key != "" {
			return ""
		}
		if c.primary {
			key = c.name
		}
	}
	return key
}

// room is how long a text can be that a column holds; 0 where it holds none.
func (c column) room() int {
	m := textType().FindStringSubmatch(c.kind)
	switch {
	case c.kind == "char", c.kind == "character":
		return 1
	case m != nil && m[1] != "":
		n, _ := strconv.Atoi(m[1]) // too many digits give the largest number
		return n
	case m != nil, c.kind == "": // of a model whose type tells nothing
		return math.MaxInt
	}
	return 0
}

func (c column) isText() bool { return c.room() > 0 }

// tokenRoom is the room that a column needs for the token of an order, which has a few letters.
const tokenRoom = 12

func (c column) isUUID() bool { return c.kind == "uuid" }

func (c column) isNumber() bool { return numberType().MatchString(c.kind) }

var (
	numberType = lazily(`^(?:(?:big|small)?int|integer|int[248]|numeric|decimal|real|float[48]?|double precision|money)(?: ?\([^)]*\))?$`)
	textType   = lazily(`^(?:text|citext|string|varchar|char(?:acter)?(?: varying)?)(?: ?\( ?(\d*)[^\[]*)?$`)
	// createTable finds where a table's definition begins.
	createTable = lazily(`(?i)\bCREATE\s+(?:UNLOGGED\s+)?TABLE\s+(?:IF\s+NOT\s+EXISTS\s+)?((?:"[^"\n]{1,63}"|[A-Za-z_][\w$]*)(?:\.(?:"[^"\n]{1,63}"|[A-Za-z_][\w$]*))?)\s*\(`)
	alterTable  = lazily(`(?i)\bALTER\s+TABLE\s+(?:IF\s+EXISTS\s+)?(?:ONLY\s+)?((?:"[^"\n]{1,63}"|[\w$]+)(?:\.(?:"[^"\n]{1,63}"|[\w$]+))?)\s+([^;]{1,1000})`)
	addColumn   = lazily(`(?i)^\s*ADD\s+(?:COLUMN\s+)?(?:IF\s+NOT\s+EXISTS\s+)?(.*)$`)
	dropColumn  = lazily(`(?i)^\s*DROP\s+COLUMN\s+(?:IF\s+EXISTS\s+)?"?(\w+)"?`)
	aName       = lazily(`^(?:"([^"\n]{1,63})"|([A-Za-z_][\w$]*))\s*(.*)$`)
	keyOf       = lazily(`(?i)^(?:CONSTRAINT\s+\S+\s+)?PRIMARY\s+KEY\s*\(([^)]*)\)`)
	uniqueOf    = lazily(`(?i)^(?:CONSTRAINT\s+\S+\s+)?UNIQUE\s*\(([^)]*)\)`)
	notAColumn  = lazily(`(?i)^(?:CONSTRAINT|PRIMARY|UNIQUE|FOREIGN|CHECK|EXCLUDE|LIKE|KEY|INDEX|PARTITION)\b`)
	// endOfType is where a column's type ends and its constraints begin.
	endOfType   = lazily(`(?i)\s+(?:NOT|NULL|DEFAULT|PRIMARY|UNIQUE|REFERENCES|CHECK|CONSTRAINT|GENERATED|COLLATE|ON)\b|\s*$`)
	defaultOf   = lazily(`(?i)\bDEFAULT\s+('(?:[^']|'')*'|[\w.]+(?:\([^)]*\))?)`)
	makesItself = lazily(`(?i)^(?:big|small)?serial\d?$`)
)

// tablesIn reads the tables that a text creates, in SQL or within a string of a
// program, and what it adds to them and takes from them.
func tablesIn(s *source, tables []table) []table {
	if !strings.Contains(strings.ToLower(s.text), "table") {
		return tables
	}
	for _, h := range s.all(createTable()) {
		t := table{name: plainName(h.group(1)), where: h.where()}
		for _, part := range parts(h.inside().text()) {
			t.take(part.text, s, h.end+part.at)
		}
		if len(t.columns) == 0 || t.name == "" {
			continue
		}
		if i := indexOfTable(tables, t.name); i < 0 {
			tables = append(tables, t)
		} else if len(tables[i].columns) < len(t.columns) {
			tables[i] = t
		}
	}
	for _, h := range s.all(alterTable()) {
		i := indexOfTable(tables, plainName(h.group(1)))
		if i < 0 {
			continue
		}
		for _, part := range parts(h.group(2)) {
			if m := addColumn().FindStringSubmatch(part.text); m != nil {
				tables[i].take(m[1], s, h.at)
			} else if m := dropColumn().FindStringSubmatch(part.text); m != nil {
				tables[i].columns = slices.DeleteFunc(tables[i].columns, func(c column) bool { return strings.EqualFold(c.name, m[1]) })
			}
		}
	}
	return tables
}

func indexOfTable(tables []table, name string) int {
	return slices.IndexFunc(tables, func(t table) bool { return sameTable(t.name, name) })
}

// take reads one part of a definition: a column, or what makes a key of some.
func (t *table) take(text string, s *source, at int) {
	whole := text
	text = strings.TrimSpace(lineComment().ReplaceAllString(text, ""))
	if m := keyOf().FindStringSubmatch(text); m != nil {
		for name := range strings.SplitSeq(m[1], ",") {
			if c := t.column(plainName(strings.TrimSpace(name))); c != nil {
				c.primary = true
			}
		}
		return
	}
	if m := uniqueOf().FindStringSubmatch(text); m != nil {
		if c := t.column(plainName(strings.TrimSpace(m[1]))); c != nil && !strings.Contains(m[1], ",") {
			c.unique = true
		}
		return
	}
	m := aName().FindStringSubmatch(strings.ReplaceAll(text, "\n", " "))
	if m == nil || notAColumn().MatchString(text) {
		return
	}
	c := column{name: cmp.Or(m[1], strings.ToLower(m[2])), where: s.place(at + max(0, strings.Index(whole, text[:min(len(text), 20)])))}
	rest := " " + m[3]
	end := endOfType().FindStringIndex(rest)
	c.kind = strings.ToLower(strings.Join(strings.Fields(rest[:end[0]]), " "))
	flags := strings.ToUpper(rest[end[0]:])
	if c.kind == "" || !sound(c.name) {
		return
	}
	c.primary = strings.Contains(flags, "PRIMARY KEY")
	c.unique = c.primary || strings.Contains(flags, "UNIQUE")
	c.notNull = c.primary || strings.Contains(flags, "NOT NULL")
	c.refers = strings.Contains(flags, "REFERENCES")
	c.hasDefault = defaultOf().MatchString(rest)
	c.byItself = makesItself().MatchString(c.kind) || strings.Contains(flags, "GENERATED")
	if known := t.column(c.name); known != nil {
		*known = c
		return
	}
	t.columns = append(t.columns, c)
}

// sound tells whether a name of SQL can be written into a query and a comment.
func sound(name string) bool {
	return name != "" && readable(name) && !strings.ContainsAny(name, ":#.")
}

type part struct {
	text string
	at   int
}

// parts are what commas at the top of a text part: not those in brackets, in
// strings, or in comments.
func parts(text string) []part {
	var list []part
	from, depth := 0, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '-' && strings.HasPrefix(text[i:], "--"):
			end := strings.IndexByte(text[i:], '\n')
			if end < 0 {
				end = len(text) - i - 1
			}
			i += end
		case c == '\'':
			if end := strings.IndexByte(text[i+1:], '\''); end >= 0 {
				i += end + 1
			}
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && depth == 0:
			list = append(list, part{text[from:i], from})
			from = i + 1
		}
	}
	return append(list, part{text[from:], from})
}

var lineComment = lazily(`--[^\n]*`)

// plainName is a name as the database keeps it: without quotes, and in lower case
// where it had none. A schema, if any, stays. It is empty for a name that cannot be
// written into a query.
func plainName(name string) string {
	names := strings.Split(name, ".")
	for i, n := range names {
		if inner, quoted := strings.CutPrefix(n, `"`); quoted {
			names[i] = strings.TrimSuffix(inner, `"`)
		} else {
			names[i] = strings.ToLower(n)
		}
		if !sound(names[i]) {
			return ""
		}
	}
	if len(names) == 2 && names[0] == "public" {
		names = names[1:]
	}
	return strings.Join(names, ".")
}

// bare is a name without what qualifies it: a table's without its schema, a field's without its object.
func bare(name string) string { return name[strings.LastIndex(name, ".")+1:] }

var unquoted = lazily(`^[a-z_][a-z0-9_]*$`)

// quoted is a name as it stands in a query.
func quoted(name string) string {
	names := strings.Split(name, ".")
	for i, n := range names {
		if !unquoted().MatchString(n) || reserved(n) {
			names[i] = `"` + n + `"`
		}
	}
	return strings.Join(names, ".")
}

// reserved are words that are no names without quotes and that tables are called by;
// see the PostgreSQL manual, appendix C.
func reserved(name string) bool {
	return slices.Contains([]string{"all", "any", "as", "asc", "check", "default", "desc", "end", "from", "group", "limit", "offset",
		"order", "primary", "references", "select", "table", "to", "user", "when", "where"}, name)
}
