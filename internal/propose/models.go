package propose

import (
	"cmp"
	"path"
	"strings"
)

// Models are classes that a library makes tables of. What is read is a table's name,
// its columns, and the kinds that matter here.
var (
	pythonClass   = lazily(`(?m)^class\s+(\w+)\s*\(([^)\n]*)\)\s*:`)
	djangoField   = lazily(`(?m)^[ \t]+(\w+)\s*=\s*models\.(\w+)\(([^\n]*)`)
	djangoTable   = lazily(`(?m)^[ \t]+db_table\s*=\s*['"]([\w.]+)['"]`)
	alchemyTable  = lazily(`(?m)^[ \t]+__tablename__\s*=\s*['"]([\w.]+)['"]`)
	alchemyColumn = lazily(`(?m)^[ \t]+(\w+)\s*(?::\s*Mapped\[([^\n=]*)\])?\s*=\s*(?:\w+\.)?(?:Column|mapped_column)\(([^\n]*)|^[ \t]+(\w+)[ \t]*:[ \t]*Mapped\[([^\n=]*)\][ \t]*$`)
	javaEntity    = lazily(`@Entity\b`)
	javaTable     = lazily(`@Table\s*\([^)]*name\s*=\s*"([\w.]+)"`)
	javaClass     = lazily(`\bclass\s+(\w+)`)
	javaField     = lazily(`((?:@\w+(?:\([^)\n]*\))?\s+)*)(?:private|protected)\s+([\w<>.]+)\s+(\w+)\s*(?:=[^;\n]*)?;`)
	javaColumn    = lazily(`@Column\s*\([^)]*name\s*=\s*"(\w+)"`)
	stringLength  = lazily(`\b(?:max_length|length)\s*=\s*(\d+)|(?:String|Unicode|CHAR)\((\d+)\)`)
)

// modelsIn adds the tables that a file's models stand for.
func modelsIn(s *source, tables []table) []table {
	add := func(t table) {
		if i := indexOfTable(tables, t.name); i >= 0 {
			tables[i].model = t.model // made by SQL, and known to the program by this name
		} else if len(t.columns) > 0 {
			tables = append(tables, t)
		}
	}
	switch {
	case s.lang == python && s.has("models."):
		for _, c := range classes(s) {
			if strings.Contains(c.bases, "Model") {
				add(djangoModel(s, c))
			}
		}
	case s.lang == python && s.has("__tablename__"):
		for _, c := range classes(s) {
			add(alchemyModel(c))
		}
	case s.lang == java && javaEntity().MatchString(s.text):
		add(javaModel(s))
	}
	return tables
}

// class is a class of Python, with what is indented below it.
type class struct {
	name, bases string
	where       Place
	body        span
}

func classes(s *source) []class {
	hits := s.all(pythonClass())
	var list []class
	for i, h := range hits {
		end := len(s.text)
		if i+1 < len(hits) {
			end = hits[i+1].at
		}
		list = append(list, class{h.group(1), h.group(2), h.where(), span{s, h.end, end}})
	}
	return list
}

// djangoModel follows Django's names: the table is APP_MODEL, and the key is id where
// no field is one; see docs.djangoproject.com, "Table names".
func djangoModel(s *source, c class) table {
	usual := path.Base(path.Dir(s.path)) + "_" + strings.ToLower(c.name)
	t := table{name: cmp.Or(submatch(djangoTable(), c.body.text()), usual), model: c.name, where: c.where}
	if !sound(bare(t.name)) {
		return table{}
	}
	for _, h := range c.body.find(djangoField(), mostHits) {
		name, kind, rest := h.group(1), h.group(2), h.group(3)
		col := column{name: name, where: h.where()}
		switch {
		case strings.Contains(kind, "UUID"):
			col.kind = "uuid"
		case containsAny(kind, "Char", "Text", "Slug", "Email"):
			col.kind = textKind(rest)
		case strings.Contains(kind, "Boolean"):
			col.kind = "boolean"
		case strings.Contains(kind, "DateTime"):
			col.kind = "timestamptz"
		case strings.Contains(kind, "JSON"):
			col.kind = "jsonb"
		case containsAny(kind, "ForeignKey", "OneToOne"):
			col.name, col.kind, col.refers = name+"_id", "bigint", true
		case strings.Contains(kind, "AutoField"):
			col.kind, col.byItself = "bigint", true
		case containsAny(kind, "Integer", "Decimal", "Float"):
			col.kind = "numeric"
		default:
			continue
		}
		col.primary = strings.Contains(rest, "primary_key=True")
		col.unique = col.primary || strings.Contains(rest, "unique=True")
		col.hasDefault = strings.Contains(rest, "default=") || strings.Contains(rest, "auto_now")
		col.notNull = !strings.Contains(rest, "null=True")
		t.columns = append(t.columns, col)
	}
	if len(t.columns) > 0 && t.primaryKey() == "" {
		t.columns = append([]column{{name: "id", kind: "bigint", primary: true, unique: true, notNull: true, byItself: true, where: t.where}}, t.columns...)
	}
	return t
}

func textKind(arguments string) string {
	if m := stringLength().FindStringSubmatch(arguments); m != nil {
		return "varchar(" + m[1] + m[2] + ")"
	}
	return "text"
}

func alchemyModel(c class) table {
	t := table{name: submatch(alchemyTable(), c.body.text()), model: c.name, where: c.where}
	if !sound(bare(t.name)) {
		return table{}
	}
	for _, h := range c.body.find(alchemyColumn(), mostHits) {
		annotated, rest := h.group(2)+h.group(5), h.group(3) // room: Mapped[str] has no rest
		col := column{name: h.captured().text, where: h.where(), kind: kindOfWord(annotated + " " + rest)}
		if col.kind == "text" {
			col.kind = textKind(rest)
		}
		col.primary = strings.Contains(rest, "primary_key=True")
		col.unique = col.primary || strings.Contains(rest, "unique=True")
		col.hasDefault = strings.Contains(rest, "default=")
		col.notNull = strings.Contains(rest, "nullable=False") || annotated != "" && !containsAny(annotated, "None", "Optional")
		col.byItself = col.primary && col.kind == "numeric"
		col.refers = strings.Contains(rest, "ForeignKey(")
		t.columns = append(t.columns, col)
	}
	return t
}

// The name of a number's type is a word of its own, or the last of a name: int64 and PositiveInt
// are numbers, Point and ShortCode are none.
var (
	integerWord = lazily(`(?i:\b(?:u|big|small|con)?int(?:eger)?|^\s*number)\d*\b|Int(?:eger)?\d*\b`)
	numberClass = lazily(`(?:Integer|Numeric|Decimal|Float|Long|Double|Short)\d*\b`)
	numberWord  = lazily(`\b(?:long|(?:con)?float|double)\d*\b`)
)

// kindOfWord is the kind of column that the type in a program's text stands for.
func kindOfWord(text string) string {
	switch {
	case dateAlone().MatchString(text):
		return "date"
	case containsAny(text, "UUID", "uuid"):
		return "uuid"
	case containsAny(text, "DateTime", "datetime", "TIMESTAMP", "Instant"):
		return "timestamptz"
	case strings.Contains(text, "JSON"):
		return "jsonb"
	case containsAny(text, "Bool", "bool"):
		return "boolean"
	case numberClass().MatchString(text):
		return "numeric"
	case containsAny(text, "String", "Text", "Unicode", "str"):
		return "text"
	case integerWord().MatchString(text), numberWord().MatchString(text):
		return "numeric"
	}
	return "unknown"
}

// javaModel follows the names of Spring's naming strategy for Hibernate: OrderLine is
// order_line, and so are columns.
func javaModel(s *source) table {
	at := javaEntity().FindStringIndex(s.text)[0]
	class := submatch(javaClass(), s.text[at:])
	t := table{name: cmp.Or(submatch(javaTable(), s.text), snake(class)), where: s.place(at)}
	if class == "" || !sound(bare(t.name)) {
		return table{}
	}
	for _, h := range s.all(javaField()) {
		marks, kind, name := h.group(1), h.group(2), h.group(3)
		if containsAny(marks, "@Transient", "ToMany") {
			continue
		}
		col := column{name: cmp.Or(submatch(javaColumn(), marks), snake(name)), kind: kindOfWord(kind), where: h.where()}
		if col.kind == "text" {
			col.kind = textKind(marks)
		}
		col.primary = strings.Contains(marks, "@Id")
		col.unique = col.primary || containsAny(marks, "unique = true", "unique=true")
		col.byItself = strings.Contains(marks, "@GeneratedValue")
		col.notNull = col.primary || containsAny(marks, "nullable = false", "nullable=false")
		t.columns = append(t.columns, col)
	}
	return t
}

// wordEnds is where a capital follows a small letter or a digit.
var wordEnds = lazily(`([\p{Ll}\p{Nd}])(\p{Lu})`)

// snake is orderRef as order_ref.
func snake(name string) string {
	return strings.ReplaceAll(strings.ToLower(wordEnds().ReplaceAllString(name, "${1}_$2")), "-", "_")
}
