package infer

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Creator tells which of several requests has created an order. They were sent one after the other, and each step has
// the counts before one of them. The result is -1 if none has added a row. Without a sign of an event, isSure is false, and
// the result is the first that has added a row, as a login or a cart does too.
func (s Seen) Creator(steps []Step) (index int, isSure bool) {
	index = -1
	for i := range steps {
		added := s.addedIn(steps, i)
		rows := lists.Keep(added, func(c Change) bool { return !holdsEvent(c) })
		if len(rows) < len(added) && (len(rows) > 0 || index < 0) { // an event store is its own outbox
			return i, true
		}
		if index < 0 && len(rows) > 0 {
			index = i
		}
	}
	for n := steps[0].FirstMessage; n < len(s.Messages); n++ {
		fields := fieldrule.List(s.Messages[n])
		isNamed := func(c Change) bool {
			return slices.ContainsFunc(c.Definition.Unique, func(column string) bool {
				return slices.ContainsFunc(fields, func(f fieldrule.Field) bool { return f.Value == valueOf(c.Row, column) })
			})
		}
		for i, step := range slices.Backward(steps) { // the order's event may name the customer too
			if step.FirstMessage <= n && (slices.ContainsFunc(s.addedIn(steps, i), isNamed) || s.TransitionIn(step).Table != "") {
				return i, true
			}
		}
	}
	if last := len(steps) - 1; s.TransitionIn(steps[last]).Table != "" {
		return last, true
	}
	return index, false
}

// addedIn returns the rows that the step with that index has added.
func (s Seen) addedIn(steps []Step, index int) []Change {
	end := len(s.Changes)
	if index+1 < len(steps) {
		end = steps[index+1].Start
	}
	return lists.Keep(s.Changes[steps[index].Start:end], func(c Change) bool { return c.Kind == outboxrow.Insert && !c.IsByConsumer })
}

// TablesFilledBefore returns the value for [Seen.StepTables], if the step with that index creates the order.
func (s Seen) TablesFilledBefore(steps []Step, index int) (names []string) {
	for i := range index {
		for _, c := range s.addedIn(steps, i) {
			if !slices.ContainsFunc(s.addedIn(steps, index), func(own Change) bool { return own.Definition == c.Definition }) {
				names = append(names, c.Definition.Name)
			}
		}
	}
	return names
}

func holdsEvent(c Change) bool {
	hasPayload := c.Row.HasDocument() || slices.ContainsFunc(c.Row, func(column outboxrow.Column) bool { return column.Type == "bytea" })
	return eventpath.IsNamedLikeOutbox(c.Definition.Name) || c.Definition.IsPolled && hasPayload
}

// TablesOf returns the tables besides the outbox to which a request has added rows, and all that it has changed.
func (s Seen) TablesOf(step Step) (addedTo, changed []string) {
	for _, c := range lists.Keep(s.Changes[step.Start:], func(c Change) bool { return !holdsEvent(c) && !c.IsByConsumer }) {
		if changed = append(changed, c.Definition.Name); c.Kind == outboxrow.Insert {
			addedTo = append(addedTo, c.Definition.Name)
		}
	}
	return addedTo, changed
}
