package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// pendingBehindCursor returns the query for an outbox that is a log. No row of the log changes when its event is out.
// Instead, the publisher saves that row's position in another table. The key has no value if there is no such cursor.
func (s Seen) pendingBehindCursor(o OrderRows) Key {
	newest := o.rows[len(o.rows)-1]
	for _, entry := range s.inserts(func(c Change) bool { return c.Transaction == newest.Transaction }) {
		for _, position := range lists.Keep(entry.Row, func(c outboxrow.Column) bool { return isPosition(entry.Definition, c) }) {
			cursor, column, ok := s.findCursor(entry, position.Value)
			if !ok {
				continue
			}
			saved := fmt.Sprintf("SELECT coalesce(max(%s), 0) FROM %s%s", cursor.Definition.SQL(column), cursor.Definition.Name, whereKeyOf(cursor, column))
			return Key{
				fmt.Sprintf("SELECT count(*) FROM %s WHERE %s > (%s)", entry.Definition.Name, entry.Definition.SQL(position.Name), saved),
				fmt.Sprintf("Each order added a row to %s. When its event was out, the row's %s was saved in %s.", entry.Definition.Name, position.Name, cursor.Definition.Name),
			}
		}
	}
	return Key{}
}

func isPosition(t *Table, c outboxrow.Column) bool {
	return strings.Contains(c.Type, "int") && slices.Contains(t.Unique, c.Name)
}

// findCursor returns the update that saves the entry's position after a publish, in a row that had another position before.
// A log may have other readers. If one of them is slow enough to look like the publisher, there is no result.
func (s Seen) findCursor(entry Change, position string) (cursor Change, column string, ok bool) {
	for _, c := range lists.Keep(s.Changes, func(c Change) bool {
		return c.Kind == outboxrow.Update && c.Definition != entry.Definition && !c.IsByConsumer
	}) {
		i := slices.IndexFunc(c.Row, func(saved outboxrow.Column) bool {
			return saved.Value == position && strings.Contains(saved.Type, "int")
		})
		if i < 0 || slices.ContainsFunc(s.Changes, func(other Change) bool {
			return other.Definition == c.Definition && !s.hasPublishBetween(entry, other) && valueOf(other.Row, c.Row[i].Name) == position
		}) {
			continue
		}
		if ok && c.Definition != cursor.Definition {
			return Change{}, "", false
		}
		cursor, column, ok = c, c.Row[i].Name, true
	}
	return cursor, column, ok
}

func (s Seen) hasPublishBetween(a, b Change) bool {
	return slices.ContainsFunc(s.Publishes, func(p Publish) bool { return a.At <= p.At && p.At < b.At })
}

// whereKeyOf returns the clause that selects the cursor's row among those of other readers. It goes by the key's texts,
// because a generated id differs from trial to trial.
func whereKeyOf(cursor Change, positionColumn string) string {
	var conditions []string
	for _, c := range cursor.Row {
		if slices.Contains(cursor.Definition.Key, c.Name) && c.Name != positionColumn && namePattern.MatchString(c.Value) {
			conditions = append(conditions, fmt.Sprintf("%s = '%s'", cursor.Definition.SQL(c.Name), c.Value))
		}
	}
	if len(conditions) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(conditions, " AND ")
}

var namePattern = lazyregexp.New(`^[A-Za-z_.:-]+$`)
