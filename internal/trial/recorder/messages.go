package recorder

import (
	"cmp"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// This file finds the events and the orders in a message.

// EventType returns the type of the i-th event that a recorded message carries, or "".
func (r *Recorder) EventType(w *properties.Wire, i int) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if types := r.typesByWire[w]; i < len(types) {
		return types[i]
	}
	return ""
}

// MessageOf returns a message in the form that the manifest's rules read.
func MessageOf(m *frame.Message) manifest.Message {
	return manifest.Message{Topic: m.Subject, Key: cmp.Or(m.Key, m.Subject), Header: m.Header, Body: m.Data}
}

// CountOnlyEventsOf sets the rules for [Recorder.IsOtherMessage].
func (r *Recorder) CountOnlyEventsOf(rules *manifest.EventReader) { r.countedEvents.Store(rules) }

// IsOtherMessage implements [wire.Options.IsOtherMessage]. A message that the rules cannot read may hold an event, so it
// is no other message.
func (r *Recorder) IsOtherMessage(link faults.Link, m *frame.Message) bool {
	rules := r.countedEvents.Load()
	if d := r.further[link.Server]; d != nil && rules != nil {
		rules = d.eventReader
	}
	isOfConsumer := link.Is(faults.Consumer) || r.Guests.IsLinkOfCalls(link.String())
	return rules != nil && !isOfConsumer && len(rules.Events(MessageOf(m))) == 0
}

// IsOfOtherOrder implements [wire.Options.IsOfOtherOrder]. An id that the app has chosen names no order yet.
func (r *Recorder) IsOfOtherOrder(call string, m *frame.Message) bool {
	_, order := manifest.SplitToken(call)
	events := r.EventsIn(m)
	return len(events) > 0 && !slices.ContainsFunc(events, func(e properties.Carried) bool {
		named := r.findOrder(e.Order)
		return named == "" || named == order
	})
}

// EventsIn returns the events of the trial that a message carries.
func (r *Recorder) EventsIn(m *frame.Message) []properties.Carried {
	events, _ := r.eventsWithTypesIn(m)
	return events
}

func (d *Destination) eventsWithTypesIn(m *frame.Message) (events []properties.Carried, types []string) {
	message := d.eventReader.Decode(MessageOf(m))
	if d.IsFromSetup != nil && d.IsFromSetup(message) {
		return nil, nil
	}
	for _, e := range d.eventReader.Events(message) {
		if e.Err == nil && e.Event {
			events, types = append(events, properties.Carried{Order: e.Order, EventID: e.ID}), append(types, e.Type)
		}
	}
	return events, types
}

// OrdersIn returns the orders of this trial that are mentioned in the text.
func (r *Recorder) OrdersIn(text string) []string {
	token, err := r.orderFinder.Find(text)
	if several, ok := errors.AsType[*manifest.AmbiguousError](err); ok {
		return several.Tokens
	}
	if token == "" {
		return nil
	}
	return []string{token}
}
