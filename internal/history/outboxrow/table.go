package outboxrow

import (
	"cmp"
	"fmt"
	"strings"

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

// Differs is true for NULL too.
func (t *Table) Differs(value, other string) string {
	if t.isMySQL() {
		return fmt.Sprintf("NOT (%s <=> %s)", value, other)
	}
	return value + " IS DISTINCT FROM " + other
}

// Constraints says what it takes to write a logged row of a table again.
type Constraints struct {
	// SQLName is that of the table in a [Change].
	SQLName string
	// Computed lists the columns whose values only the server can give, and Counted those that it numbers.
	Computed, Counted []string
	// Keys has the columns of each unique index that covers all rows and has no expression.
	Keys [][]string
}
