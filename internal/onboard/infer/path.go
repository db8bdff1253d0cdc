package infer

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// This file links rows and messages to the orders by their values, which is what eventpath needs to learn the outbox.

// Publish is a message at the moment at which it went to the broker.
type Publish struct {
	Message
	By faults.Role
	At time.Duration
}

// path is what eventpath has found, with the rows' values.
type path struct {
	// outbox has the rows that the orders got in the table from which the events are published.
	outbox []Change
	// isMarkedByUpdate means that each order had such a row that was updated after the publish.
	isMarkedByUpdate bool
}

func (s Seen) pathOf(o OrderRows) path {
	record := eventpath.Record{OrderTable: o.Table.Name, IsPolledBy: func(_ faults.Role, table string) bool {
		return slices.ContainsFunc(s.Changes, func(c Change) bool { return c.Definition.Name == table && c.Definition.IsPolled })
	}}
	added := s.rowsAddedFor(o)
	changes := slices.Clone(added)
	for _, row := range added {
		for _, version := range s.laterVersions(row) {
			version.Orders = row.Orders
			changes = append(changes, version)
		}
	}
	record.Entries = entriesOf(changes)
	for i := range s.Orders {
		record.Trails = append(record.Trails, s.trailsOf(o, i, added, record.Entries)...)
	}
	addedTo := func(table string) []Change {
		return lists.Keep(added, func(c Change) bool { return c.Definition.Name == table })
	}
	last := eventpath.FindStages(record).Last(func(table string) bool {
		return slices.ContainsFunc(addedTo(table), func(c Change) bool { return c.Row.HasDocument() })
	})
	p := path{outbox: addedTo(last)}
	updates := lists.Keep(changes, func(c Change) bool { return c.Definition.Name == last && c.Kind == outboxrow.Update })
	p.isMarkedByUpdate = all(s.Orders, func(order Order) bool {
		return slices.ContainsFunc(rowsOf(order.Token, updates), func(c Change) bool { return mayBeMark(record.Trails, order.Token, c) })
	})
	return p
}

func mayBeMark(trails []eventpath.Trail, order string, c Change) bool {
	return slices.ContainsFunc(trails, func(t eventpath.Trail) bool { return t.Order == order && t.MayBeMark(entryOf(c.Origin)) })
}

// rowsAddedFor returns the new rows that were written with an order or that name one, each with its orders.
func (s Seen) rowsAddedFor(o OrderRows) (added []Change) {
	columns := o.idColumns()
	for _, c := range s.inserts(func(Change) bool { return true }) {
		values := valuesIn(c.Row)
		for i, own := range o.rows {
			isNamed := slices.ContainsFunc(columns, func(column string) bool { return slices.Contains(values, valueOf(own.Row, column)) })
			if isNamed || own.Transaction == c.Transaction {
				c.Orders = append(c.Orders, s.Orders[i].Token)
			}
		}
		if len(c.Orders) > 0 {
			added = append(added, c)
		}
	}
	return added
}

func rowsOf(order string, changes []Change) []Change {
	return lists.Keep(changes, func(c Change) bool { return slices.Contains(c.Orders, order) })
}

// trailsOf returns a trail for each message that holds a name of the order with that index, or a key of one of its rows. It is
// not known yet which of them is the event.
func (s Seen) trailsOf(o OrderRows, index int, added []Change, entries []eventpath.Entry) (trails []eventpath.Trail) {
	token, own := s.Orders[index].Token, o.rows[index]
	names := keysOf(rowsOf(token, added))
	for _, column := range o.idColumns() {
		names = append(names, valueOf(own.Row, column))
	}
	later := lists.Keep(s.Publishes, func(p Publish) bool { return p.At >= own.At })
	publishes := lists.Keep(later, func(p Publish) bool { return holdsAny(p.Message, names) })
	if len(publishes) == 0 { // the event may be in a format that cannot be read
		publishes = later
	}
	entries = lists.Keep(entries, func(e eventpath.Entry) bool { return e.Names(token) })
	for _, p := range publishes {
		trails = append(trails, eventpath.Trail{Order: token, Publisher: p.By, PublishedAt: int64(p.At), Entries: entries})
	}
	return trails
}

func holdsAny(m Message, names []string) bool {
	return slices.ContainsFunc(fieldrule.List(m), func(f fieldrule.Field) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(f.Value, name) })
	})
}

// entriesOf groups the changes by their transactions. A table keeps its schema, because the manifest's queries need it.
func entriesOf(changes []Change) (entries []eventpath.Entry) {
	changes = slices.SortedStableFunc(slices.Values(changes), func(a, b Change) int { return a.Transaction - b.Transaction })
	for i, c := range changes {
		if i == 0 || changes[i-1].Transaction != c.Transaction {
			entries = append(entries, entryOf(c.Origin))
		}
		last := &entries[len(entries)-1]
		c.Table = c.Definition.Name
		last.Rows = append(last.Rows, c.Summary)
	}
	return entries
}

func entryOf(o outboxrow.Origin) eventpath.Entry {
	e := eventpath.Entry{By: faults.Role(o.Program), Place: int64(o.At)}
	if o.IsByConsumer {
		e.By = faults.Consumer
	}
	return e
}
