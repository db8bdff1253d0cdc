package manifest

import (
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/manifest/fieldrule"
)

// Message is one message in a broker's log.
type Message = fieldrule.Message

// EventFields holds the values that the manifest's event rules extracted from one event.
type EventFields struct {
	Order, ID, Key, Sequence string
	// Event is false if the manifest's `event.when` condition says that the message is not an event. The other
	// fields are then empty.
	Event bool
}

// EventReading is the result of extracting the fields of one event. If Err is set, it says which field is missing
// and what the message contains instead. The fields that were found are still set.
type EventReading struct {
	EventFields
	Err error
}

// EventReader extracts events from broker messages, using the compiled event rules of a manifest. It is safe for
// concurrent use.
type EventReader struct {
	// A rule that the manifest does not set is nil.
	eventArrayRule, orderRule, eventIDRule, keyRule, sequenceRule *fieldrule.Rule
	eventConditions                                               fieldrule.Conditions
}

// CompileEvent checks the rules and returns a reader for them.
func CompileEvent(r EventRules) (*EventReader, error) {
	var errs []error
	reader := compileEventRules(r, func(key, _ string, err error) { errs = append(errs, fmt.Errorf("%s: %w", key, err)) })
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return reader, nil
}

// compileEventRules returns a reader for the rules. For each invalid rule, it calls report with the rule's
// manifest key, its text and the error.
func compileEventRules(r EventRules, report func(key, text string, err error)) *EventReader {
	const required, optional = true, false
	compile := func(key, text string, isRequired bool, compiler func(string) (fieldrule.Rule, error)) *fieldrule.Rule {
		if text == "" && !isRequired {
			return nil
		}
		rule, err := compiler(text)
		if err != nil {
			report(key, text, err)
		}
		return &rule
	}
	reader := &EventReader{
		eventArrayRule: compile("event.each", r.Each, optional, fieldrule.CompileArray),
		orderRule:      compile("event.order", r.Order, required, fieldrule.Compile),
		eventIDRule:    compile("event.id", r.ID, required, fieldrule.CompileJoined),
		keyRule:        compile("event.key", r.Key, optional, fieldrule.Compile),
		sequenceRule:   compile("event.sequence", r.Sequence, optional, fieldrule.Compile),
	}
	if r.When != "" {
		var err error
		if reader.eventConditions, err = fieldrule.CompileConditions(r.When); err != nil {
			report("event.when", r.When, err)
		}
	}
	return reader
}

// Events returns the events in a message, in order. A message normally holds one event. If the manifest sets
// `event.each`, each element of the selected array is one event. Events that do not match `event.when` are left
// out. If the message cannot be read at all, the result is one EventReading whose field Err is set and whose field
// Event is false.
func (r *EventReader) Events(m Message) []EventReading {
	whole := &fieldrule.Input{Message: m}
	if r.eventArrayRule == nil {
		return r.readEvent(whole)
	}
	// Check the conditions on the headers, key and topic first. A message that fails them is not an event, and
	// might lack the array that `event.each` selects.
	matches, err := r.eventConditions.WithoutBodyConditions().Match(whole)
	var elements []*fieldrule.Input
	if matches {
		elements, err = r.eventArrayRule.ArrayElements(whole)
	}
	if err != nil {
		return []EventReading{{Err: fmt.Errorf("which are its events: %w", err)}}
	}
	var readings []EventReading
	for i, element := range elements {
		for _, e := range r.readEvent(element) {
			if e.Err != nil {
				e.Err = fmt.Errorf("event %d of %d: %w", i+1, len(elements), e.Err)
			}
			readings = append(readings, e)
		}
	}
	return readings
}

// readEvent returns a slice with one EventReading, or nil if the input does not match `event.when`.
func (r *EventReader) readEvent(in *fieldrule.Input) []EventReading {
	isEvent, err := r.eventConditions.Match(in)
	if err != nil {
		return []EventReading{{Err: fmt.Errorf("is it an event: %w", err)}}
	}
	if !isEvent {
		return nil
	}
	var errs []error
	find := func(name string, rule *fieldrule.Rule) string {
		if rule == nil {
			return ""
		}
		value, err := rule.FindValue(in)
		if err != nil {
			errs = append(errs, fmt.Errorf("no %s: %w", name, err))
		}
		return value
	}
	fields := EventFields{Event: true, Order: find("order", r.orderRule), ID: find("id", r.eventIDRule), Key: find("key", r.keyRule), Sequence: find("sequence", r.sequenceRule)}
	return []EventReading{{fields, errors.Join(errs...)}}
}
