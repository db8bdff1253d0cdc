package infer

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// findOutboxEvents tells the outbox's events from other messages about an order, such as an audit trail, for which
// nobody has promised a delivery. It takes the surest sign that some messages of the orders show. The result isEvent is
// nil if there is no such sign.
func (s Seen) findOutboxEvents(rows OrderRows, outbox []Change, messages []Message, each string) (n naming, isEvent func(Message) bool) {
	stored := s.inserts(func(c Change) bool { return len(outbox) > 0 && c.Definition == outbox[0].Definition })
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
	// One consumer relies on what another one publishes, with or without an outbox.
	ofConsumers := split(s.ConsumerMessages, each)
	isStepOfSaga := func(m Message) bool {
		return isDelivered(m) && slices.ContainsFunc(ofConsumers, func(other Message) bool { return isSameMessage(m, other) })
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
		hasSign := func(m Message) bool { return sign(m) && (s.OrderRule == "" || find(s.OrderRule, m) != "") }
		if n, ok := s.findNaming(rows, lists.Keep(messages, hasSign)); ok {
			isEvent = func(m Message) bool { return hasSign(m) || isStepOfSaga(m) }
			return s.withFurtherFields(n, rows, lists.Keep(messages, isEvent)), isEvent
		}
	}
	// Nothing ties these messages to the outbox, and handlers explain what the outbox is for.
	if mayBeUnrelated := s.MayBeCache && len(s.Programs) == 0 && s.isWorkedOff(outbox); mayBeUnrelated && s.studyOf(rows, nil).Handlers().AreKnown() {
		return naming{}, nil
	}
	n, _ = s.findNaming(rows, messages)
	return n, nil
}

// isWorkedOff tells an outbox from a table that merely holds documents, such as an audit trail or a record of calls.
func (s Seen) isWorkedOff(rows []Change) bool {
	return len(rows) > 0 && (isOutbox(rows[0].Definition) || s.pending(path{outbox: rows}).Value != "")
}

// withFurtherFields widens a naming to the events that have their order in another field, or name it by its other id.
func (s Seen) withFurtherFields(n naming, rows OrderRows, messages []Message) naming {
	for n = s.namingBy(n.field, n.column, rows, messages); s.OrderRule == ""; {
		other, found := s.findNamingAmong(fieldrule.List, rows, lists.Keep(messages, func(m Message) bool {
			return all(n.events, func(e event) bool { return !isSameMessage(e.Message, m) })
		}))
		if !found || other.field.Rule == "body" {
			break
		}
		widest := n
		// An event may have both fields, of which one holds the id of something else.
		for _, rule := range []string{other.field.Rule, other.field.Rule + " or " + n.field.Rule, n.field.Rule + " or " + other.field.Rule} {
			for _, column := range []string{n.column, other.column} {
				if wider := s.namingBy(fieldrule.Field{Rule: rule, Name: n.field.Name}, column, rows, messages); len(wider.events) > len(widest.events) {
					widest = wider
				}
			}
		}
		if len(widest.events) == len(n.events) {
			break
		}
		n = widest
	}
	return n
}

// namingBy returns the events in which the field holds an order's token, or its value in the column. A trial reads both.
func (s Seen) namingBy(f fieldrule.Field, column string, rows OrderRows, messages []Message) naming {
	n := naming{field: f, column: column, orders: rows}
	for _, m := range messages {
		order := s.orderNamedBy(rows, column, find(f.Rule, m))
		if order < 0 && rows.AnswerRule == "" {
			order = s.orderNamedBy(rows, rows.Column, find(f.Rule, m))
		}
		// The mails for two orders may differ only in a header.
		if order >= 0 && all(n.events, func(e event) bool { return e.order != order || !isSameMessage(e.Message, m) }) {
			n.events = append(n.events, event{m, order})
		}
	}
	return n
}

// idsOf returns the values that identify one of the outbox's rows, and that no row of an order has too.
func (s Seen) idsOf(outbox []Change, orders *Table) (ids []string) {
	rowCountByValue := map[string]int{}
	for _, c := range slices.Concat(outbox, s.inserts(func(c Change) bool { return c.Definition == orders })) {
		for _, value := range slices.Compact(slices.Sorted(slices.Values(valuesIn(c.Row)))) {
			rowCountByValue[value]++
		}
	}
	for _, c := range outbox {
		for _, column := range lists.Keep(c.Row, canBeID) {
			if rowCountByValue[column.Value] == 1 && slices.Contains(c.Definition.Unique, column.Name) {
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
