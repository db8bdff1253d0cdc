package ledger

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/properties"
)

// orderIndex finds the order that a value names. It caches its answers, because the ledgers are read many times.
type orderIndex struct {
	finder *manifest.OrderFinder

	mu    sync.Mutex
	cache map[string]lookup
}

type lookup struct {
	token string
	err   error
}

func newOrderIndex(finder *manifest.OrderFinder) *orderIndex {
	return &orderIndex{finder: finder, cache: map[string]lookup{}}
}

// find returns the token of the order that the value names, or an empty string. The error is a
// [*manifest.AmbiguousError].
func (o *orderIndex) find(value string) (string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n, known := o.cache[value]
	if !known {
		n.token, n.err = o.finder.Find(value)
		o.cache[value] = n
	}
	return n.token, n.err
}

// rowIDs maps the id of each committed row to the row's order. An id that several orders share maps to an empty
// string.
type rowIDs map[string]string

func (r rowIDs) add(id, order string) {
	if id == "" {
		return
	}
	if other, known := r[id]; known && other != order {
		order = ""
	}
	r[id] = order
}

// resolve returns the token of the order that an event names by its token, its UUID or its row id. A value that
// names no order is returned unchanged. The error is a [*manifest.AmbiguousError].
func (o *orderIndex) resolve(value string, ids rowIDs) (string, error) {
	token, err := o.find(value)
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
	// The value is ambiguous only if the row also belongs to an order of this trial. The first column of the
	// committed query may contain anything.
	if other, err := o.find(order); err == nil && other == order {
		return "", &manifest.AmbiguousError{Value: value, Tokens: []string{token, other}}
	}
	return token, nil
}

// logEntry converts an event in the broker's log. The entry is marked as unread if one of the manifest's rules
// fails on the event.
func (r *Reader) logEntry(from broker.Message, part int, e manifest.EventReading) properties.Message {
	m := properties.Message{Position: from.Sequence, Part: part, Partition: from.Partition, Stored: from.BrokerID}
	if e.Err == nil {
		_, err := r.orders.find(e.Order)
		e.Err = explainAmbiguity(err)
	}
	if e.Err != nil {
		m.Unread = e.Err.Error()
		return m
	}
	m.Order, m.EventID, m.Key, m.Sequence = e.Order, e.ID, e.Key, e.Sequence
	return m
}

// Token returns the token of the order that the value names. An ambiguous value is returned unchanged.
func (r *Reader) Token(value string) string {
	token, err := r.orders.resolve(value, r.rowIDs)
	if err != nil {
		return value
	}
	return token
}

// ResolveTokens replaces the names of orders in an event of the history with their tokens. The result is final
// only when all rows are known.
func (r *Reader) ResolveTokens(e properties.Event) {
	if w := e.Wire; w != nil {
		w.Order = r.Token(w.Order)
		for i := range w.More {
			w.More[i].Order = r.Token(w.More[i].Order)
		}
	}
	if e.Ledger == nil {
		return
	}
	for _, list := range [][]properties.Message{e.Ledger.Log, e.Ledger.Unroutable} {
		for i := range list {
			m := &list[i]
			token, err := r.orders.resolve(m.Order, r.rowIDs)
			if err != nil {
				*m = properties.Message{Position: m.Position, Part: m.Part, Unread: explainAmbiguity(err).Error()}
				continue
			}
			m.Order = token
		}
	}
}

// explainAmbiguity rewords a [*manifest.AmbiguousError] for an event that names several orders. It returns other
// errors unchanged.
func explainAmbiguity(err error) error {
	if ambiguous, ok := errors.AsType[*manifest.AmbiguousError](err); ok {
		return fmt.Errorf("the order rule finds %q, which names the orders %s", ambiguous.Value, strings.Join(ambiguous.Tokens, " and "))
	}
	return err
}

// HistoryWithTokens returns a copy of the history so far, in which the events of the broker's log name their
// orders by token.
func (r *Reader) HistoryWithTokens() []properties.Event {
	events := slices.Clone(r.Recorder.History())
	for i, e := range events {
		if e.Ledger == nil || e.Ledger.Name != properties.LedgerLog {
			continue
		}
		reading := *e.Ledger // a copy, because later rows may assign an event to another order
		reading.Log, reading.Unroutable = slices.Clone(reading.Log), slices.Clone(reading.Unroutable)
		events[i].Ledger = &reading
		r.ResolveTokens(events[i])
	}
	return events
}
