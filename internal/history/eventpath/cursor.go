package eventpath

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// findTableWithoutOrders looks for a cursor, or for an outbox whose rows name no order. A replication slot needs neither.
//
// The publisher changes such a table after every publish. It is an outbox if it also gets a row before every publish.
func (s *Stages) findTableWithoutOrders() {
	if s.record.readsLog {
		s.cursor = s.record.logCursor
		return
	}
	filled := s.record.tablesOfAllTrails(func(t Trail, e Entry, r history.Changed) bool { return !t.isAfterPublish(e) && r.Adds() })
	candidates := s.record.tablesWithUnnamedMarks()
	if i := slices.IndexFunc(candidates, func(table string) bool { return slices.Contains(filled, table) }); i >= 0 {
		s.tables, s.isUnnamed = candidates[i:i+1], true
	} else if len(candidates) > 0 {
		s.cursor = candidates[0]
	}
}

// tablesWithUnnamedMarks returns the likeliest table first. A heartbeat may change its table after every publish too. But it is
// seldom the first change, and otherwise the table with the fewest changes wins.
func (r Record) tablesWithUnnamedMarks() []string {
	isMark := func(t Trail, e Entry, c history.Changed) bool { return t.MayBeMark(e) && !c.Adds() }
	firstCount, changeCount := map[string]int{}, map[string]int{}
	for _, t := range r.Trails {
		if tables := t.tablesWhere(isMark); len(tables) > 0 {
			firstCount[tables[0]]++
		}
	}
	for _, e := range r.Entries {
		for _, c := range e.Others {
			changeCount[c.Table]++
		}
	}
	tables := r.tablesOfAllTrails(isMark)
	slices.SortStableFunc(tables, func(a, b string) int { return cmp.Or(firstCount[b]-firstCount[a], changeCount[a]-changeCount[b]) })
	return tables
}

// tablesOfAllTrails returns the tables that [Trail.tablesWhere] finds in every trail.
func (r Record) tablesOfAllTrails(matches func(Trail, Entry, history.Changed) bool) (tables []string) {
	countByTable := map[string]int{}
	for _, t := range r.Trails {
		for _, table := range t.tablesWhere(matches) {
			if countByTable[table]++; countByTable[table] == len(r.Trails) {
				tables = append(tables, table)
			}
		}
	}
	return tables
}

// tableOfLogPosition returns the table in which a reader of the log keeps its position, or "". The reader looks into that
// table before it starts to stream, and changes it for every order, whether before or after the publish.
func (r Record) tableOfLogPosition(sent history.Exchanges) string {
	start := slices.IndexFunc(sent, func(x *history.Exchange) bool { return x.Kind == label.KindStartReplication })
	if start < 0 {
		return ""
	}
	reader := sent[start].Role()
	for _, table := range r.tablesOfAllTrails(func(_ Trail, e Entry, _ history.Changed) bool { return e.By == reader }) {
		if sent[:start].Any(func(x *history.Exchange) bool {
			return x.Role() == reader && x.IsStatement(label.KindSelect) && x.Label.NamesTable(table)
		}) {
			return table
		}
	}
	return ""
}
