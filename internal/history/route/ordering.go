package route

import (
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file finds the events of two requests that are about one subject, such as an order and its payment.

// ChangesRowOf reports whether this lesson's request has changed the row that decides another route, or has added one that refers to it.
// The argument earlier has the rows of that route's request, from the same pass.
func (l Lesson) ChangesRowOf(other *Route, earlier []outboxrow.Change) bool {
	var keys []string
	for _, row := range lists.Keep(earlier, func(row outboxrow.Change) bool { return row.Adds() && changeOf(row) == other.First }) {
		keys = append(keys, keysOf(row)...)
	}
	return slices.ContainsFunc(l.rowsOf(l.Calls[0]), func(row outboxrow.Change) bool {
		mayRefer := !slices.Contains(other.Outbox, row.Table) && changeOf(row) != other.First
		return mayRefer && slices.ContainsFunc(row.Row, func(c outboxrow.Column) bool {
			isKey := isKeyColumn(row, c)
			isSameRow := isKey && row.Table == other.First.Table
			mayReferToRow := !isKey && len(c.Value) >= minNameLength
			return slices.Contains(keys, c.Value) && (isSameRow || mayReferToRow)
		})
	})
}

// OrderingOf returns the order of the events that the first destination gets in a lesson with both requests. It is zero if they have
// no types of their own.
func OrderingOf(first, second *Route, both Lesson) (o history.Ordering) {
	earlier, later := first.typesAt(""), second.typesAt("")
	i := slices.IndexFunc(earlier, func(t string) bool { return !slices.Contains(later, t) })
	j := slices.IndexFunc(later, func(t string) bool { return !slices.Contains(earlier, t) })
	if i < 0 || j < 0 || first.outputOf(earlier[i]).Sender != second.outputOf(later[j]).Sender {
		return o
	}
	o.Earlier, o.Later = earlier[i], later[j]
	numberByType := map[string]float64{}
	for _, e := range eventsIn(both.Sent...) {
		for _, f := range e.fields {
			if n, err := strconv.ParseFloat(f.Value, 64); err == nil && sequenceNamePattern.MatchName(f.Name) {
				numberByType[e.eventType] = n
			}
		}
	}
	number, isNumbered := numberByType[o.Earlier]
	o.IsNumbered = isNumbered && numberByType[o.Later] == number+1
	return o
}

// sequenceNamePattern only decides whether a warning is due after a failed publish.
var sequenceNamePattern = lazyregexp.New(`(?i)(version|revision|seq|sequence)(_?(no|number))?$`)
