package route

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// A request may roll one row back, commit others, and announce them all. The log of a database shows only what has committed, so this
// file takes two witnesses: the statements show that an insert was undone, and a query that the announced row does not exist.

// UndoneInsert is an insert that has succeeded, and was then rolled back.
type UndoneInsert struct {
	At    time.Duration
	Table string
}

// Rollbacks follows the statements of the app. The zero value is ready for use.
type Rollbacks struct {
	Undone []UndoneInsert
	// levelsByConn has the tables of the inserts since the start of a transaction, and since each of its savepoints.
	levelsByConn map[int][][]string
}

// Observe takes a request that has succeeded, and says whether its connection is still in a transaction.
func (r *Rollbacks) Observe(at time.Duration, conn int, request label.Label, isInTransaction bool) {
	levels := r.levelsByConn[conn]
	for _, s := range request.Statements() {
		if len(levels) == 0 {
			levels = [][]string{nil}
		}
		switch last := len(levels) - 1; {
		case s.Kind() == label.KindInsert && !request.IsIdle():
			levels[last] = lists.AppendNew(levels[last], s.OnlyWrittenTable())
		case s == label.Savepoint:
			levels = append(levels, nil)
		case s == label.Release && last > 0:
			levels = append(levels[:last-1], appendAllNew(levels[last-1], levels[last]))
		case s.Kind() == label.KindRollbackTo:
			r.undo(at, levels[last])
			levels[last] = nil
		case s.Kind() == label.KindRollback:
			r.undo(at, slices.Concat(levels...))
			levels = nil
		}
	}
	if r.levelsByConn == nil {
		r.levelsByConn = map[int][][]string{}
	}
	if r.levelsByConn[conn] = levels; !isInTransaction {
		delete(r.levelsByConn, conn)
	}
}

func (r *Rollbacks) undo(at time.Duration, tables []string) {
	for _, table := range tables {
		r.Undone = append(r.Undone, UndoneInsert{at, table})
	}
}

func (a Activity) tablesUndoneBy(call Call) (tables []string) {
	for _, u := range lists.Keep(a.Undone, func(u UndoneInsert) bool { return call.isOpenAt(u.At) }) {
		tables = lists.AppendNew(tables, u.Table)
	}
	return tables
}

// DoubtfulRows returns the rows that an event seems to name in a table with an undone insert, and that the log has never had.
// Only their keys are real.
func (l Lesson) DoubtfulRows() (doubtful []OldRow) {
	all, events := slices.Concat(l.EarlierRows, l.rowsOf(l.Calls[0])), eventsIn(l.Sent...)
	for _, table := range l.tablesUndoneBy(l.Calls[0]) {
		rows := lists.Keep(all, func(row outboxrow.Change) bool {
			return strings.EqualFold(row.Table, table) && len(row.Definition.Key) == 1 && !mayHoldOutputs(row)
		})
		for _, key := range unknownKeysIn(events, rows) {
			row := rows[0]
			row.Row = outboxrow.Row{keyColumnOf(row)}
			row.Row[0].Value = key
			doubtful = append(doubtful, OldRow{Change: row})
		}
	}
	return doubtful
}

func keyColumnOf(row outboxrow.Change) (key outboxrow.Column) {
	if at := slices.IndexFunc(row.Row, func(c outboxrow.Column) bool { return c.Name == row.Definition.Key[0] }); at >= 0 {
		key = row.Row[at]
	}
	return key
}

// unknownKeysIn returns the values that are no key of the rows, in the fields that otherwise hold such keys.
func unknownKeysIn(events []event, rows []outboxrow.Change) (keys []string) {
	if len(rows) == 0 {
		return nil
	}
	isKey := map[string]bool{}
	for _, row := range rows {
		isKey[keyColumnOf(row).Value] = true
	}
	for _, e := range events {
		for _, f := range e.fields {
			if len(f.Value) >= minNameLength && !isKey[f.Value] && e.holdsKeysIn(f, rows[0].Table, events, isKey) {
				keys = lists.AppendNew(keys, f.Value)
			}
		}
	}
	return keys
}

func (e event) holdsKeysIn(f fieldrule.Field, table string, all []event, isKey map[string]bool) bool {
	hasKeyThere := func(other event) bool {
		value := other.valueAt(f.Rule)
		return other.eventType == e.eventType && len(value) >= minNameLength && isKey[value]
	}
	return slices.ContainsFunc(all, hasKeyThere) || keySuffixPattern.MatchString(f.Name) && namesTable(f, table)
}

// AddReading takes what a query has found for one of [Lesson.DoubtfulRows]. A value of another type makes that query fail.
func (l *Lesson) AddReading(doubtful OldRow, found Reading) {
	if found.Err == nil && found.Row == nil {
		l.absent = append(l.absent, doubtful.Change)
	}
}

// absentRowOf leaves out an event of a type that only such rows have, because it may report the failure.
func (l Lesson) absentRowOf(e event) (_ outboxrow.Change, isFound bool) {
	at := slices.IndexFunc(l.absent, func(row outboxrow.Change) bool { return e.has(row.Row[0].Value) })
	if at < 0 {
		return outboxrow.Change{}, false
	}
	return l.absent[at], l.Background.announces[announcement{e.eventType, l.absent[at].Table}]
}

// announcement says that an event of a type has had the key of a new row in a table.
type announcement struct{ eventType, table string }

func (p Pass) announcements() map[announcement]bool {
	found, tablesByKey := map[announcement]bool{}, map[string][]string{}
	if len(p.Undone) == 0 {
		return nil
	}
	for _, c := range p.Commits {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return row.Adds() && len(row.Definition.Key) == 1 }) {
			key := keyColumnOf(row).Value
			tablesByKey[key] = lists.AppendNew(tablesByKey[key], row.Table)
		}
	}
	for _, e := range eventsIn(p.Sent...) {
		for _, f := range e.fields {
			for _, table := range tablesByKey[f.Value] {
				key := announcement{e.eventType, table}
				found[key] = found[key] || len(f.Value) >= minNameLength || namesTable(f, table)
			}
		}
	}
	return found
}

// addGhost makes the event wait for one more row than the request commits.
func (r *Route) addGhost(d *decider, e event, absent outboxrow.Change) {
	change, o := Change{outboxrow.Insert, absent.Table}, r.outputOf(e.eventType)
	committed := lists.Keep(d.writes, func(w write) bool { return changeOf(w.Change) == change })
	o.Due = append(o.Due, Decision{Change: change, Rows: len(committed) + 1, IsRequired: true})
	o.IsEarly, r.HasGhost = true, true
}
