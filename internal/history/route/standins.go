package route

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file serves programs that take from one queue, such as two workers with different flags. Chance decides which of them gets a
// message, so a lesson shows only one that owes its effects. The other is its stand-in.

// receiversOfMessages returns the programs that have each got a copy of their own. That is the same message, or one of the same type
// on another topic. A process with a guest has both roles, because a trial knows that guest only if it has effects.
func (l Lesson) receiversOfMessages() [][]faults.Role {
	events, topicsByType := eventsIn(l.Delivered...), map[string][]string{}
	for _, e := range events {
		topicsByType[e.eventType] = lists.AppendNew(topicsByType[e.eventType], e.Topic)
	}
	type content struct{ eventType, body string }
	programsByContent := map[content][]faults.Role{}
	for _, e := range events {
		key := content{eventType: e.eventType}
		if len(topicsByType[e.eventType]) == 1 {
			key.body = string(e.Body)
		}
		programsByContent[key] = lists.AppendNew(programsByContent[key], e.Program)
		if l.TimeOfHosts[e.Program] != nil {
			programsByContent[key] = lists.AppendNew(programsByContent[key], manifest.GuestIn(e.Program))
		}
	}
	return slices.Collect(maps.Values(programsByContent))
}

// MayStandIn reports whether the consumer has got messages in the lesson, and the other program no copy of these.
func (r *Route) MayStandIn(other, consumer faults.Role) bool {
	shared := lists.Keep(r.receivers, func(programs []faults.Role) bool { return slices.Contains(programs, consumer) })
	return len(shared) > 0 && !slices.ContainsFunc(shared, func(programs []faults.Role) bool { return slices.Contains(programs, other) })
}

// addEffects leaves out the types for which the program has stood in for another, so that the route lists their effects once.
func (r *Route) addEffects(program faults.Role, learned manifest.Footprint) {
	learned = maps.Clone(learned)
	for consumer, known := range r.Effects {
		maps.DeleteFunc(learned, func(eventType string, effects []manifest.Effect) bool {
			return r.MayStandIn(program, consumer) && slices.Equal(effects, known[eventType])
		})
	}
	if len(learned) > 0 {
		r.Effects[program] = learned
	}
}

// hasMoved reports whether a stand-in has had a listed effect, for which the manifest does not list it.
func (r *Route) hasMoved(owed manifest.Owed, entry manifest.Route) bool {
	for program, effectsByType := range r.Effects {
		moved := manifest.Owed{Type: owed.Type, Program: program, Effect: owed.Effect}
		isNew := slices.Contains(effectsByType[owed.Type], owed.Effect) && !slices.Contains(entry.Owes, moved.String())
		if isNew && r.MayStandIn(owed.Program, program) {
			return true
		}
	}
	return false
}
