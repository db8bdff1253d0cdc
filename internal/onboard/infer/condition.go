package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

var kindNamePattern = lazyregexp.New(`(?i)type|event|kind|pattern|name|action`)

// separateOthers divides the messages into those that a trial is to judge, and the others. The argument isFromOutbox may
// be nil. A message that has no row is judged too if it has an event's topic, order and id, because it is a dual write.
func (s Seen) separateOthers(rows OrderRows, ids idSearch, idRule string, messages []Message, isFromOutbox func(Message) bool) (events []event, others []Message) {
	events, hasOwnID := slices.Clone(ids.events), len(ids.ownIDs()) > 0
	for _, m := range messages {
		isLikeEvent := hasOwnID && (s.isTopicOfOperations(m.Topic) || slices.ContainsFunc(ids.events, func(e event) bool { return e.Topic == m.Topic }))
		if s.isReadable(m, rows, ids.naming, idRule) && (isFromOutbox == nil || isFromOutbox(m) || isLikeEvent) {
			events = append(events, event{Message: m})
		} else {
			others = append(others, m)
		}
	}
	// A heartbeat may have come only while the duplicate was awaited.
	others = append(others, lists.Keep(ids.repeat, func(m Message) bool { return find(ids.field.Rule, m) == "" })...)
	return events, lists.Keep(others, func(m Message) bool { return !isSameKind(ids.events, m) })
}

// isReadable reports whether the rules find an order and an id in the message.
func (s Seen) isReadable(m Message, rows OrderRows, n naming, idRule string) bool {
	value := find(n.field.Rule, m)
	// The rows of the earlier requests, with which the request was worked out, are orders too.
	named := s.inserts(func(c Change) bool {
		return c.Definition == rows.Table && (valueOf(c.Row, n.column) == value || valueOf(c.Row, rows.Column) == value)
	})
	isNamed := len(named) > 0 || s.orderNamedBy(rows, n.column, value) >= 0 || rows.others.orderOf(n.column, value) != ""
	return isNamed && find(idRule, m) != ""
}

// findCondition returns the condition that keeps the events and leaves out the other messages. Without it, such a
// message would be judged as an event, or make the verdict unknown.
func findCondition(events []event, others []Message) Key {
	if len(others) == 0 {
		return Key{}
	}
	why := fmt.Sprintf("The service also published %d messages that this condition leaves out.", len(others))
	likeliest := func(f fieldrule.Field) []bool {
		return []bool{f.Rule == "topic", f.Rule == "key", kindNamePattern.MatchString(f.Name), strings.HasPrefix(f.Rule, "body:")}
	}
	if f, ok := best(lists.Keep(constantFields(events), func(f fieldrule.Field) bool {
		return !strings.Contains(f.Value, brokers.GeneratedPrefix) && all(others, func(m Message) bool { return find(f.Rule, m) != f.Value })
	}), likeliest); ok {
		return Key{comparison(f, "=="), why}
	}
	// The events are of several kinds, or have the topic of this one trial. So the condition names the topics of the other messages.
	var conditions []string
	for _, m := range others {
		if slices.ContainsFunc(events, func(e event) bool { return e.Topic == m.Topic }) {
			return Key{Why: fmt.Sprintf("%d messages were no events of orders, and no field told them apart.", len(others))}
		}
		conditions = append(conditions, comparison(fieldrule.Field{Rule: "topic", Value: m.Topic}, "!="))
	}
	return Key{strings.Join(slices.Compact(slices.Sorted(slices.Values(conditions))), " and "), why}
}

func comparison(f fieldrule.Field, operator string) string {
	if !plainValuePattern.MatchString(f.Value) {
		f.Value = fmt.Sprintf("%q", f.Value)
	}
	return f.Rule + " " + operator + " " + f.Value
}

var plainValuePattern = lazyregexp.New(`^[\w./:-]+$`)

// constantFields returns the fields that have the same value in all events.
func constantFields(events []event) []fieldrule.Field {
	fields := fieldrule.List(events[0].Message)
	for _, e := range events {
		valueBy := finderIn(e.Message)
		fields = lists.Keep(fields, func(f fieldrule.Field) bool { return valueBy(f.Rule) == f.Value })
	}
	return fields
}

// isSameKind reports whether a message has the same fields as the orders' first events, and the same topic and type.
func isSameKind(events []event, m fieldrule.Message) bool {
	first, valueBy := firstOfEachOrder(events), finderIn(m)
	return all(fieldrule.List(first[0].Message), func(f fieldrule.Field) bool { return valueBy(f.Rule) != "" }) &&
		all(constantFields(first), func(f fieldrule.Field) bool {
			isKind := f.Rule == "topic" || f.Rule == "key" || kindNamePattern.MatchString(f.Name)
			return !isKind || valueBy(f.Rule) == f.Value
		})
}
