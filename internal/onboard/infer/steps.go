package infer

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// HasEvent reports whether the step with that index shows a sign of an event: it has added a row to an outbox, or a message names a
// row that it has added. The steps were sent one after the other.
func (s Seen) HasEvent(steps []Step, index int) bool {
	added := s.addedIn(steps, index)
	return slices.ContainsFunc(added, holdsEvent) || slices.ContainsFunc(s.Messages[steps[index].FirstMessage:], func(m Message) bool {
		fields := fieldrule.List(m)
		return slices.ContainsFunc(added, func(c Change) bool {
			return slices.ContainsFunc(c.Definition.Unique, func(column string) bool {
				return slices.ContainsFunc(fields, func(f fieldrule.Field) bool { return f.Value == valueOf(c.Row, column) })
			})
		})
	})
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
