package route

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// A request may roll a row back, and announce it all the same. The log of a database shows only what has committed, so this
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

// DoubtfulRows returns the rows that an event announces in a table with an undone insert, and that the log has never had.
// Only their keys are real.
func (l Lesson) DoubtfulRows() (doubtful []OldRow) {
	undone, isTaken := l.tablesUndoneBy(l.Calls[0]), map[string]bool{}
	if len(undone) == 0 {
		return nil
	}
	for _, row := range slices.Concat(l.EarlierRows, l.rowsOf(l.Calls[0])) {
		isTaken[keyColumnOf(row).Value] = true
	}
	for _, e := range eventsIn(l.Sent...) {
		for _, row := range l.Background.announcedBy(e) {
			key := row.Row[0].Value
			isUndone := slices.ContainsFunc(undone, func(table string) bool { return strings.EqualFold(table, row.Table) })
			if isUndone && len(key) >= minNameLength && !isTaken[key] {
				doubtful, isTaken[key] = append(doubtful, OldRow{Change: row}), true
			}
		}
	}
	return doubtful
}

// keyColumnOf returns the zero value unless the primary key is one column.
func keyColumnOf(row outboxrow.Change) (key outboxrow.Column) {
	if at := slices.IndexFunc(row.Row, func(c outboxrow.Column) bool { return slices.Equal(row.Definition.Key, []string{c.Name}) }); at >= 0 {
		key = row.Row[at]
	}
	return key
}

// AddReading takes what a query has found for one of [Lesson.DoubtfulRows]. A value of another type makes that query fail.
func (l *Lesson) AddReading(doubtful OldRow, found Reading) {
	if found.Err == nil && found.Row == nil {
		l.absent = append(l.absent, doubtful.Change)
	}
}

func (l Lesson) absentRowOf(e event) (_ outboxrow.Change, isFound bool) {
	for _, row := range l.Background.announcedBy(e) {
		if slices.ContainsFunc(l.absent, func(absent outboxrow.Change) bool { return absent.Table == row.Table && absent.Row[0] == row.Row[0] }) {
			return row, true
		}
	}
	return outboxrow.Change{}, false
}

// eventField is one field of the events of a type, at any place in a list.
type eventField struct{ eventType, rule string }

var indexPattern = lazyregexp.New(`\[\d+\]`)

func (e event) placeOf(f fieldrule.Field) eventField {
	return eventField{e.eventType, indexPattern.ReplaceAllString(f.Rule, "[]")}
}

// announcedBy returns the rows that the event says are new, with nothing but their keys. An event of a type that has never named a
// committed row announces none, because it may report a failure.
func (b Background) announcedBy(e event) (rows []outboxrow.Change) {
	if len(b.announced) == 0 {
		return nil
	}
	for _, f := range e.fields {
		for _, row := range b.announced[e.placeOf(f)] {
			row.Row = outboxrow.Row{keyColumnOf(row)}
			row.Row[0].Value = f.Value
			rows = append(rows, row)
		}
	}
	return rows
}

// announcedRows returns the fields that have had the key of a new row, with one such row of each table.
func (p Pass) announcedRows() map[eventField][]outboxrow.Change {
	if len(p.Undone) == 0 {
		return nil
	}
	found, rowsByKey := map[eventField][]outboxrow.Change{}, map[string][]outboxrow.Change{}
	for _, c := range p.Commits {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return row.Adds() && !mayHoldOutputs(row) }) {
			if key := keyColumnOf(row).Value; key != "" {
				rowsByKey[key] = append(rowsByKey[key], row)
			}
		}
	}
	for _, e := range eventsIn(p.Sent...) {
		for _, f := range e.fields {
			for _, row := range rowsByKey[f.Value] {
				isNoChance := len(f.Value) >= minNameLength || f.Name == keyColumnOf(row).Name || namesTable(f, row.Table)
				isKnown := slices.ContainsFunc(found[e.placeOf(f)], func(known outboxrow.Change) bool { return known.Table == row.Table })
				if isNoChance && !isKnown {
					found[e.placeOf(f)] = append(found[e.placeOf(f)], row)
				}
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
