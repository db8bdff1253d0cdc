package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// orderIndex finds the order that a value refers to. The results are cached, because the ledgers are read many
// times.
type orderIndex struct {
	finder *manifest.OrderFinder
	// rowIDs has the ids of the rows that the trial has committed as its keys.
	rowIDs sync.Map

	mu            sync.Mutex
	resultByValue map[string]orderLookupResult
}

type orderLookupResult struct {
	token string
	err   error
}

func newOrderIndex(finder *manifest.OrderFinder) *orderIndex {
	return &orderIndex{finder: finder, resultByValue: map[string]orderLookupResult{}}
}

// findOrderToken returns the token (such as "o1") of the order that the value refers to, or an empty string. The
// error is a [*manifest.AmbiguousError].
func (o *orderIndex) findOrderToken(value string) (string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n, known := o.resultByValue[value]
	if !known {
		n.token, n.err = o.finder.Find(value)
		o.resultByValue[value] = n
	}
	return n.token, n.err
}

func (o *orderIndex) addName(name, token string) (isNew bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.resultByValue, name)
	return o.finder.AddName(name, token)
}

// orderByRowID is a map from the id of each committed row to the row's order. If several orders share an id, the value
// for that id is an empty string.
type orderByRowID map[string]string

func (r orderByRowID) add(id, order string) {
	if id == "" {
		return
	}
	if other, known := r[id]; known && other != order {
		order = ""
	}
	r[id] = order
}

// resolveOrderToken returns the token (such as "o1") of the order that the value refers to. The value may be the
// order's token, its UUID or its row id. A value that refers to no order is returned unchanged. The error is a
// [*manifest.AmbiguousError].
func (o *orderIndex) resolveOrderToken(value string, ids orderByRowID) (string, error) {
	token, err := o.findOrderToken(value)
	if err != nil {
		return "", err
	}
	order := ids[value]
	switch {
	case token == "" && order == "":
		return value, nil
	case token == "":
		return order, nil
	case order == "" || order == token:
		return token, nil
	}
	// The value is ambiguous only if the row with this id also belongs to an order of this trial. This check is
	// needed because the first column of the manifest's `committed` query may contain any value.
	if other, err := o.findOrderToken(order); err == nil && other == order {
		return "", &manifest.AmbiguousError{Value: value, Tokens: []string{token, other}}
	}
	return token, nil
}

// toLogEntry converts an event in the broker's log to its form in the history. If one of the manifest's rules cannot
// parse the event, the entry's Unread field holds the error.
func (r *Reader) toLogEntry(from broker.Message, part int, e manifest.EventReading) properties.Message {
	m := properties.Message{Position: from.Sequence, Part: part, Partition: from.Partition, Stored: from.BrokerID}
	if from.ReachedOnlyHarness {
		m.UnqueuedAt = from.Topic
	}
	if e.Err == nil {
		_, err := r.orders.findOrderToken(e.Order)
		e.Err = explainAmbiguousOrderError(err)
	}
	if e.Err != nil {
		m.Unread = e.Err.Error()
		return m
	}
	m.Order, m.EventID, m.Key, m.Sequence, m.Type, m.RepeatKey = e.Order, e.ID, e.Key, e.Sequence, e.Type, e.RepeatKey
	return m
}

// overlookedIn returns an entry for each part of the message that names an order, and that the rules do not read.
func (r *Reader) overlookedIn(from broker.Message, decoded manifest.Message) (list []properties.Message) {
	for _, o := range r.EventReader.Overlooked(decoded, r.OrderFinder, r.OrderToken) {
		fix := "if the body holds several events, set event.format so that it becomes JSON, and event.each to their array"
		if o.Array != "" {
			fix = fmt.Sprintf("if that array holds events, set event.each to '%s', and write the other rules for one element", o.Array)
		}
		list = append(list, properties.Message{Position: from.Sequence, Order: o.Order, Unread: cmp.Or(o.Array, "the body") + " is not read: " + fix})
	}
	return list
}

// OrderToken returns the token (such as "o1") of the order that the value refers to. An ambiguous value is returned
// unchanged.
func (r *Reader) OrderToken(value string) string {
	token, err := r.orders.resolveOrderToken(value, r.orderByRowID)
	if err != nil || r.Operations.isToken(value) {
		return value
	}
	return token
}

// ResolveOrderTokens replaces each reference to an order in the event with the order's token, such as "o1". The result
// is final only after all committed rows have been read.
func (r *Reader) ResolveOrderTokens(e properties.Event) {
	if e.Wire != nil {
		r.resolveTokensOfWire(e.Wire, e.Wire)
	}
	if e.Ledger == nil {
		return
	}
	_, destination := history.SplitNameOf(e.Ledger)
	for _, list := range [][]properties.Message{e.Ledger.Log, e.Ledger.Unroutable, e.Ledger.Overlooked} {
		for i := range list {
			m := &list[i]
			token, err := r.orders.resolveOrderToken(m.Order, r.orderByRowID)
			if err == nil && m.Unread == "" {
				token = r.at(destination).tokenOfEvent(m.Order, m.EventID, m.Type)
			}
			if err != nil {
				*m = properties.Message{Position: m.Position, Part: m.Part, Unread: explainAmbiguousOrderError(err).Error()}
				continue
			}
			m.Order = token
		}
	}
}

// explainAmbiguousOrderError rewords a [*manifest.AmbiguousError] for an event that names several orders. It returns other
// errors unchanged.
func explainAmbiguousOrderError(err error) error {
	if ambiguous, ok := errors.AsType[*manifest.AmbiguousError](err); ok {
		return fmt.Errorf("the order rule finds %q, which names the orders %s", ambiguous.Value, strings.Join(ambiguous.Tokens, " and "))
	}
	return err
}

// HistoryWithOrderTokens returns a copy of the history so far. In the copy, the messages on the wire and in the broker's log refer to
// their orders by tokens such as "o1".
func (r *Reader) HistoryWithOrderTokens() []properties.Event {
	events := slices.Clone(r.Recorder.History())
	for i, e := range events { // these are copies, because later rows may assign an event to another order
		switch {
		case e.Wire != nil && (e.Wire.Order != "" || len(e.Wire.More) > 0):
			w := *e.Wire
			w.More = slices.Clone(w.More)
			r.resolveTokensOfWire(&w, e.Wire)
			events[i].Wire = &w
		case e.Ledger != nil && e.Ledger.Name == properties.LedgerLog:
			reading := *e.Ledger
			reading.Log, reading.Unroutable = slices.Clone(reading.Log), slices.Clone(reading.Unroutable)
			events[i].Ledger = &reading
			r.ResolveOrderTokens(events[i])
		}
	}
	return events
}

// resolveTokensOfWire changes w, which may be a copy of the recorded event.
func (r *Reader) resolveTokensOfWire(w, recorded *properties.Wire) {
	at := r.at(history.ExactServerOf(w.Link))
	w.Order = at.tokenOfEvent(w.Order, w.EventID, r.Recorder.EventType(recorded, 0))
	for i := range w.More {
		w.More[i].Order = at.tokenOfEvent(w.More[i].Order, w.More[i].EventID, r.Recorder.EventType(recorded, i+1))
	}
}

// withOrderNames returns the deliveries with all that the ledgers know of their orders.
func (r *Reader) withOrderNames(deliveries []footprint.Delivery) []footprint.Delivery {
	rowIDByOrder, tokenByEventID := map[string]string{}, map[string]string{}
	for id, order := range r.orderByRowID {
		rowIDByOrder[order] = id
	}
	for _, m := range r.LastSnapshot.BrokerLog {
		tokenByEventID[m.EventID] = r.OrderToken(m.Order)
	}
	list := slices.Clone(deliveries)
	for i, d := range list {
		order := r.OrderToken(d.OrderNames[0])
		list[i].OrderNames = []string{order, d.OrderNames[0], manifest.UUID(order), manifest.Number(order), rowIDByOrder[order]}
		if r.isOfRoute() {
			list[i].RowKeys = r.Commits.Route.Attribution().KeysOf(order)
		}
		list[i].IsSuperseded = r.Operations.isSuperseded(tokenByEventID[d.ID])
		list[i].MayHaveNoEffect = r.Operations.isOvertaken(tokenByEventID[d.ID])
	}
	return list
}

// isSuperseded reports whether another call on the order has committed after this one, or in a race with it.
func (o *Operations) isSuperseded(token string) bool {
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	c := o.callByToken[token]
	return c != nil && slices.ContainsFunc(o.callsByOrder[c.Order], func(other *operationCall) bool {
		mayBeLater := other.creditedAt >= c.creditedAt || !c.MustCommit && !other.createsOrder()
		return other != c && other.isCommitted && mayBeLater
	})
}
