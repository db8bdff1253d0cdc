// Package transaction turns what a team's tests have committed into requests. Tests that run the service's code in their own process
// send it nothing, but they commit what a request would. [Find] chooses one transaction for each event, and a [Script] commits it
// again under the real processes. The package does no I/O.
package transaction

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// Table is one of the real service's tables.
type Table struct {
	*outboxrow.Table
	outboxrow.Constraints
	// IsPolled means that the idle service reads it, and IsFilled that it has added rows before the tests have ended, as for a heartbeat.
	IsPolled, IsFilled bool
}

// Schema has the real service's tables. The tests may have built theirs in another way, or in a schema for each worker.
type Schema struct {
	tables []*Table
	// byName has each [outboxrow.Change.SQLName], and each bare name that only one table has.
	byName map[string]*Table
	// idCount ends each id that a script generates. It only grows, because a relay may take the order of such ids for that of their events.
	idCount atomic.Int64
}

// migrationLogPattern matches the name of a table in which a tool lists the migrations that it has applied.
var migrationLogPattern = lazyregexp.New(`(?i)(schema_(history|version)|migrations(history)?|databasechangelog(lock)?|(alembic|db)_version)\W?$`)

// IsMigrationLog goes by the table's name.
func IsMigrationLog(table string) bool { return migrationLogPattern.MatchString(table) }

// NewSchema leaves out the logs of migrations, because the service would act on the rows of its tests at its next start.
func NewSchema(tables []*Table) *Schema {
	s := &Schema{byName: map[string]*Table{}}
	for _, t := range tables {
		if IsMigrationLog(t.SQLName) {
			continue
		}
		if other, isTaken := s.byName[t.BareName]; isTaken && (other == nil || other.Name != t.Name) {
			s.byName[t.BareName] = nil
		} else {
			s.byName[t.BareName] = t
		}
		s.tables, s.byName[t.SQLName] = append(s.tables, t), t
	}
	return s
}

// row is a change of one of the real tables, with the columns that this table has.
type row struct {
	outboxrow.Change
	table *Table
	role  route.TableRole
}

// rowsOf leaves out the changes of tables that only the tests have. A truncation gets a row for each of its tables.
func (s *Schema) rowsOf(changes []outboxrow.Change) (rows []row) {
	for _, c := range changes {
		switch c.Kind {
		case outboxrow.Message:
			t := &Table{Table: &outboxrow.Table{}}
			rows = append(rows, row{c.In(t.Table), t, route.Outbox})
		case outboxrow.Truncate:
			for name := range strings.SplitSeq(c.SQLName, ", ") {
				bare := strings.Trim(name[strings.LastIndexByte(name, '.')+1:], `"`)
				rows = s.appendRow(rows, outboxrow.NewChange(c.Kind, bare, name, ""))
			}
		default:
			rows = s.appendRow(rows, c)
		}
	}
	return rows
}

func (s *Schema) appendRow(rows []row, c outboxrow.Change) []row {
	t := s.byName[c.SQLName]
	if t == nil {
		t = s.byName[c.Table]
	}
	if t == nil {
		return rows
	}
	c = c.In(t.Table)
	c.Row = slices.DeleteFunc(c.Row, func(column outboxrow.Column) bool { return t.SQLByColumn[column.Name] == "" })
	role := route.RoleOfTable(c, t.IsPolled)
	if role == route.PossibleOutbox && t.IsFilled {
		role = route.OrdinaryTable
	}
	return append(rows, row{c, t, role})
}

// key returns the value of a primary key that has one column, or the zero value.
func (r row) key() outboxrow.Column {
	for _, c := range r.Row {
		if slices.Equal(r.table.Key, []string{c.Name}) {
			return c
		}
	}
	return outboxrow.Column{}
}

// schemaOfTests returns "" for a row that the service would have in the same schema.
func (r row) schemaOfTests() string {
	if r.SQLName == r.table.SQLName {
		return ""
	}
	schema, _, _ := strings.Cut(r.SQLName, ".")
	return schema
}

func (r row) mayBeEvent() bool { return r.Adds() && r.role != route.OrdinaryTable }

func (r row) isInOutbox() bool { return r.role == route.Outbox }
