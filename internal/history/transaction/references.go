package transaction

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// This file says which row a number stands for. In a test, the first order, its customer and its event all have the id 1.

var (
	// numberPattern takes all that may belong to a time, a price or an id with letters, so that no part of those is a number.
	numberPattern = lazyregexp.New(`[\w.+-]*\d(?:[\w.+-]|:\d)*`)
	fieldPattern  = lazyregexp.New(`(\w+)\\*"\s*:\s*\\*"?$`)
	parentPattern = lazyregexp.New(`(\w+)\\*"\s*:\s*\{[^{}]*$`)
	suffixPattern = lazyregexp.New(`(id|key|pk|ref|number)$`)
	// subjectPattern matches the names by which an event calls the row that it is about, whatever its table.
	subjectPattern  = lazyregexp.New(`^(|aggregate|entity|object|subject|resource|record|model|partition|message|routing|ordering|data|payload|body|after)$`)
	generatedID     = lazyregexp.New(`^[\w-]{16,}$`)
	lettersPattern  = lazyregexp.New(`[^a-z0-9]`)
	controlsPattern = lazyregexp.New(`^\\x[0-9a-f]+$|[\x00-\x08]`)
)

// mention is a number in a value of a row.
type mention struct {
	number             string
	column, start, end int
	// noun is the name of its column or field, without an ending such as _id.
	noun string
	// isID means that the name has such an ending. A number in a list or a text has no name, and may be an id too.
	isID, isUnnamed bool
}

func plain(name string) string { return lettersPattern.ReplaceAllString(strings.ToLower(name), "") }

func mentionsIn(r row) (found []mention) {
	const maxLookBack = 300
	for i, c := range r.Row {
		for _, at := range numberPattern.FindAllStringIndex(c.Value, -1) {
			m, name := mention{number: c.Value[at[0]:at[1]], column: i, start: at[0], end: at[1]}, c.Name
			if strings.Trim(m.number, "0123456789") != "" {
				continue
			}
			if m.number != c.Value {
				name = nameOfField(c.Value[max(0, at[0]-maxLookBack):at[0]])
			}
			m.noun = suffixPattern.ReplaceAllString(plain(name), "")
			m.isID, m.isUnnamed = m.noun != plain(name), name == ""
			found = append(found, m)
		}
	}
	return found
}

// nameOfField takes the JSON before a value. It calls the id of a nested object after that object.
func nameOfField(before string) string {
	field := fieldPattern.FindStringSubmatch(before)
	if field == nil {
		return ""
	}
	if parent := parentPattern.FindStringSubmatch(before); parent != nil && strings.EqualFold(field[1], "id") {
		return parent[1] + "_id"
	}
	return field[1]
}

// isAbout reports whether a noun such as order is that of a table such as shop_orders.
func isAbout(noun string, t *Table) bool {
	forms := []string{noun, noun + "s", noun + "es", strings.TrimSuffix(noun, "y") + "ies"}
	return noun != "" && slices.ContainsFunc(forms, func(form string) bool { return strings.HasSuffix(plain(t.BareName), form) })
}

// mentionsTable reports whether any text of the row, such as its type, has the noun of a table.
func mentionsTable(r row, t *Table) bool {
	name := strings.ToLower(t.BareName)
	noun := strings.TrimRight(plain(name[strings.LastIndexByte(name, '_')+1:]), "ies")
	return noun != "" && strings.Contains(plain(r.Text), noun)
}

// fit says whether a mention stands for a row that has its number as the key.
type fit uint8

const (
	isOther fit = iota
	mayBeRow
	isRow
)

func (s *Schema) fitOf(m mention, in, target row) fit {
	isOwnKey := in.Row[m.column] == in.key()
	switch {
	case m.number != target.key().Value:
		return isOther
	case isOwnKey && in.table == target.table, isAbout(m.noun, target.table):
		return isRow
	case isOwnKey && slices.Contains(in.table.Counted, in.key().Name), !m.isID && !m.isUnnamed:
		return isOther
	case m.isID && subjectPattern.MatchString(m.noun) && mentionsTable(in, target.table):
		return isRow
	case slices.ContainsFunc(s.tables, func(t *Table) bool { return isAbout(m.noun, t) }):
		return isOther
	}
	return mayBeRow
}

func isGenerated(value string) bool {
	return generatedID.MatchString(value) && strings.ContainsAny(value, "0123456789")
}

// event is a row or a message that may name other rows.
type event struct {
	row
	mentions []mention
}

func eventOf(r row) event { return event{r, mentionsIn(r)} }

// names reports whether the event surely has the key of the row.
func (s *Schema) names(e event, r row) bool {
	if key := r.key().Value; isGenerated(key) {
		return strings.Contains(e.Text, key)
	}
	return slices.ContainsFunc(e.mentions, func(m mention) bool { return s.fitOf(m, e.row, r) == isRow })
}

// isBinary is true of a row whose values cannot be searched or changed as text.
func isBinary(r row) bool {
	for _, c := range r.Row {
		if controlsPattern.MatchString(c.Value) {
			return true
		}
	}
	return false
}
