package history

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// ConsumerPrograms returns the roles of the programs that apply events, as [ProgramOf] names them.
func (t *Trial) ConsumerPrograms() []faults.Role {
	if len(t.Programs) == 0 {
		return []faults.Role{faults.Consumer}
	}
	return slices.Sorted(maps.Keys(t.Programs))
}

// ConsumersOf returns those of [Trial.Consumers] that a program has.
func (t *Trial) ConsumersOf(program faults.Role) []string {
	if names, isListed := t.Programs[program]; isListed {
		return names
	}
	return t.Consumers
}

// Applies reports whether one of [Trial.Consumers] has to apply the events of a type.
func (t *Trial) Applies(consumer, eventType string) bool {
	types, isListed := t.EventsByConsumer[consumer]
	return !isListed || slices.Contains(types, eventType)
}

// ProgramWith returns the program that has one of [Trial.Consumers].
func (t *Trial) ProgramWith(consumer string) faults.Role {
	for program, names := range t.Programs {
		if slices.Contains(names, consumer) {
			return program
		}
	}
	return faults.Consumer
}

// IsOfOtherConsumer reports whether a link or an instance belongs to one of several consumers, and not to this program.
func IsOfOtherConsumer(link string, program faults.Role) bool {
	return program != faults.Consumer && RoleOf(link) == faults.Consumer && ProgramOf(link) != program
}

// IsOfOtherConsumer is like the function [IsOfOtherConsumer], and knows a guest's work too.
func (x *Exchange) IsOfOtherConsumer(program faults.Role) bool {
	return x.IsOf(faults.Consumer) && !x.IsOf(program)
}

// HasEventGoneToRivalOf reports whether another consumer has got an event that the program has not got.
func HasEventGoneToRivalOf(h []Event, program faults.Role) bool {
	hasGot := map[string]bool{}
	for _, e := range h {
		if e.Wire == nil || RoleBehind(e.Wire) != faults.Consumer || !label.KindOf(e.Wire.Label).MayDeliver() {
			continue
		}
		for _, c := range e.Wire.Carried() {
			hasGot[c.EventID] = hasGot[c.EventID] || ProgramBehind(e.Wire) == program
		}
	}
	return slices.Contains(slices.Collect(maps.Values(hasGot)), false)
}
