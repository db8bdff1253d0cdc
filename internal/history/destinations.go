package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A trial with several destinations has one history. Code that waits or plans reads all of it, and [ServerOf] lets it take every
// destination for the broker. Code that judges or explains reads the result of [At], which has only one.

// Destination is one of the several places to which a trial's events go.
type Destination struct {
	// Server is [faults.Broker] for the first one.
	Server faults.Server `json:"server"`
	Kind   brokers.Kind  `json:"kind"`
	// Events has the types that each operation owes a further destination. Those for the first are in [Operation.Events].
	Events map[string][]string `json:"events,omitempty"`
}

// Due returns a call's operation with the events that it owes this further destination. The argument is nil for a plain order.
func (d Destination) Due(o *Operation) *Operation {
	due := *cmp.Or(o, &Operation{Name: OpPlace, MustCommit: true})
	due.Events, due.AreEventsUnlisted = d.Events[due.Name], false
	return &due
}

// FurtherDestinations returns the destinations after the first.
func FurtherDestinations(t *Trial) []Destination {
	return t.Destinations[min(1, len(t.Destinations)):]
}

// DestinationAt returns the destination with this server. In a trial with only one, it has just the kind [Trial.Destination].
func DestinationAt(t *Trial, s faults.Server) Destination {
	for _, d := range slices.Concat(t.Destinations, t.Called) {
		if d.Server == s {
			return d
		}
	}
	return Destination{Kind: t.Destination}
}

// NounOf returns what messages call a destination.
func NounOf(t *Trial, s faults.Server) brokers.Noun {
	if name := s.DestinationName(); name != "" {
		return brokers.Noun(fmt.Sprintf("destination %q", name))
	}
	return brokers.Of(DestinationAt(t, faults.Broker).Kind).Noun
}

// IsAtFurtherDestination reports whether [At] has narrowed the history to another destination than the first.
func IsAtFurtherDestination(t *Trial) bool { return t.Focus.DestinationName() != "" }

const ledgerSeparator = " of "

// LedgerOf returns the name that [LedgerLog] or [LedgerOverlooked] has for a further destination.
func LedgerOf(name string, s faults.Server) string { return name + ledgerSeparator + string(s) }

// SplitNameOf is the inverse of [LedgerOf]. The server of any other ledger is [faults.Broker].
func SplitNameOf(l *Ledger) (name string, of faults.Server) {
	name, rest, _ := strings.Cut(l.Name, ledgerSeparator)
	return name, cmp.Or(faults.Server(rest), faults.Broker)
}

// BaseNameOf returns the ledger's name without its destination.
func BaseNameOf(l *Ledger) string {
	name, _ := SplitNameOf(l)
	return name
}

// At returns the history as if the server were the only destination. The events of the others lose their kind and their content,
// so that all numbers stay the same. All faults remain. An empty server means the first destination.
func At(h []Event, s faults.Server) []Event {
	if len(h) == 0 || h[0].Trial == nil {
		return h
	}
	if t := h[0].Trial; len(t.Destinations) == 0 || t.Focus != "" {
		return h
	}
	d, narrowed := DestinationAt(h[0].Trial, cmp.Or(s, faults.Broker)), slices.Clone(h)
	for i, e := range h {
		switch {
		case !d.sees(e):
			narrowed[i] = Event{Seq: e.Seq, At: e.At}
		case e.Trial != nil:
			narrowed[i].Trial = d.narrowHeader(*e.Trial)
		case d.Server == faults.Broker:
		case e.Call != nil:
			narrowed[i].Call = d.narrowCall(*e.Call)
		case e.Ledger != nil:
			narrowed[i].Ledger = narrowReading(*e.Ledger)
		}
	}
	return narrowed
}

// sees reports whether an event belongs to no other destination. The consumers belong to the first.
func (d Destination) sees(e Event) bool {
	switch {
	case e.Wire != nil && IsOfCalls(e.Wire):
		return d.Server == faults.Broker
	case e.Wire != nil:
		return ServerOf(e.Wire.Link) != faults.Broker || ExactServerOf(e.Wire.Link) == d.Server
	case e.Ledger != nil:
		name, of := SplitNameOf(e.Ledger)
		return of == d.Server || !slices.Contains([]string{LedgerLog, LedgerOverlooked, LedgerBroker, LedgerState, LedgerDeadLetters}, name)
	}
	return true
}

func (d Destination) narrowHeader(t Trial) *Trial {
	if t.Focus = d.Server; d.Server == faults.Broker {
		return &t
	}
	if t.Destination = ""; brokers.Of(d.Kind).IsFinal {
		t.Destination = d.Kind
	}
	t.Consumers, t.Programs, t.Footprints, t.StateKeeper = nil, nil, nil, ""
	t.Roles = slices.DeleteFunc(slices.Clone(t.Roles), func(role string) bool { return faults.Role(role).Base() == faults.Consumer })
	if t.Baseline != nil {
		b := *t.Baseline
		b.Each, b.Events, b.ConsumerOutboxes = 0, map[string]int{}, nil
		for token := range t.Baseline.Events {
			operation, _ := manifest.SplitToken(token)
			b.Events[token] = len(d.Events[cmp.Or(operation, OpPlace)])
		}
		t.Baseline = &b
	}
	return &t
}

// narrowCall leaves a plain order as it is, if it owes the one event that the rules expect anyway.
func (d Destination) narrowCall(c Call) *Call {
	if c.Operation != nil || !slices.Equal(d.Events[OpPlace], []string{AnyType}) {
		c.Operation = d.Due(c.Operation)
		c.Operation.Order = cmp.Or(c.Operation.Order, c.Order)
	}
	return &c
}

// narrowReading drops what a reading says about the first destination's events.
func narrowReading(l Ledger) *Ledger {
	l.Name, l.Applied, l.UnequalCopies, l.Committed = BaseNameOf(&l), nil, nil, slices.Clone(l.Committed)
	for i := range l.Committed {
		l.Committed[i].HasNoEvent = false
	}
	return &l
}

// RefusalOfMail returns the trial's only fault, if that has made a mail server refuse a mail, and otherwise nil.
func (v *View) RefusalOfMail() *Event {
	if len(v.Faults) != 1 || v.Faults[0].Kind != faults.Refuse || v.Faults[0].Fired == nil {
		return nil
	}
	at := ExactServerOf(v.Faults[0].On)
	if at.Base() != faults.Broker || !brokers.Of(DestinationAt(v.Trial, at).Kind).TakesMail {
		return nil
	}
	return v.Faults[0].Fired
}
