package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A sender that fills an event from a replica may announce a change with the values from before it.

// newValue is a field of a message that has repeated an update.
type newValue struct{ rule, table, column, before, after string }

// learnNews leaves out an output with several messages, of which an earlier one may rightly have the old value.
func (r *Route) learnNews(events []event, writes []write) {
	for _, e := range events {
		if o := r.outputOf(e.eventType); o != nil && len(o.Due) == 1 {
			for _, w := range lists.Keep(writes, func(w write) bool { return !w.isIncidental }) {
				o.news = append(o.news, e.newValuesOf(w)...)
			}
		}
	}
}

func (e event) newValuesOf(w write) (found []newValue) {
	for _, c := range lists.Keep(w.changed, func(c outboxrow.Column) bool { return !isTime(c) && !c.IsNull }) {
		at := slices.IndexFunc(w.old, func(old outboxrow.Column) bool { return old.Name == c.Name })
		for _, f := range e.fields {
			if isNoChance := len(c.Value) >= minNameLength || f.Name == c.Name; isNoChance && f.Value == c.Value && at >= 0 {
				found = append(found, newValue{f.Rule, w.Table, c.Name, w.old[at].Value, c.Value})
			}
		}
	}
	return found
}

// StaleValueIn returns the first value of a message that its row had before the request, if the lesson's message had the new one.
func (r *Route) StaleValueIn(m manifest.Message, eventType string) (_ outboxrow.Mismatch, isFound bool) {
	o := r.outputOf(eventType)
	if o == nil {
		return outboxrow.Mismatch{}, false
	}
	events := eventsIn(Message{Message: m})
	for _, n := range o.news {
		if len(events) == 1 && events[0].valueAt(n.rule) == n.before {
			return outboxrow.Mismatch{Table: n.table, Key: n.column, InRow: n.after, InEvent: n.before, How: outboxrow.AlterationStale}, true
		}
	}
	return outboxrow.Mismatch{}, false
}
