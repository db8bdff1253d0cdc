package infer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Program is one of the user's consumers.
type Program struct {
	// Key is the program's key in the manifest. Name is empty unless that key is under consumers.
	Key, Name string
	// Changes are those in the program's own database, if it has one. They are not in [Seen.Changes].
	HasDatabase bool
	Changes     []Change
	Deliveries  []Delivery
}

// Delivery is a message that a consumer has received.
type Delivery struct {
	Message
	At time.Time
}

// Effects says what one [Program] commits for an event. It has a Footprint, or else a query that says the same and needs no
// commit log.
type Effects struct {
	Footprint manifest.Footprint
	Applied   string
	Names     []string
	Why       string
}

// AreKnown reports whether the program was seen to commit something for each event.
func (e Effects) AreKnown() bool { return e.Applied != "" || len(e.Footprint) > 0 }

// findEffects finds what the consumers have committed for each event.
func (s Seen) findEffects(k *Keys, rows OrderRows, n naming) {
	if k.EffectsByProgram = map[string]Effects{}; len(s.Programs) == 0 {
		return
	}
	k.Type = cmp.Or(s.Type, findTypeOfEvents(n.events))
	if k.Type.Value != "" {
		k.TypesOfOrder = steadyTypes(n.events, k.Type.Value)
	}
	// With an id that changes, a duplicate would look like a new event, whose effect a correct consumer leaves out.
	ignoresID := func(p Program) bool {
		hasWritten := slices.ContainsFunc(s.changesSeenBy(p), func(c Change) bool { return c.isBy(p) })
		return hasWritten && len(s.findIDColumns(p, idSearch{naming: n}.values(k.ID.Value))) == 0
	}
	if k.Finding != "" && len(n.events) == len(firstOfEachOrder(n.events)) && all(s.Programs, ignoresID) {
		k.ID = Key{n.field.Rule, "No effect has another id, and each order had one event. " + k.Finding}
	}
	for _, p := range s.Programs {
		found, logs := s.effectsOf(p, *k, rows, idSearch{naming: n}.values(cmp.Or(s.IDRule, k.ID.Value)))
		for _, e := range logs {
			warning := fmt.Sprintf("init takes %s for a log, which a duplicate may repeat. If it must not, add %q to %s.effects.", e.Table, e, p.Key)
			k.Unchecked, found.Why = strings.TrimSpace(k.Unchecked+" "+warning), found.Why+" "+warning
		}
		k.EffectsByProgram[p.Key] = found
	}
}

func (s Seen) effectsOf(p Program, k Keys, rows OrderRows, ids []string) (_ Effects, logs []manifest.Effect) {
	record := s.recordOf(p.Key, k, rows)
	learned, logs := footprint.WithoutLogs(footprint.Learn(record), cmp.Or(s.AfterDuplicate, &s).recordOf(p.Key, k, rows))
	getsAll := all(ids, func(id string) bool {
		return slices.ContainsFunc(record.Deliveries, func(d footprint.Delivery) bool { return d.ID == id })
	})
	switch columns := s.findIDColumns(p, ids); {
	case len(columns) > 0 && len(logs) == 0 && isOneRowEach(learned, columns):
		return queryOf(p, columns), nil
	case len(learned) == 0:
		return Effects{Why: "The consumer committed nothing for each of its events."}, nil
	case k.Type.Value == "" && !getsAll:
		return Effects{Why: "The consumer got only some of the events, and no field told them from the others."}, nil
	}
	return Effects{Footprint: learned, Why: "The consumer committed this for each event. A run wants each insert and adjust once, and each set and delete at least once."}, logs
}

// recordOf returns what a program got and committed, as a trial with these keys would read it.
func (s Seen) recordOf(programKey string, k Keys, rows OrderRows) footprint.Record {
	p, r := s.Programs[slices.IndexFunc(s.Programs, func(p Program) bool { return p.Key == programKey })], footprint.Record{OrderTable: rows.Table.unquotedName()}
	reader, err := manifest.CompileEvent(manifest.EventRules{Each: k.Each.Value, When: k.When.Value, Order: cmp.Or(s.OrderRule, k.Order.Value), ID: cmp.Or(s.IDRule, k.ID.Value), Type: k.Type.Value})
	if err != nil {
		return r
	}
	for _, d := range p.Deliveries {
		for _, e := range keep(reader.Events(d.Message), func(e manifest.EventReading) bool { return e.Err == nil }) {
			event := footprint.Event{ID: e.ID, Type: e.Type, OrderNames: s.namesOfOrder(rows, e.Order)}
			r.Deliveries = append(r.Deliveries, footprint.Delivery{Event: event, At: time.Duration(d.At.UnixNano())})
		}
	}
	changes := s.changesSeenBy(p)
	for i, c := range changes {
		if i == 0 || changes[i-1].Transaction != c.Transaction {
			r.Commits = append(r.Commits, footprint.Commit{At: time.Duration(c.At.UnixNano()), IsOwn: c.isBy(p)})
		}
		last, table := &r.Commits[len(r.Commits)-1], footprint.Table{Name: c.Table.unquotedName(), Key: c.Table.Key, Unique: c.Table.Unique}
		last.Changes = append(last.Changes, footprint.Change{Table: table, Kind: strings.ToLower(string(c.Kind)), Row: c.Row})
	}
	return r
}

// namesOfOrder returns the token and the key of the order that an event names by the value.
func (s Seen) namesOfOrder(rows OrderRows, value string) (names []string) {
	idColumns := rows.idColumns()
	for _, c := range s.inserts(func(c Change) bool { return c.Table.Name == rows.Table.Name }) {
		if slices.ContainsFunc(idColumns, func(column string) bool { return valueOf(c.Row, column) == value }) {
			for _, column := range keep(idColumns, func(column string) bool { return column == rows.Column || slices.Contains(rows.Table.Key, column) }) {
				names = append(names, valueOf(c.Row, column))
			}
		}
	}
	return append(names, value)
}

func (s Seen) changesSeenBy(p Program) []Change {
	if p.HasDatabase {
		return p.Changes
	}
	return s.Changes
}

func (c Change) isBy(p Program) bool { return c.IsByConsumer && c.Program == p.Key }

// idColumn is a column without a unique index, in which a consumer has stored each event's id once.
type idColumn struct {
	table *Table
	name  string
}

// findIDColumns returns at most one column for each table.
func (s Seen) findIDColumns(p Program, ids []string) (columns []idColumn) {
	added := keep(s.changesSeenBy(p), func(c Change) bool { return c.Kind == Insert })
	for _, first := range added {
		for _, column := range keep(first.Row, func(c outboxrow.Column) bool {
			return c.Value == ids[0] && canBeID(c) && !slices.Contains(first.Table.Unique, c.Name)
		}) {
			rows := keep(added, func(c Change) bool {
				return c.Table == first.Table && slices.Contains(ids, valueOf(c.Row, column.Name))
			})
			hasEachOnce := len(rows) == len(ids) && areDistinct(OrderRows{rows: rows}.values(column.Name))
			if hasEachOnce && all(rows, func(c Change) bool { return c.isBy(p) }) && all(columns, func(c idColumn) bool { return c.table != first.Table }) {
				columns = append(columns, idColumn{first.Table, column.Name})
			}
		}
	}
	return columns
}

// isOneRowEach reports whether the footprint has nothing but the rows with these columns.
func isOneRowEach(f manifest.Footprint, columns []idColumn) bool {
	return all(slices.Concat(slices.Collect(maps.Values(f))...), func(e manifest.Effect) bool {
		return e.Verb == manifest.Insert && slices.ContainsFunc(columns, func(c idColumn) bool { return c.table.unquotedName() == e.Table })
	})
}

func queryOf(p Program, columns []idColumn) (found Effects) {
	var tables, queries []string
	for _, c := range columns {
		table := c.table.unquotedName()
		name := cmp.Or(p.Name, table)
		if p.Name != "" && len(columns) > 1 {
			name += "." + table
		}
		tables, found.Names = append(tables, table), append(found.Names, name)
		queries = append(queries, fmt.Sprintf("SELECT %s, %s, count(*) FROM %s GROUP BY 1", c.table.asText(c.table.sql(c.name)), c.table.literal(name), c.table.Name))
	}
	found.Applied, found.Why = strings.Join(queries, " UNION ALL "), "The consumer added one row for each event to "+strings.Join(tables, " and ")+"."
	return found
}
