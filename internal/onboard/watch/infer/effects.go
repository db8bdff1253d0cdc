package infer

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// effect is something that the consumer commits once for each event.
type effect struct {
	table *Table
	// column names the event. count and filter are the SQL for the number of effects, and for what follows the table.
	column, count, filter string
}

// effectKind is one way in which a consumer can apply an event.
type effectKind struct {
	// find gets the rows that name the events, one for each event, as they were inserted.
	find func(column string, rows []Change) (effect, bool)
	// why has a verb for the tables. whyRepeatsAreHidden is empty if the query can count to two.
	why, whyRepeatsAreHidden string
}

// effectKinds returns the kinds whose queries show the most first. A table whose unique index has the event's id is
// likely the consumer's record of duplicates, and not its effect.
func (s Seen) effectKinds() []effectKind {
	inserted := func(isUnique bool) func(string, []Change) (effect, bool) {
		return func(column string, rows []Change) (effect, bool) {
			isEffect := all(rows, func(c Change) bool { return c.IsByConsumer }) && isUnique == slices.Contains(rows[0].Table.Unique, column)
			return effect{rows[0].Table, column, "count(*)", " GROUP BY 1"}, isEffect
		}
	}
	return []effectKind{
		{inserted(false), "The consumer added one row for each event to %s.", ""},
		{s.findCounter, "For each event, the consumer added the same amount to a row of %s.", ""},
		{s.findMarkedRows, "For each event, the consumer updated a row of %s.", "A second update sets the same value"},
		{inserted(true), "The consumer added one row for each event to %s.", "A unique index allows no second row"},
	}
}

// findEffects writes the query for what the consumer has committed for each event. What another role has committed
// would be there without any delivery.
func (s Seen) findEffects(k *Keys, n naming) {
	rules := []string{k.ID.Value}
	if len(n.events) == len(firstOfEachOrder(n.events)) { // then the order identifies the event just as well
		rules = append(rules, n.field.Rule)
		for _, f := range (idSearch{naming: n}).uniqueFields() {
			rules = append(rules, f.Rule)
		}
	}
	for _, kind := range s.effectKinds() {
		for _, rule := range rules {
			var queries []string
			for _, e := range s.effectsOfKind(kind, idSearch{naming: n}.values(rule)) {
				name := strings.ReplaceAll(e.table.Name, `"`, "")
				k.Consumers = append(k.Consumers, name)
				queries = append(queries, fmt.Sprintf("SELECT %s::text, '%s', %s FROM %s%s", e.table.sql(e.column), strings.ReplaceAll(name, "'", "''"), e.count, e.table.Name, e.filter))
			}
			if len(queries) == 0 {
				continue
			}
			k.Applied = Key{strings.Join(queries, " UNION ALL "), fmt.Sprintf(kind.why, strings.Join(k.Consumers, " and "))}
			if kind.whyRepeatsAreHidden != "" {
				k.Unchecked = kind.whyRepeatsAreHidden + ", so consumer.applied cannot show an event that was applied twice. Count the real effect if there is one."
				k.Applied.Why += " " + k.Unchecked
			}
			if rule != k.ID.Value {
				k.ID = Key{rule, "The consumer's rows name their event by this value, and each order had one event. " + k.Finding}
			}
			return
		}
	}
	k.Applied.Why = "The consumer changed no row that names an event."
}

// effectsOfKind returns at most one effect for each table in which a column has each of the ids once.
func (s Seen) effectsOfKind(kind effectKind, ids []string) (effects []effect) {
	for _, first := range s.inserts(func(Change) bool { return true }) {
		for _, column := range keep(first.Row, func(c outboxrow.Column) bool { return c.Value == ids[0] && canBeID(c) }) {
			rows := s.inserts(func(c Change) bool {
				return c.Table == first.Table && slices.Contains(ids, valueOf(c.Row, column.Name))
			})
			if len(rows) != len(ids) || !areDistinct(OrderRows{rows: rows}.values(column.Name)) || slices.ContainsFunc(effects, func(e effect) bool { return e.table == first.Table }) {
				continue
			}
			if e, ok := kind.find(column.Name, rows); ok {
				effects = append(effects, e)
			}
		}
	}
	return effects
}

// versionsAroundConsumer returns a row as it was before the consumer first updated it, and as it is in the end. The result
// is nil if the consumer has not updated the row.
func (s Seen) versionsAroundConsumer(inserted Change) []Change {
	versions := s.versionsOf(inserted)
	first := slices.IndexFunc(versions[1:], func(c Change) bool { return c.IsByConsumer })
	if first < 0 {
		return nil
	}
	last := versions[len(versions)-1]
	ofConsumer := keep(versions, func(c Change) bool { return c.IsByConsumer })
	// A value that another role has changed afterwards is not the consumer's.
	last.Row = keep(last.Row, func(c outboxrow.Column) bool { return slices.Contains(ofConsumer[len(ofConsumer)-1].Row, c) })
	return append(slices.Clip(versions[:first+1]), last)
}

// findMarkedRows looks for a column that the consumer sets in each row, such as a status.
func (s Seen) findMarkedRows(column string, rows []Change) (effect, bool) {
	m, ok := bestCommonMark(rows, s.versionsAroundConsumer)
	return effect{rows[0].Table, column, "count(*)", " WHERE " + m.marked + " GROUP BY 1"}, ok
}

// bookkeepingNamePattern matches a number that grows with every delivery or update, even with one that changes nothing else.
var bookkeepingNamePattern = regexp.MustCompile(`(?i)version|revision|^rev$|(^|_)lock|attempt|tries|retry|deliveries|delivery_?count|seen|received`)

var numberTypePattern = regexp.MustCompile(`^(smallint|integer|bigint|numeric|real|double precision)$`)

// findCounter looks for a number that the consumer changes from the same value to the same value in each row.
func (s Seen) findCounter(column string, rows []Change) (effect, bool) {
	for _, counter := range rows[0].Row {
		if !numberTypePattern.MatchString(counter.Type) || bookkeepingNamePattern.MatchString(counter.Name) || stateNamePattern.MatchString(counter.Name) {
			continue
		}
		valuesOf := func(inserted Change) (beforeAndAfter [2]string) {
			if versions := s.versionsAroundConsumer(inserted); versions != nil {
				return [2]string{valueOf(versions[len(versions)-2].Row, counter.Name), valueOf(versions[len(versions)-1].Row, counter.Name)}
			}
			return beforeAndAfter
		}
		values := valuesOf(rows[0])
		before, beforeErr := strconv.ParseFloat(values[0], 64)
		after, afterErr := strconv.ParseFloat(values[1], 64)
		if beforeErr == nil && afterErr == nil && before != after && all(rows, func(c Change) bool { return valuesOf(c) == values }) {
			name := rows[0].Table.sql(counter.Name)
			return effect{rows[0].Table, column, fmt.Sprintf("((%s - %s) / %.12g)::int", name, values[0], after-before), fmt.Sprintf(" WHERE %s <> %s", name, values[0])}, true
		}
	}
	return effect{}, false
}
