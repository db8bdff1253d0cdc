package infer

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// outboxRows returns the rows that were written with the orders, or about them, into the table that holds the events.
// That may be the orders' own table.
func (s Seen) outboxRows(o OrderRows) []Change {
	var names []string
	for _, column := range o.idColumns() {
		names = append(names, o.values(column)...)
	}
	rows := s.inserts(func(c Change) bool {
		return slices.ContainsFunc(o.rows, func(order Change) bool { return order.Transaction == c.Transaction }) ||
			slices.ContainsFunc(valuesIn(c.Row), func(value string) bool { return slices.Contains(names, value) })
	})
	rows = keep(rows, func(c Change) bool { return c.Table.isOutbox() || c.Table != o.Table && c.Row.HasDocument() })
	first, _ := best(rows, func(c Change) []bool {
		return []bool{c.Table.IsPolled, outboxNamePattern.MatchString(c.Table.Name), len(s.laterVersions(c)) > 0, c.Table != o.Table}
	})
	return keep(rows, func(c Change) bool { return c.Table == first.Table })
}

// laterVersions returns the updates and the deletion of an inserted row.
func (s Seen) laterVersions(inserted Change) []Change {
	// A table that is partitioned by its rows' state has that state in its key.
	key := keep(inserted.Row, func(c outboxrow.Column) bool {
		return slices.Contains(inserted.Table.Key, c.Name) && !stateNamePattern.MatchString(c.Name)
	})
	return keep(s.Changes, func(c Change) bool { return c.Table == inserted.Table && c.Kind != Insert && c.Row.HasKey(key) })
}

func (s Seen) areDeleted(rows []Change) bool {
	return all(rows, func(c Change) bool {
		return slices.ContainsFunc(s.laterVersions(c), func(v Change) bool { return v.Kind == Delete })
	})
}

// pending returns the query that counts the rows whose events are not out yet. All rows must have ended in the same way.
func (s Seen) pending(rows []Change) Key {
	if len(rows) == 0 {
		return Key{Why: "No row that holds an event was written with an order."}
	}
	table := rows[0].Table
	query := "SELECT count(*) FROM " + table.Name
	if s.areDeleted(rows) {
		return Key{query, fmt.Sprintf("Each order added a row to %s, and the row was deleted when its event was out.", table.Name)}
	}
	marks := keep(s.finalMarks(rows[0]), func(m mark) bool {
		return all(rows, func(c Change) bool { return slices.Contains(s.finalMarks(c), m) })
	})
	m, ok := best(marks, func(m mark) []bool { return []bool{markNamePattern.MatchString(m.column), m.isState} })
	if !ok {
		return Key{Why: fmt.Sprintf("Each order added a row to %s, but no column showed whether its event was out.", table.Name)}
	}
	return Key{query + " WHERE " + m.unmarked, fmt.Sprintf("Each order added a row to %s, and its column %s changed when its event was out.", table.Name, m.column)}
}

// mark is a change of a column that may say that a row's event is out. The condition unmarked selects the other rows.
type mark struct {
	column, unmarked string
	isState          bool
}

var (
	markNamePattern  = regexp.MustCompile(`(?i)status|state|publish|sent|process|deliver|dispatch|done|complet`)
	stateNamePattern = regexp.MustCompile(`(?i)status|state`)
	wordPattern      = regexp.MustCompile(`^[A-Za-z_]+$`)
)

// finalMarks returns the columns to which the last update of a row gave a value of a new kind. A claim comes before
// that update, and a claimed row is still pending.
func (s Seen) finalMarks(inserted Change) (marks []mark) {
	versions := append([]Change{inserted}, keep(s.laterVersions(inserted), func(c Change) bool { return c.Kind == Update })...)
	last, earlier := versions[len(versions)-1], versions[:len(versions)-1]
	for _, c := range keep(last.Row, func(c outboxrow.Column) bool { return !c.IsNull && len(earlier) > 0 }) {
		name := inserted.Table.sql(c.Name)
		switch isNew := all(earlier, func(v Change) bool { return valueOf(v.Row, c.Name) != c.Value }); {
		case isNew && c.Type == "boolean":
			marks = append(marks, mark{c.Name, fmt.Sprintf("%s IS NOT %s", name, strings.ToUpper(c.Value)), true})
		case isNew && !strings.Contains(c.Type, "time") && (wordPattern.MatchString(c.Value) || stateNamePattern.MatchString(c.Name)):
			marks = append(marks, mark{c.Name, fmt.Sprintf("%s IS DISTINCT FROM '%s'", name, strings.ReplaceAll(c.Value, "'", "''")), true})
		case all(earlier, func(v Change) bool {
			return slices.Contains(v.Row, outboxrow.Column{Name: c.Name, Type: c.Type, IsNull: true})
		}):
			marks = append(marks, mark{c.Name, name + " IS NULL", false})
		}
	}
	return marks
}
