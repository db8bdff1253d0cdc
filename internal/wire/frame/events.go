package frame

// EventBuffer collects the events of the current frame and assigns numbers to new requests. It reuses one slice
// for each direction. The zero value is ready to use.
type EventBuffer struct {
	// LastExchangeID is the number of the latest exchange.
	LastExchangeID uint64
	// Events are the events of the current frame so far.
	Events []Event

	reusableSlices [2][]Event
}

// Collect calls the function read and returns the events that this function added to the buffer. If the function
// added no event, Collect returns one event of the kind [Part].
func (t *EventBuffer) Collect(dir Direction, read func() error) ([]Event, error) {
	clear(t.reusableSlices[dir])
	t.Events = t.reusableSlices[dir][:0]
	if err := read(); err != nil {
		return nil, err
	}
	if len(t.Events) == 0 {
		t.Add(Event{Kind: Part})
	}
	t.reusableSlices[dir] = t.Events
	return t.Events, nil
}

// Add adds an event. The returned pointer is valid until the next event is added.
func (t *EventBuffer) Add(e Event) *Event {
	t.Events = append(t.Events, e)
	return &t.Events[len(t.Events)-1]
}

// BeginExchange adds an event that starts the next exchange.
func (t *EventBuffer) BeginExchange(k Kind, label string, m *Message) *Event {
	t.LastExchangeID++
	return t.Add(Event{Kind: k, Exchange: t.LastExchangeID, Label: label, Message: m})
}

// AddDestinations sets the destinations of the current frame's first event. If there is no event, it adds a [Part].
func (t *EventBuffer) AddDestinations(list []Destination) {
	if len(list) == 0 {
		return
	}
	if len(t.Events) == 0 {
		t.Add(Event{Kind: Part})
	}
	t.Events[0].Destinations = list
}
