package infer

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// outboxRows returns the rows that were written with the orders, or about them, into the table that holds the events.
// That may be the orders' own table. Until the events are out and their rows have changed, only its use and its name tell.
func (s Seen) outboxRows(o OrderRows) []Change {
	var names []string
	for _, column := range o.idColumns() {
		names = append(names, o.values(column)...)
	}
	rows := s.inserts(func(c Change) bool {
		return slices.ContainsFunc(o.rows, func(order Change) bool { return order.Transaction == c.Transaction }) ||
			slices.ContainsFunc(valuesIn(c.Row), func(value string) bool { return slices.Contains(names, value) })
	})
	var lastStage *Table // an earlier stage may be cleaned up after the publish too
	for _, c := range rows {
		if ofTable := keep(rows, func(other Change) bool { return other.Definition == c.Definition }); c.Definition != o.Table && s.isEachChangedAfterPublish(ofTable, s.laterVersions) {
			lastStage = c.Definition
		}
	}
	rows = keep(rows, func(c Change) bool {
		return c.Definition == lastStage || isOutbox(c.Definition) || c.Definition != o.Table && c.Row.HasDocument()
	})
	first, _ := best(rows, func(c Change) []bool {
		return []bool{c.Definition == lastStage, c.Definition.IsPolled, outboxNamePattern.MatchString(c.Definition.Name), len(s.laterVersions(c)) > 0, c.Definition != o.Table}
	})
	return keep(rows, func(c Change) bool { return c.Definition == first.Definition })
}

// isEachChangedAfterPublish reports whether each transaction that inserted rows has one that stayed until a message went
// out, and then got one of the versions. Its other rows may be jobs of another kind.
func (s Seen) isEachChangedAfterPublish(rows []Change, versionsOf func(Change) []Change) bool {
	return all(rows, func(row Change) bool {
		return slices.ContainsFunc(rows, func(inserted Change) bool {
			return inserted.Transaction == row.Transaction && slices.ContainsFunc(versionsOf(inserted), func(c Change) bool {
				return !c.IsByConsumer && c.EarlierPublishes > inserted.EarlierPublishes
			})
		})
	})
}

// versionsOf returns an inserted row and its updates.
func (s Seen) versionsOf(inserted Change) []Change {
	return append([]Change{inserted}, keep(s.laterVersions(inserted), func(c Change) bool { return c.Kind == outboxrow.Update })...)
}

// laterVersions returns the updates and the deletion of an inserted row.
func (s Seen) laterVersions(inserted Change) []Change {
	keyColumns := inserted.Definition.Key
	if len(keyColumns) == 0 {
		keyColumns = inserted.Definition.Unique
	}
	// A table that is partitioned by its rows' state has that state in its key.
	key := keep(inserted.Row, func(c outboxrow.Column) bool {
		return slices.Contains(keyColumns, c.Name) && !stateNamePattern.MatchString(c.Name)
	})
	versions := keep(s.Changes, func(c Change) bool {
		return c.Definition == inserted.Definition && c.Kind != outboxrow.Insert && c.Row.HasKey(key)
	})
	// Without a primary key, the log does not say which row was deleted. A queue deletes its oldest row first.
	blindDeletes := keep(s.Changes, func(c Change) bool {
		return c.Definition == inserted.Definition && c.Kind == outboxrow.Delete && len(c.Row) == 0
	})
	age := slices.IndexFunc(s.inserts(func(c Change) bool { return c.Definition == inserted.Definition }), func(c Change) bool {
		return c.Transaction == inserted.Transaction && slices.Equal(c.Row, inserted.Row)
	})
	if age >= 0 && age < len(blindDeletes) && blindDeletes[age].Transaction >= inserted.Transaction {
		versions = append(versions, blindDeletes[age])
	}
	return versions
}

func (s Seen) areDeleted(rows []Change) bool {
	return all(rows, func(c Change) bool {
		return slices.ContainsFunc(s.laterVersions(c), func(v Change) bool { return v.Kind == outboxrow.Delete })
	})
}

// pending returns the query that counts the rows whose events are not out yet. All rows must have ended in the same way.
func (s Seen) pending(rows []Change) Key {
	if len(rows) == 0 {
		return Key{Why: "No row that holds an event was written with an order."}
	}
	table := rows[0].Definition
	query := "SELECT count(*) FROM " + table.Name
	m, ok := bestCommonMark(rows, s.versionsOf)
	if isCleanup := ok && s.isEachChangedAfterPublish(rows, s.versionsOf); s.areDeleted(rows) && !isCleanup {
		return Key{query, fmt.Sprintf("Each order added a row to %s, and the row was deleted when its event was out.", table.Name)}
	}
	if !ok {
		return Key{Why: fmt.Sprintf("Each order added a row to %s, but no column showed whether its event was out.", table.Name)}
	}
	return Key{query + " WHERE " + m.unmarked, fmt.Sprintf("Each order added a row to %s, and its column %s changed when its event was out.", table.Name, m.column)}
}

// mark is a change of a column that may say that the work on a row is done. The condition selects the rows without it.
type mark struct {
	column, unmarked string
	isState          bool
}

// bestCommonMark returns a mark that all rows have in the last of their versions.
func bestCommonMark(rows []Change, versionsOf func(Change) []Change) (mark, bool) {
	marks := keep(finalMarks(versionsOf(rows[0])), func(m mark) bool {
		return all(rows, func(c Change) bool { return slices.Contains(finalMarks(versionsOf(c)), m) })
	})
	return best(marks, func(m mark) []bool { return []bool{markNamePattern.MatchString(m.column), m.isState} })
}

var (
	markNamePattern  = regexp.MustCompile(`(?i)status|state|publish|sent|process|deliver|dispatch|done|complet`)
	stateNamePattern = regexp.MustCompile(`(?i)status|state`)
	wordPattern      = regexp.MustCompile(`^[A-Za-z_]+$`)
)

// finalMarks returns the columns to which the last update of a row gave a value of a new kind. A claim comes before
// that update, and a claimed row is still pending.
func finalMarks(versions []Change) (marks []mark) {
	if len(versions) < 2 {
		return nil
	}
	last, earlier := versions[len(versions)-1], versions[:len(versions)-1]
	for _, c := range keep(last.Row, func(c outboxrow.Column) bool { return !c.IsNull }) {
		name := last.Definition.SQL(c.Name)
		switch isNew := all(earlier, func(v Change) bool { return valueOf(v.Row, c.Name) != c.Value }); {
		case isNew && c.Type == "boolean":
			marks = append(marks, mark{c.Name, name + " IS NOT " + strings.ToUpper(c.Value), true})
		case isNew && !strings.Contains(c.Type, "time") && (wordPattern.MatchString(c.Value) || stateNamePattern.MatchString(c.Name)):
			value := last.Definition.Literal(c.Value)
			marks = append(marks, mark{c.Name, last.Definition.Differs(name, value), true})
		case all(earlier, func(v Change) bool {
			return slices.Contains(v.Row, outboxrow.Column{Name: c.Name, Type: c.Type, IsNull: true})
		}):
			marks = append(marks, mark{c.Name, name + " IS NULL", false})
		}
	}
	return marks
}
