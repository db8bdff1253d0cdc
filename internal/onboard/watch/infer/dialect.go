package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// This file has the SQL that PostgreSQL and MySQL spell differently. A table knows its dialect.

func (t *Table) isMySQL() bool { return t.Dialect == databases.MySQLDialect }

// ReadFlags turns the flags of a row into truth values. A column of that type may also hold a small number, such as a status.
func (t *Table) ReadFlags(row outboxrow.Row) {
	for i, c := range row {
		if slices.Contains(t.Flags, c.Name) && !stateNamePattern.MatchString(c.Name) && (c.IsNull || c.Value == "0" || c.Value == "1") {
			row[i].Type, row[i].Value = "boolean", map[string]string{"0": "false", "1": "true"}[c.Value]
		}
	}
}

// unquotedName returns the table's name as a footprint has it, which is without its schema.
func (t *Table) unquotedName() string { return BareName(t.Name) }

// BareName returns a table's name without its schema and its quotes.
func BareName(name string) string { return strings.Trim(name[strings.LastIndex(name, ".")+1:], "\"`") }

func (t *Table) literal(text string) string {
	if t.isMySQL() {
		text = strings.ReplaceAll(text, `\`, `\\`)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// asText makes a selected value fit into a UNION, and keeps a document from being decoded. MySQL needs no cast for either, and
// one would spoil a UUID in 16 bytes.
func (t *Table) asText(value string) string {
	if t.isMySQL() {
		return value
	}
	return value + "::text"
}

// equalAcrossTypes compares two columns whose types are of different families.
func (t *Table) equalAcrossTypes(left, leftFamily, right, rightFamily string) string {
	const asBytes = "%s = UNHEX(REPLACE(%s, '-', ''))"
	switch {
	case t.isMySQL() && leftFamily == "uuid":
		return fmt.Sprintf(asBytes, left, right)
	case t.isMySQL() && rightFamily == "uuid":
		return fmt.Sprintf(asBytes, right, left)
	}
	return t.asText(left) + " = " + t.asText(right)
}

// differs is true for NULL too.
func (t *Table) differs(value, other string) string {
	if t.isMySQL() {
		return fmt.Sprintf("NOT (%s <=> %s)", value, other)
	}
	return value + " IS DISTINCT FROM " + other
}

func (t *Table) startsWith(value, prefix string) string {
	if t.isMySQL() {
		return fmt.Sprintf("LEFT(%s, %d) = %s", value, utf8.RuneCountInString(prefix), t.literal(prefix))
	}
	return fmt.Sprintf("starts_with(%s, %s)", value, t.literal(prefix))
}

// member returns the text of a member of the JSON document in a column, or NULL. The path is a [cellName]'s member.
func (t *Table) member(column, columnType, path string) string {
	if !t.isMySQL() {
		return column + "::jsonb #>> " + t.literal("{"+path+"}")
	}
	if columnType == "bytea" {
		column = "CONVERT(" + column + " USING utf8mb4)"
	}
	return fmt.Sprintf(`NULLIF(JSON_UNQUOTE(JSON_EXTRACT(%s, '$."%s"')), 'null')`, column, strings.ReplaceAll(path, ",", `"."`))
}

// repeatedRows returns what follows a FROM clause so that each row appears as often as the number says.
func (t *Table) repeatedRows(number string) string {
	if t.isMySQL() {
		return ", JSON_TABLE(CONCAT('[', REPEAT('0,', " + number + "), '0]'), '$[*]' COLUMNS (nth FOR ORDINALITY)) AS series WHERE series.nth > 1"
	}
	return ", generate_series(1, " + number + ")"
}
