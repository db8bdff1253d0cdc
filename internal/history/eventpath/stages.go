package eventpath

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Stages are the tables through which an event passes until it is published.
type Stages struct {
	record Record
	// tables are the outbox's tables, with those of the stages before it.
	tables []string
	// setsOrderStatus means that the publisher also changes the order's own row, although it takes no event from there.
	setsOrderStatus bool
	// isUnnamed means that the outbox's rows name no order, and are not added together with a row that does.
	isUnnamed bool
	// cursor is the table that holds the publisher's position, if the outbox is a log.
	cursor string
}

// Cursor returns the table that holds the publisher's position, or "" if the outbox is no log.
func (s *Stages) Cursor() string { return s.cursor }

// IsOutbox reports whether the table records an event's way to the destination. Besides [Stages.Tables], that may be the table
// of the orders: the commit of their status is a step of the path, and a rare sweep may go by that status.
func (s *Stages) IsOutbox(table string) bool {
	return slices.Contains(s.tables, table) || s.setsOrderStatus && table == s.record.OrderTable
}

// Tables returns the tables that hold the events, if the history shows them.
func (s *Stages) Tables() []string { return slices.Clone(s.tables) }

// markedStages has only the tables in which the publisher marks an order's rows after the publish.
func markedStages(r Record) *Stages {
	s := &Stages{record: r}
	s.takeTablesChangedBy(Trail.MayBeMark)
	return s
}

func (s *Stages) takeTablesChangedBy(selects func(Trail, Entry) bool) {
	for _, t := range s.record.Trails {
		s.tables = append(s.tables, s.record.tablesOfChangedRows(t, selects)...)
	}
	s.tables = slices.Compact(slices.Sorted(slices.Values(s.tables)))
}

// isMarkedForEachOrder reports whether every order that was published had a row in the table which the publisher then marked.
func (s *Stages) isMarkedForEachOrder(table string) bool {
	isMarked := map[string]bool{}
	for _, t := range s.record.Trails {
		isMarked[t.Order] = isMarked[t.Order] || slices.Contains(s.record.tablesOfChangedRows(t, Trail.MayBeMark), table)
	}
	return len(isMarked) > 0 && !slices.Contains(slices.Collect(maps.Values(isMarked)), false)
}

func (s *Stages) isPolled(table string) bool { return s.record.IsPolledBy(s.record.Publisher, table) }

func (s *Stages) completed() *Stages {
	if other := s.withoutOrderTable(); other != nil {
		return other
	}
	s.addUnmarkedTables()
	return s
}

// withoutOrderTable returns nil unless the publisher marks the order's own row, but looks for its work only in another table.
func (s *Stages) withoutOrderTable() *Stages {
	orders := s.record.OrderTable
	if !s.IsOutbox(orders) || s.isPolled(orders) {
		return nil
	}
	isOther := func(table string) bool { return table != orders }
	other := *s
	other.tables, other.setsOrderStatus = lists.Keep(s.tables, isOther), true
	other.addUnmarkedTables()
	if other.tables = lists.Keep(other.tables, isOther); !slices.ContainsFunc(other.tables, s.isPolled) {
		return nil
	}
	return &other
}

// addUnmarkedTables completes the tables in which the publisher marks an order's rows after the publish.
func (s *Stages) addUnmarkedTables() {
	if len(s.tables) == 0 {
		s.takeTablesChangedBy(s.record.mayBeClaim) // a relay may be done with the row before it publishes
	}
	if len(s.tables) == 0 {
		s.findTableWithoutOrders()
	}
	if s.cursor != "" {
		s.addLog()
	}
	for i := 0; i < len(s.tables); i++ { // the list grows
		for _, t := range s.record.Trails {
			s.addStagesBefore(s.tables[i], t)
		}
	}
}

// addLog adds the table that a cursor runs over: it gets a row for an order, and the publisher polls it.
func (s *Stages) addLog() {
	for _, t := range s.record.Trails {
		s.addTablesWhere(t, func(_ int, r history.Changed) bool { return r.Adds() && s.record.IsPolledBy(t.Publisher, r.Table) })
	}
}

// addStagesBefore adds the tables from which a role hands an event over to this one. It changes the order's row in the
// one, and adds a row to the other. It does both in one transaction, or else it is seen to poll the earlier table.
func (s *Stages) addStagesBefore(table string, t Trail) {
	write := slices.IndexFunc(t.Entries, func(e Entry) bool {
		return slices.ContainsFunc(e.changes(), func(r history.Changed) bool {
			mayBeOwn := s.isUnnamed || owns(t.Order, e.Commit, r)
			return r.Adds() && r.Table == table && mayBeOwn
		})
	})
	if write < 0 || t.Entries[write].Call != "" { // what a request changes beside its outbox row is no stage
		return
	}
	writer := t.Entries[write].By
	s.addTablesWhere(t, func(entry int, r history.Changed) bool {
		if r.Adds() {
			return false
		}
		isByLaterWriter := write > 0 && t.Entries[entry].By == writer
		return entry == write || isByLaterWriter && s.record.IsPolledBy(writer, r.Table)
	})
}

// addTablesWhere offers each change to a row of the order before its publish, in a table that is not on the path yet.
func (s *Stages) addTablesWhere(t Trail, isStage func(entry int, r history.Changed) bool) {
	for i, e := range t.Entries {
		for _, r := range t.ownRows(e) {
			isKnown := r.Table == s.record.OrderTable || s.IsOutbox(r.Table)
			if !isKnown && !t.isAfterPublish(e) && isStage(i, r) {
				s.tables = append(s.tables, r.Table)
			}
		}
	}
}
