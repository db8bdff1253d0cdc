package outboxrow

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// Table describes a table. Its methods write the SQL that PostgreSQL and MySQL spell differently.
type Table struct {
	// Name is the table's name as SQL spells it, and BareName is that without a schema and quotes.
	Name, BareName string
	SQLByColumn    map[string]string
	Dialect        databases.Dialect
	// Key lists the columns of the primary key. Unique lists the columns that are part of any unique index.
	Key, Unique []string
	// Flags lists the columns that hold a truth value as a number.
	Flags []string
	// IsPolled means that the publisher looks into the table while nobody places an order.
	IsPolled bool
}

// SQL spells a column.
func (t *Table) SQL(column string) string { return cmp.Or(t.SQLByColumn[column], column) }

func (t *Table) isMySQL() bool { return t.Dialect == databases.MySQLDialect }

// Literal quotes a text.
func (t *Table) Literal(text string) string {
	if t.isMySQL() {
		text = strings.ReplaceAll(text, `\`, `\\`)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// AsText makes a selected value fit into a UNION, and keeps a document from being decoded. MySQL needs no cast for either, and
// one would spoil a UUID in 16 bytes.
func (t *Table) AsText(value string) string {
	if t.isMySQL() {
		return value
	}
	return value + "::text"
}

// EqualAcrossTypes compares two columns whose types are of different families.
func (t *Table) EqualAcrossTypes(left, leftFamily, right, rightFamily string) string {
	const asBytes = "%s = UNHEX(REPLACE(%s, '-', ''))"
	switch {
	case t.isMySQL() && leftFamily == "uuid":
		return fmt.Sprintf(asBytes, left, right)
	case t.isMySQL() && rightFamily == "uuid":
		return fmt.Sprintf(asBytes, right, left)
	}
	return t.AsText(left) + " = " + t.AsText(right)
}

// Differs is true for NULL too.
func (t *Table) Differs(value, other string) string {
	if t.isMySQL() {
		return fmt.Sprintf("NOT (%s <=> %s)", value, other)
	}
	return value + " IS DISTINCT FROM " + other
}

// StartsWith returns the condition that a value has the prefix.
func (t *Table) StartsWith(value, prefix string) string {
	if t.isMySQL() {
		return fmt.Sprintf("LEFT(%s, %d) = %s", value, utf8.RuneCountInString(prefix), t.Literal(prefix))
	}
	return fmt.Sprintf("starts_with(%s, %s)", value, t.Literal(prefix))
}

// Member returns the text of a member of the JSON document in a column, or NULL. Commas join the keys of the path.
func (t *Table) Member(column, columnType, path string) string {
	if !t.isMySQL() {
		return column + "::jsonb #>> " + t.Literal("{"+path+"}")
	}
	if columnType == "bytea" {
		column = "CONVERT(" + column + " USING utf8mb4)"
	}
	return fmt.Sprintf(`NULLIF(JSON_UNQUOTE(JSON_EXTRACT(%s, '$."%s"')), 'null')`, column, strings.ReplaceAll(path, ",", `"."`))
}
