package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// DeadLetter is an event in a dead-letter queue, or in a topic with that purpose.
type DeadLetter struct {
	Queue   string `json:"queue"`
	EventID string `json:"event_id"`
	// IsCopy means that a client has published the message there. Otherwise the broker has moved it.
	IsCopy bool `json:"copy,omitempty"`
}

// Parking tells which consumer has parked an event in a dead-letter queue, and whether the manifest accepts that. A dead
// letter names no consumer of the manifest, so the traffic has to show whose it is.
//
// Parking reads a history event by event. The zero value is ready to use.
type Parking struct {
	trial         *Trial
	hasFaultFired bool
	lettersByID   map[string][]DeadLetter
	handlings     map[programEvent]*handling
	unacked       map[deliveryKey][]*handling
}

type programEvent struct {
	program faults.Role
	eventID string
}

type deliveryKey struct {
	conn int
	tag  uint64
}

// handling is what one program has done with an event that it has received.
type handling struct {
	unackedCount   int
	wasRepublished bool
}

func (h *handling) mayHaveLeft(letter DeadLetter) bool {
	if h == nil {
		return false
	}
	if letter.IsCopy {
		return h.wasRepublished
	}
	return h.unackedCount > 0 || h.wasRepublished
}

// ParkingOf returns the parking at the end of a history.
func ParkingOf(events []Event) *Parking {
	p := &Parking{}
	for i := range events {
		p.Observe(&events[i])
	}
	return p
}

// Observe adds the next event of the history.
func (p *Parking) Observe(e *Event) {
	switch {
	case e.Trial != nil:
		*p = Parking{trial: e.Trial, handlings: map[programEvent]*handling{}, unacked: map[deliveryKey][]*handling{}}
	case p.trial == nil:
	case e.Fault != nil:
		p.hasFaultFired = p.hasFaultFired || e.Fault.What == FaultFired
	case e.Wire != nil && PassesBetween(e.Wire, faults.Consumer, faults.Broker):
		p.observeWire(e.Wire)
	case e.Ledger != nil && e.Ledger.Name == LedgerDeadLetters:
		p.lettersByID = map[string][]DeadLetter{}
		for _, letter := range e.Ledger.DeadLetters {
			p.lettersByID[letter.EventID] = append(p.lettersByID[letter.EventID], letter)
		}
	}
}

func (p *Parking) observeWire(w *Wire) {
	kind, delivery := label.KindOf(w.Label), deliveryKey{w.Conn, w.Tag}
	if kind == label.KindAck && (w.What == WireOneWay || w.What == WireRequest) {
		for _, h := range p.unacked[delivery] {
			h.unackedCount--
		}
		delete(p.unacked, delivery)
	}
	for _, event := range w.Carried() {
		key := programEvent{ProgramBehind(w), event.EventID}
		switch h := p.handlings[key]; {
		case kind.IsPublish() && h != nil:
			h.wasRepublished = true
		case w.What == WirePush, w.What == WireReply && kind == label.KindGet:
			if h == nil {
				h = &handling{}
			}
			h.unackedCount++
			p.handlings[key], p.unacked[delivery] = h, append(p.unacked[delivery], h)
		}
	}
}

// QueuesOf returns the queue in which a consumer has parked an event, or several if it may be any of them. The function
// lacksEffect tells which consumers still owe their effect for that event. One dead letter does not explain the missing
// effects of two consumers.
func (p *Parking) QueuesOf(eventID, consumer string, lacksEffect func(consumer string) bool) (queues []string) {
	letters := p.lettersByID[eventID]
	if len(letters) == 0 || !lacksEffect(consumer) {
		return nil
	}
	handlingBy := func(name string) *handling { return p.handlings[programEvent{p.trial.ProgramWith(name), eventID}] }
	suspects := slices.DeleteFunc(slices.Clone(p.trial.Consumers), func(name string) bool {
		return !lacksEffect(name) || !slices.ContainsFunc(letters, handlingBy(name).mayHaveLeft)
	})
	for _, letter := range letters {
		if len(suspects) <= len(letters) && handlingBy(consumer).mayHaveLeft(letter) {
			queues = append(queues, letter.Queue)
		}
	}
	slices.Sort(queues)
	return slices.Compact(queues)
}

// Accepts reports whether there are queues, and an event may end in each. Without a fault none may, because a consumer
// that parks every event has earned no pass.
func (p *Parking) Accepts(queues ...string) bool {
	isUnlisted := func(queue string) bool { return !slices.Contains(p.trial.DeadLetterQueues, queue) }
	return p.hasFaultFired && len(queues) > 0 && !slices.ContainsFunc(queues, isUnlisted)
}

// AcceptedQueues returns the accepted queues in which some consumer has parked an event, sorted.
func (p *Parking) AcceptedQueues() (queues []string) {
	for id, letters := range p.lettersByID {
		for _, letter := range letters {
			hasLeftIt := func(program faults.Role) bool { return p.handlings[programEvent{program, id}].mayHaveLeft(letter) }
			if p.Accepts(letter.Queue) && slices.ContainsFunc(p.trial.ConsumerPrograms(), hasLeftIt) {
				queues = append(queues, letter.Queue)
			}
		}
	}
	slices.Sort(queues)
	return slices.Compact(queues)
}
