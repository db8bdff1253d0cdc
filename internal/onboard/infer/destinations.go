package infer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// FurtherMessage is a message that the publisher sent to an entry under the manifest's key destinations.
type FurtherMessage struct {
	Message
	Destination string
	// IsDuringRequest means that the app sent the message while it answered a request.
	IsDuringRequest bool
}

// Destination holds the keys of a further destination.
type Destination struct {
	Each, When, Order, ID, Type Key
	// Events is nil if each order had one event, and no other operation had any.
	Events map[string][]string
	// WhyNot says why the server seems to get no events. It is empty if it gets some.
	WhyNot string
	// HasIDOfOutbox means that the messages carry an id that the outbox stores.
	HasIDOfOutbox bool
	// Doubt says why Events may be incomplete, or is empty.
	Doubt string
}

// Rules returns the value of the key event.
func (d Destination) Rules() manifest.EventRules {
	return manifest.EventRules{Each: d.Each.Value, When: d.When.Value, Order: d.Order.Value, ID: d.ID.Value, Type: d.Type.Value}
}

// InferDestination works out the keys of a further destination. The argument committed is the manifest's query, which must find
// the orders as the messages name them.
func (s Seen) InferDestination(name string, byAnswer bool, committed string) (d Destination) {
	rows, hasRows := s.RowsByToken()
	if byAnswer {
		rows, hasRows = s.RowsByAnswer()
	}
	s.Messages, s.FirstOfOperations = nil, 0
	own := lists.Keep(s.FurtherMessages, func(m FurtherMessage) bool { return m.Destination == name })
	for _, m := range own {
		s.Messages = append(s.Messages, m.Message)
	}
	if !hasRows || len(s.Messages) == 0 {
		return Destination{WhyNot: "the publisher sent no message there"}
	}
	d.Each = s.findBundles(rows)
	messages := split(s.Messages, d.Each.Value)
	n, isNamed := s.findNaming(rows, messages)
	if !isNamed || n.column != rows.Column && s.committed(rows, n.column).Value != committed {
		return Destination{WhyNot: "no message named an order as the committed query does"}
	}
	d.Order = Key{n.field.Rule, fmt.Sprintf("This field held the value of %s.%s.", rows.Table.Name, n.column)}
	ids := idSearch{naming: n, outbox: s.pathOf(rows).outbox}
	switch d.HasIDOfOutbox = len(ids.ownIDs()) > 0; {
	case d.HasIDOfOutbox:
		d.ID, _ = ids.choose()
		d.ID.Why = "This value differed between events, and is stored in the outbox."
	case all(own, func(m FurtherMessage) bool { return m.IsDuringRequest }): // such as a check for fraud
		return Destination{WhyNot: "the request itself calls it, and not the outbox"}
	default: // no duplicate was provoked here, so only a stored id is known to stay the same
		d.ID, _ = ids.byOrder("")
		d.ID.Why = "No id of these messages was found in the outbox. If the receiver recognizes a duplicate by one, write it here."
	}
	events, others := s.separateOthers(rows, ids, d.ID.Value, messages, nil)
	d.When = findCondition(events, others)
	d.countEventsOfPlace(n.events, len(s.Orders))
	return d
}

func (d *Destination) countEventsOfPlace(events []event, orderCount int) {
	counts := make([]int, orderCount)
	for _, e := range events {
		counts[e.order]++
	}
	if slices.Min(counts) != slices.Max(counts) {
		d.Doubt = "the orders did not all send the same number of messages there"
	} else if counts[0] > 1 {
		d.Events = map[string][]string{manifest.OperationPlace: slices.Repeat([]string{manifest.OperationPlace}, counts[0])}
	}
}

// WithEventsAt returns the keys of a further destination with the events that each of the operations has sent there.
func (st *Study) WithEventsAt(name string, d Destination, operations []string) Destination {
	if d.Order.Value == "" {
		return d
	}
	at := *st
	at.seen.Messages, at.timelines = make([]Message, len(st.seen.FurtherMessages)), nil
	for i, m := range st.seen.FurtherMessages { // the messages of other destinations stay empty, so that the steps' counts fit
		if m.Destination == name {
			at.seen.Messages[i] = m.Message
		}
	}
	for _, t := range st.timelines {
		own := *t
		own.Steps = slices.Clone(t.Steps)
		for i, step := range own.Steps {
			own.Steps[i].FirstMessage = step.FirstFurtherMessage
		}
		at.timelines = append(at.timelines, &own)
	}
	found := at.Events(d.Rules(), operations)
	d.Type, d.Events, d.Doubt = found.Type, map[string][]string{}, ""
	for _, operation := range operations {
		if events := found.ByOperation[operation]; events.Doubt != "" {
			d.Doubt = "it is not clear which messages " + operation + " sends there"
		} else if events.Types != nil {
			d.Events[operation] = events.Types
		}
	}
	if len(d.Events) == 0 {
		d.Doubt = cmp.Or(d.Doubt, "no operation sent an event there")
	}
	return d
}
