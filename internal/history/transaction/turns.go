package transaction

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// This file says whether two transactions of one kind can overlap in the service. A relay that remembers the last id is right if
// they take turns, and loses events if they do not.

// NoteLocks takes the tables into which a transaction has inserted while it held a lock that the log lacks. It must be called before
// any script is used.
func (f Findings) NoteLocks(bareNames []string) {
	for _, s := range f.Scripts {
		s.lacksLock = slices.ContainsFunc(s.rows, func(r row) bool { return r.mayBeEvent() && slices.Contains(bareNames, r.table.BareName) })
	}
}

// MayOverlap is false if the script would overlap with itself although the service's transactions may take turns.
func (s *Script) MayOverlap() bool { return !s.lacksLock }

// WhyNeverOverlapping says why no trial has two of these transactions open at once, or returns "".
func (s *Script) WhyNeverOverlapping() string {
	if s.lacksLock {
		return "your tests have stored the event under a lock, and only requests can show whether that makes all writers take turns"
	}
	for i, r := range s.rows {
		if r.Kind == outboxrow.Update && !s.isIncidental[i] && !slices.ContainsFunc(s.rows, r.isAddedBy) {
			return "each repeat updates the same row of " + r.Table + ", and waits for its lock"
		}
	}
	return ""
}

func (r row) isAddedBy(other row) bool {
	return other.Adds() && other.table == r.table && other.key() == r.key()
}

// isIncidental is true of the update of a row that is one of many, such as the stock of the article that an order names. Another request
// would lock another row. A row that nothing names may be a counter, and a relay may keep a position for one that a column of the
// event names.
func (s *Schema) isIncidental(r row, c *commit) bool {
	isNamedBy := func(other row) bool { return other.Adds() && s.names(eventOf(other), r) }
	isNamedByColumnOf := func(e row) bool {
		isWholeValue := func(m mention) bool { return e.Row[m.column].Value == m.number && s.fitOf(m, e, r) != isOther }
		hasKey := func(column outboxrow.Column) bool { return isGenerated(column.Value) && column.Value == r.key().Value }
		return slices.ContainsFunc(mentionsIn(e), isWholeValue) || slices.ContainsFunc(e.Row, hasKey)
	}
	isOfOldRow := r.Kind == outboxrow.Update && !r.isInOutbox() && !slices.ContainsFunc(c.rows, r.isAddedBy)
	return isOfOldRow && slices.ContainsFunc(c.rows, isNamedBy) && !slices.ContainsFunc(c.events(), isNamedByColumnOf)
}

// isLockedByOther takes the row's lock if it is free.
func (w writer) isLockedByOther(r row, run func(string) (string, error)) (bool, error) {
	where := w.condition(r, r.table.Key)
	if where == "" {
		return false, nil
	}
	free, err := run(fmt.Sprintf("SELECT count(*) FROM (SELECT 1 FROM %s WHERE %s FOR UPDATE SKIP LOCKED) free", r.table.Name, where))
	return strings.TrimSpace(free) == "0", err
}
