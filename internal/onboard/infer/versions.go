package infer

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// versionsOf returns an inserted row and its updates.
func (s Seen) versionsOf(inserted Change) []Change {
	return append([]Change{inserted}, lists.Keep(s.laterVersions(inserted), func(c Change) bool { return c.Kind == outboxrow.Update })...)
}

// laterVersions returns the updates and the deletion of an inserted row.
func (s Seen) laterVersions(inserted Change) []Change {
	keyColumns := inserted.Definition.Key
	if len(keyColumns) == 0 {
		keyColumns = inserted.Definition.Unique
	}
	// A table that is partitioned by its rows' state has that state in its key.
	key := lists.Keep(inserted.Row, func(c outboxrow.Column) bool {
		return slices.Contains(keyColumns, c.Name) && !stateNamePattern.MatchString(c.Name)
	})
	versions := lists.Keep(s.Changes, func(c Change) bool {
		return c.Definition == inserted.Definition && c.Kind != outboxrow.Insert && c.Row.HasKey(key)
	})
	// Without a primary key, the log does not say which row was deleted. A queue deletes its oldest row first.
	blindDeletes := lists.Keep(s.Changes, func(c Change) bool {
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
