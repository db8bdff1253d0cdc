package route

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Duplicate is a second delivery that a lesson lacks. Its consumer adds a row with the event's id or type beside another effect that
// could be repeated, and only a duplicate shows whether that row logs each attempt.
type Duplicate struct {
	Program faults.Role
	// Kills may each cause it. The first is before the consumer's acknowledgement. The second is after the publish, for a consumer
	// that acknowledges in batches or not at all.
	Kills []faults.Point

	eventType     string
	deliveryCount int
}

// IsIn reports whether the consumer has got more such events than in the lesson without a kill.
func (d Duplicate) IsIn(l Lesson) bool {
	return len(lists.Keep(l.eventsDeliveredTo(d.Program), func(e event) bool { return e.eventType == d.eventType })) > d.deliveryCount
}

func (l Lesson) eventsDeliveredTo(program faults.Role) []event {
	return lists.Keep(eventsIn(l.Delivered...), func(e event) bool { return e.Program == program })
}

// WantedDuplicates returns at most one for each consumer.
func (r *Route) WantedDuplicates(l Lesson) (wanted []Duplicate) {
	var rows []outboxrow.Change
	for _, c := range l.Commits {
		rows = append(rows, c.Changes...)
	}
	keys := r.keysOfOutboxAmong(rows) // one request does not show which field of a message is its id
	for _, program := range slices.Sorted(maps.Keys(r.Effects)) {
		got, keyed := l.eventsDeliveredTo(program), l.tablesOf(program, event.isKeyOfRow)
		at := slices.IndexFunc(got, func(e event) bool {
			fields, _ := r.read(e, l.Calls[0].Token)
			return hasPossibleLog(rows, r.repeatableAmong(r.Effects[program][e.eventType], keyed), append(lists.Keep(keys, e.has), fields.ID, e.eventType))
		})
		if at >= 0 {
			wanted = append(wanted, l.duplicateOf(got, at))
		}
	}
	return wanted
}

func (r *Route) keysOfOutboxAmong(rows []outboxrow.Change) (keys []string) {
	for _, row := range lists.Keep(rows, func(row outboxrow.Change) bool { return slices.Contains(r.Outbox, row.Table) }) {
		keys = append(keys, lists.Keep(keysOf(row), hasGeneratedPart)...)
	}
	return keys
}

func (r *Route) repeatableAmong(effects []manifest.Effect, keyedTables []string) []manifest.Effect {
	return lists.Keep(effects, func(e manifest.Effect) bool {
		addsEachTime := e.Verb == manifest.Insert || e.Verb == manifest.Adjust
		return addsEachTime && !slices.Contains(keyedTables, e.Table) && !slices.Contains(r.Outbox, e.Table)
	})
}

func hasPossibleLog(rows []outboxrow.Change, repeatable []manifest.Effect, namesOfEvent []string) bool {
	return len(repeatable) > 1 && slices.ContainsFunc(rows, func(row outboxrow.Change) bool {
		isEffect := slices.ContainsFunc(repeatable, func(e manifest.Effect) bool { return e.Table == row.Table })
		return row.Adds() && isEffect && slices.ContainsFunc(valuesOf(row), func(value string) bool { return slices.Contains(namesOfEvent, value) })
	})
}

// duplicateOf takes the events that one program has got, and an index among them.
func (l Lesson) duplicateOf(got []event, at int) Duplicate {
	e := got[at]
	isLike := func(other event) bool { return other.eventType == e.eventType }
	d := Duplicate{Program: e.Program, eventType: e.eventType, deliveryCount: len(lists.Keep(got, isLike))}
	d.Kills = []faults.Point{{Link: e.Program.Instance(0).To(faults.Broker), Label: string(label.Ack), N: at + 1, Moment: faults.Before}}
	countBySender := map[faults.Role]int{}
	for _, m := range lists.Keep(l.Sent, func(m Message) bool { return m.Destination.Name == "" }) {
		countBySender[m.Program]++
		if slices.ContainsFunc(eventsIn(m), isLike) {
			d.Kills = append(d.Kills, faults.Point{Link: m.Program.Instance(0).To(faults.Broker), Label: string(label.Publish), N: countBySender[m.Program], Moment: faults.Unanswered})
			break
		}
	}
	return d
}
