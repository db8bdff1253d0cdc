package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// pending returns the query that counts the rows whose events are not out yet. All rows must have ended in the same way.
func (s Seen) pending(p path) Key {
	rows := p.outbox
	if len(rows) == 0 {
		return Key{Why: "No row that holds an event was written with an order."}
	}
	table := rows[0].Definition
	query := "SELECT count(*) FROM " + table.Name
	m, ok := bestCommonMark(rows, s.versionsOf)
	if isCleanup := ok && p.isMarkedByUpdate; s.areDeleted(rows) && !isCleanup {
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
	marks := lists.Keep(finalMarks(versionsOf(rows[0])), func(m mark) bool {
		return all(rows, func(c Change) bool { return slices.Contains(finalMarks(versionsOf(c)), m) })
	})
	return best(marks, func(m mark) []bool { return []bool{markNamePattern.MatchString(m.column), m.isState} })
}

var (
	markNamePattern  = lazyregexp.New(`(?i)status|state|publish|sent|process|deliver|dispatch|done|complet`)
	stateNamePattern = lazyregexp.New(`(?i)status|state`)
	wordPattern      = lazyregexp.New(`^[A-Za-z_]+$`)
)

// finalMarks returns the columns to which the last update of a row gave a value of a new kind. A claim comes before
// that update, and a claimed row is still pending.
func finalMarks(versions []Change) (marks []mark) {
	if len(versions) < 2 {
		return nil
	}
	last, earlier := versions[len(versions)-1], versions[:len(versions)-1]
	for _, c := range lists.Keep(last.Row, func(c outboxrow.Column) bool { return !c.IsNull }) {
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
