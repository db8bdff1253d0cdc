package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Transition is the change of state with which an order gets its first event. A row that has not made it, such as a draft
// or an unconfirmed payment, owes no event.
type Transition struct{ Table, Column, State string }

// TransitionIn returns the state that a request has set together with an outbox row. It returns the zero value if the request
// has also added a row that can stand for the order.
func (s Seen) TransitionIn(step Step) Transition {
	own := s.Changes[step.Start:max(step.Start, step.Answered)]
	added := lists.Keep(own, func(c Change) bool { return c.Kind == outboxrow.Insert && !c.IsByConsumer })
	if len(added) == 0 || !all(added, holdsEvent) {
		return Transition{}
	}
	// A payment may change its order too. The request is about the newer row.
	for _, row := range slices.Backward(lists.Keep(s.Changes[:step.Start], func(c Change) bool { return c.Kind == outboxrow.Insert && !holdsEvent(c) })) {
		before := row
		for _, version := range s.laterVersions(row) {
			if column := changedState(before, version); column != "" && version.Transaction == added[0].Transaction {
				return Transition{row.Definition.Name, column, valueOf(version.Row, column)}
			}
			before = version
		}
	}
	return Transition{}
}

// changedState returns the column in which two versions of a row have different states, or "".
func changedState(before, after Change) string {
	for _, column := range after.Row {
		if stateNamePattern.MatchString(column.Name) && valueOf(before.Row, column.Name) != column.Value {
			return column.Name
		}
	}
	return ""
}

// creations returns the changes with which an order may have come into being.
func (s Seen) creations() []Change {
	if t := s.Transition; t.Table != "" {
		return lists.Keep(s.Changes, func(c Change) bool { return c.Definition.Name == t.Table && valueOf(c.Row, t.Column) == t.State })
	}
	return s.inserts(func(c Change) bool { return !slices.Contains(s.StepTables, c.Definition.Name) })
}

// afterTransition limits the query for the orders to the state of the transition, and to those that were seen to follow it.
func (s Seen) afterTransition(committed Key, table *Table) Key {
	t := s.Transition
	var states []string
	for _, row := range s.creations() {
		hasPassed := false
		for _, version := range lists.Keep(s.laterVersions(row), func(c Change) bool { return c.Kind == outboxrow.Update }) {
			if state := valueOf(version.Row, t.Column); hasPassed || state == t.State {
				states, hasPassed = append(states, table.Literal(state)), true
			}
		}
	}
	return Key{
		Value: fmt.Sprintf("%s WHERE %s IN (%s)", committed.Value, table.SQL(t.Column), strings.Join(slices.Compact(slices.Sorted(slices.Values(states))), ", ")),
		Why:   fmt.Sprintf("A new row in %s had no event. It got one when its %s became %s, so it counts as an order from then on.", table.Name, t.Column, t.State),
	}
}
