package manifest

import (
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/manifest/fieldrule"
)

// Message is one message in a broker's log.
type Message = fieldrule.Message

// EventFields are the values that the rules found in one event.
type EventFields struct {
	Order, ID, Key, Sequence string
	// Event is false if the manifest's when rule says that the message is not an event. The other
	// fields are then empty.
	Event bool
}

// EventReading is the outcome of reading one event. If Err is set, it says which field is missing
// and what the message has instead. The fields that were found are still set.
type EventReading struct {
	EventFields
	Err error
}

// EventReader reads events with the compiled rules of a manifest. It is safe for concurrent use.
type EventReader struct {
	// A rule that the manifest does not set is nil.
	each, order, id, key, sequence *fieldrule.Rule
	when                           fieldrule.Conditions
}

// CompileEvent checks the rules and returns a reader for them.
func CompileEvent(r EventRules) (*EventReader, error) {
	var errs []error
	reader := compileEvent(r, func(key, _ string, err error) { errs = append(errs, fmt.Errorf("%s: %w", key, err)) })
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return reader, nil
}

// compileEvent calls report with the key and the text of each invalid rule.
func compileEvent(r EventRules, report func(key, text string, err error)) *EventReader {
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
		each:     compile("event.each", r.Each, optional, fieldrule.CompileArray),
		order:    compile("event.order", r.Order, required, fieldrule.Compile),
		id:       compile("event.id", r.ID, required, fieldrule.Compile),
		key:      compile("event.key", r.Key, optional, fieldrule.Compile),
		sequence: compile("event.sequence", r.Sequence, optional, fieldrule.Compile),
	}
	if r.When != "" {
		var err error
		if reader.when, err = fieldrule.CompileConditions(r.When); err != nil {
			report("event.when", r.When, err)
		}
	}
	return reader
}

// Events reads the events of a message, in order. A message has one event, or with an each rule
// one event for each element of its array. Whatever the when rule rejects is left out. If the
// message cannot be read at all, the result is one reading with Err set and Event false.
func (r *EventReader) Events(m Message) []EventReading {
	whole := &fieldrule.Input{Message: m}
	if r.each == nil {
		return r.readEvent(whole)
	}
	// A message of another type may not have the array, so the conditions are checked first.
	matches, err := r.when.WithoutBody().Match(whole)
	var elements []*fieldrule.Input
	if matches {
		elements, err = r.each.Elements(whole)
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

// readEvent returns one reading, or none if the when rule rejects the input.
func (r *EventReader) readEvent(in *fieldrule.Input) []EventReading {
	isEvent, err := r.when.Match(in)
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
		value, err := rule.Find(in)
		if err != nil {
			errs = append(errs, fmt.Errorf("no %s: %w", name, err))
		}
		return value
	}
	fields := EventFields{Event: true, Order: find("order", r.order), ID: find("id", r.id), Key: find("key", r.key), Sequence: find("sequence", r.sequence)}
	return []EventReading{{fields, errors.Join(errs...)}}
}
