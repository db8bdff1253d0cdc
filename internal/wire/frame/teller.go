package frame

// Teller numbers the exchanges of a conversation, and collects the events of the frame that is being
// read in memory that each direction uses again. The zero value is ready.
type Teller struct {
	// Exchanges is the number that was given last.
	Exchanges uint64
	// Events are those of the frame so far.
	Events []Event

	scratch [2][]Event
}

// Collect returns what read tells of a frame, as [Conversation.Read] does. A frame of which it tells
// nothing is a part.
func (t *Teller) Collect(dir Direction, read func() error) ([]Event, error) {
	clear(t.scratch[dir])
	t.Events = t.scratch[dir][:0]
	if err := read(); err != nil {
		return nil, err
	}
	if len(t.Events) == 0 {
		t.Tell(Event{Kind: Part})
	}
	t.scratch[dir] = t.Events
	return t.Events, nil
}

// Tell adds an event. What it returns is good until the next one is added.
func (t *Teller) Tell(e Event) *Event {
	t.Events = append(t.Events, e)
	return &t.Events[len(t.Events)-1]
}

// Begin tells an event with the next number.
func (t *Teller) Begin(k Kind, label string, m *Message) *Event {
	t.Exchanges++
	return t.Tell(Event{Kind: k, Exchange: t.Exchanges, Label: label, Message: m})
}
