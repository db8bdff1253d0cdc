package frame

// EventBuffer collects the events of the current frame and assigns numbers to new requests. It reuses one slice
// for each direction. The zero value is ready to use.
type EventBuffer struct {
	// Exchanges is the number of the latest exchange.
	Exchanges uint64
	// Events are the events of the current frame so far.
	Events []Event

	scratch [2][]Event
}

// Collect calls read and returns the events that read added. If read added no event, Collect returns one event of
// the kind [Part].
func (t *EventBuffer) Collect(dir Direction, read func() error) ([]Event, error) {
	clear(t.scratch[dir])
	t.Events = t.scratch[dir][:0]
	if err := read(); err != nil {
		return nil, err
	}
	if len(t.Events) == 0 {
		t.Add(Event{Kind: Part})
	}
	t.scratch[dir] = t.Events
	return t.Events, nil
}

// Add adds an event. The returned pointer is valid until the next event is added.
func (t *EventBuffer) Add(e Event) *Event {
	t.Events = append(t.Events, e)
	return &t.Events[len(t.Events)-1]
}

// Begin adds an event that starts the next exchange.
func (t *EventBuffer) Begin(k Kind, label string, m *Message) *Event {
	t.Exchanges++
	return t.Add(Event{Kind: k, Exchange: t.Exchanges, Label: label, Message: m})
}
