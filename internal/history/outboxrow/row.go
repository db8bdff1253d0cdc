// Package outboxrow has the type of a changed row. It reads rows as PostgreSQL's plugin test_decoding prints them, and compares
// them with the events that were made from them. It does no I/O, and knows no history.
package outboxrow

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Column is one value of a row, as PostgreSQL prints it.
type Column struct {
	Name, Type, Value string
	IsNull            bool
}

// Row holds the columns of a row. For a deleted row, PostgreSQL usually prints only the key.
type Row []Column

// columnHeadPattern matches the start of a column, such as tags[text[]]: or "Due at"[date]:.
var columnHeadPattern = regexp.MustCompile(`^("(?:[^"]|"")*"|[^\s"\[]+)\[(.+?)\]:`)

// Parse reads a row. Of an update it returns the new version. It leaves out a large value that the update did not change,
// because PostgreSQL does not print that value. It stops at the first text that is no column.
func Parse(text string) (row Row) {
	for text = strings.TrimPrefix(text, "old-key: "); ; text = strings.TrimPrefix(text, " ") {
		if rest, isNew := strings.CutPrefix(text, "new-tuple: "); isNew {
			row, text = nil, rest
		}
		const maxHeadLength = 400 // the pattern would be slow on a long value
		head := columnHeadPattern.FindStringSubmatch(text[:min(len(text), maxHeadLength)])
		if head == nil {
			return row
		}
		c := Column{Name: head[1], Type: head[2]}
		if name, isQuoted := strings.CutPrefix(c.Name, `"`); isQuoted {
			c.Name = strings.ReplaceAll(strings.TrimSuffix(name, `"`), `""`, `"`)
		}
		if text = text[len(head[0]):]; strings.HasPrefix(text, "'") {
			c.Value, text = cutLiteral(text)
		} else if c.Value, text, _ = strings.Cut(text, " "); c.Value == "unchanged-toast-datum" {
			continue
		} else if c.Value == "null" {
			c.Value, c.IsNull = "", true
		}
		row = append(row, c)
	}
}

// cutLiteral splits a text that begins with an SQL string literal into the literal's value and the rest.
func cutLiteral(text string) (value, rest string) {
	for end := 1; ; end += 2 {
		i := strings.IndexByte(text[end:], '\'')
		if i < 0 {
			return text[1:], ""
		}
		if end += i; !strings.HasPrefix(text[end:], "''") {
			return strings.ReplaceAll(text[1:end], "''", "'"), text[end+1:]
		}
	}
}

// ParseMessage reads a logical decoding message as a row whose only column is the message's content.
func ParseMessage(text string) Row {
	_, content, _ := strings.Cut(text, " content:")
	return Row{{Name: "content", Type: "text", Value: content}}
}

// HasDocument reports whether a column holds a JSON object.
func (r Row) HasDocument() bool {
	return slices.ContainsFunc(r, func(c Column) bool {
		_, isObject := parseDocument(c.Value).(map[string]any)
		return isObject
	})
}

// HasKey reports whether the row has all columns of the key, with the same values.
func (r Row) HasKey(key Row) bool {
	return len(key) > 0 && !slices.ContainsFunc(key, func(c Column) bool { return !slices.Contains(r, c) })
}

// statePattern matches a value that names a state, such as sent or true.
var statePattern = regexp.MustCompile(`^[A-Za-z_]{1,20}$`)

// MarksSince lists the columns whose values differ from those of an earlier version of the row. A column that holds a
// state comes with its value, as in status=sent. Other values are left out, because a time or a count differs between
// two rows that are in the same state.
func (r Row) MarksSince(earlier Row) (marks []string) {
	for _, c := range r {
		name := strings.ToLower(c.Name)
		switch {
		case slices.Contains(earlier, c):
		case c.IsNull:
			marks = append(marks, c.Name+"=null")
		case statePattern.MatchString(c.Value), len(c.Value) <= 3 && (strings.Contains(name, "status") || strings.Contains(name, "state")):
			marks = append(marks, c.Name+"="+c.Value)
		default:
			marks = append(marks, c.Name)
		}
	}
	return marks
}

// Identity returns a text that all versions of the row have, and no other row. The unique columns count if there is no primary
// key. The result is "" if there are none either.
func (r Row) Identity(table string, key, unique []string) string {
	if len(key) == 0 {
		key = unique
	}
	values := slices.DeleteFunc(slices.Clone(r), func(c Column) bool { return !slices.Contains(key, c.Name) })
	if len(values) == 0 {
		return ""
	}
	return fmt.Sprint(table, values)
}
