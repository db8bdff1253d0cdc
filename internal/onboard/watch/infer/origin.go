package infer

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// findOutboxEvents tells the outbox's events from other messages about an order, such as an audit trail, for which
// nobody has promised a delivery. It takes the surest sign that some messages of the orders show. The result isEvent is
// nil if there is no such sign.
func (s Seen) findOutboxEvents(rows OrderRows, outbox []Change, messages []Message, each string) (n naming, isEvent func(Message) bool) {
	stored := s.inserts(func(c Change) bool { return len(outbox) > 0 && c.Table == outbox[0].Table })
	ids, ofRelay := s.idsOf(stored, rows.Table), split(s.RelayMessages, each)
	hasID := func(m Message) bool {
		return slices.ContainsFunc(fieldrule.List(m), func(f fieldrule.Field) bool { return slices.Contains(ids, f.Value) })
	}
	hasPayload := func(m Message) bool {
		names := fieldNamesIn(m.Body)
		return slices.ContainsFunc(stored, func(c Change) bool {
			return slices.ContainsFunc(c.Row, func(column outboxrow.Column) bool { return isPayloadOf(column, m, names) })
		})
	}
	// A message that the consumer gets is the event, whatever else the outbox has for the order.
	delivered := split(s.Delivered, each)
	isDelivered := func(m Message) bool {
		return slices.ContainsFunc(delivered, func(other Message) bool { return slices.Equal(m.Body, other.Body) })
	}
	for _, sign := range []func(Message) bool{
		func(m Message) bool { return isDelivered(m) && (hasPayload(m) || hasID(m)) },
		func(m Message) bool { return hasPayload(m) && hasID(m) },
		hasPayload,
		hasID,
		func(m Message) bool {
			return slices.ContainsFunc(ofRelay, func(other Message) bool { return isSameMessage(m, other) })
		},
		func(Message) bool { return s.OrderRule != "" },
	} {
		isEvent = func(m Message) bool { return sign(m) && (s.OrderRule == "" || find(s.OrderRule, m) != "") }
		if n, ok := s.findNaming(rows, keep(messages, isEvent)); ok {
			return n, isEvent
		}
	}
	n, _ = s.findNaming(rows, messages)
	return n, nil
}

// idsOf returns the values that identify one of the outbox's rows, and that no row of an order has too.
func (s Seen) idsOf(outbox []Change, orders *Table) (ids []string) {
	rowCountByValue := map[string]int{}
	for _, c := range slices.Concat(outbox, s.inserts(func(c Change) bool { return c.Table == orders })) {
		for _, value := range slices.Compact(slices.Sorted(slices.Values(valuesIn(c.Row)))) {
			rowCountByValue[value]++
		}
	}
	for _, c := range outbox {
		for _, column := range keep(c.Row, canBeID) {
			if rowCountByValue[column.Value] == 1 && slices.Contains(c.Table.Unique, column.Name) {
				ids = append(ids, column.Value)
			}
		}
	}
	return ids
}

// isPayloadOf reports whether a message has the column's bytes, or all fields of its document. Only the names of the
// fields are compared, because a relay may write a number or a time in another way.
func isPayloadOf(column outboxrow.Column, m Message, namesInBody []string) bool {
	if !(outboxrow.Row{column}).HasDocument() {
		return len(m.Body) > 0 && (column.Value == string(m.Body) || column.Type == "bytea" && column.Value == fmt.Sprintf(`\x%x`, m.Body))
	}
	names := fieldNamesIn([]byte(column.Value))
	return len(names) > 0 && all(names, func(name string) bool { return slices.Contains(namesInBody, name) })
}

func fieldNamesIn(body []byte) (names []string) {
	for _, f := range fieldrule.List(Message{Body: body}) {
		if f.Rule != "body" {
			names = append(names, plainName(f.Name))
		}
	}
	return names
}

func isSameMessage(a, b Message) bool {
	return a.Topic == b.Topic && a.Key == b.Key && slices.Equal(a.Body, b.Body)
}
