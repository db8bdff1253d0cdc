package infer

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/manifest/fieldrule"
)

// Keys are the keys of a manifest that follow from the orders' rows and messages.
type Keys struct {
	Committed, Pending    Key
	Each, When, Order, ID Key
	Applied               Key
	Consumers             []string
	// Handlers is the query for the effects of HandlerNames. Both are found only if no message names an order.
	Handlers     Key
	HandlerNames []string
	// Finding says that the events have no id of their own which stays the same. It is empty if they have one.
	Finding string
	// OrdersWithEvent is the number of orders that a message has named.
	OrdersWithEvent int
}

// event is a message, or an element of a message, that names one of the orders.
type event struct {
	fieldrule.Message
	order int
}

// naming says that a rule finds the value of a column of the order's row in an event.
type naming struct {
	field  fieldrule.Field
	column string
	events []event
}

// Infer works out the keys. The argument byAnswer says that the orders are named by the ids in their answers.
func (s Seen) Infer(byAnswer bool) (k Keys) {
	rows, ok := s.RowsByToken()
	if byAnswer {
		rows, ok = s.RowsByAnswer()
	}
	if !ok {
		return k
	}
	outbox := s.outboxRows(rows)
	k.Committed, k.Pending = s.committed(rows, rows.Column), s.pending(outbox)
	k.Each = s.findBundles(rows)
	messages := split(s.Messages, k.Each.Value)
	n, ok := s.findNaming(rows, messages)
	if !ok {
		k.Order.Why = fmt.Sprintf("No field of the %d messages held the order's token, or a value of its row in %s.", len(messages), rows.Table.Name)
		if len(messages) == 0 {
			k.Order.Why = "No message was published."
		}
		k.ID.Why = "No event of an order was seen."
		s.findHandlers(&k, rows, outbox)
		return k
	}
	k.Committed, k.OrdersWithEvent = s.committed(rows, n.column), len(firstOfEachOrder(n.events))
	k.Order = Key{n.field.Rule, fmt.Sprintf("In each order's event, this field held the value of %s.%s.", rows.Table.Name, n.column)}
	// An order's later events may come from other code, and lack the id of its first event.
	ids := idSearch{naming: n, outbox: outbox, repeat: split(s.Repeat, k.Each.Value)}
	if first := firstOfEachOrder(n.events); len(ids.ownIDs()) == 0 && len(first) < len(n.events) {
		ids.events = first
		if len(ids.ownIDs()) == 0 {
			ids.events = n.events
		}
	}
	k.ID, k.Finding = ids.choose()
	k.When = s.findCondition(rows, n, ids.events, messages, k.ID.Value)
	s.findEffects(&k, ids.naming)
	return k
}

// findNaming finds the field by which the events name their orders. It prefers a field that more events have, and then
// one that holds the token: an event of an order that was rolled back has no row whose id could be looked up.
func (s Seen) findNaming(rows OrderRows, messages []fieldrule.Message) (naming, bool) {
	var found []naming
	mostEvents := 0
	for _, column := range rows.idColumns() {
		for _, m := range messages {
			for _, f := range fieldrule.List(m) {
				isKnown := slices.ContainsFunc(found, func(n naming) bool { return n.column == column && n.field.Rule == f.Rule })
				if isKnown || s.orderNamedBy(rows, column, f.Value) < 0 {
					continue
				}
				n := naming{field: f, column: column}
				for _, m := range messages {
					isRepeat := slices.ContainsFunc(n.events, func(e event) bool { return e.Topic == m.Topic && e.Key == m.Key && bytes.Equal(e.Body, m.Body) })
					if order := s.orderNamedBy(rows, column, find(f.Rule, m)); order >= 0 && !isRepeat {
						n.events = append(n.events, event{m, order})
					}
				}
				found, mostEvents = append(found, n), max(mostEvents, len(n.events))
			}
		}
	}
	return best(found, func(n naming) []bool {
		name := plainName(n.field.Name)
		return []bool{
			len(firstOfEachOrder(n.events)) == len(s.Orders), n.field.Rule != "body", len(n.events) == mostEvents, n.column == rows.Column,
			!strings.Contains(n.field.Rule, "["), name == plainName(n.column) || strings.Contains(name, "order") || strings.Contains(name, "aggregate"),
		}
	})
}

// orderNamedBy returns the index of the order that a value names by the column, or -1.
func (s Seen) orderNamedBy(rows OrderRows, column, value string) int {
	if column == rows.Column && rows.AnswerRule == "" {
		return slices.IndexFunc(s.Orders, func(o Order) bool { return hasToken(value, o.Token) })
	}
	return slices.Index(rows.values(column), value)
}

func firstOfEachOrder(events []event) (first []event) {
	for _, e := range events {
		if !slices.ContainsFunc(first, func(f event) bool { return f.order == e.order }) {
			first = append(first, e)
		}
	}
	return first
}

var firstIndexPattern = regexp.MustCompile(`^(body:\$.*?)\[\d+\]`)

// findBundles returns the rule for the array of events, if the body is an array or if one message names several orders.
func (s Seen) findBundles(rows OrderRows) Key {
	for _, m := range s.Messages {
		orderByArray := map[string]int{}
		for _, f := range fieldrule.List(m) {
			array := firstIndexPattern.FindStringSubmatch(f.Rule)
			for _, column := range rows.idColumns() {
				order := s.orderNamedBy(rows, column, f.Value)
				if array == nil || order < 0 {
					continue
				}
				if other, has := orderByArray[array[1]]; has && other != order || array[1] == "body:$" {
					return Key{array[1], "A message held its events in this array."}
				}
				orderByArray[array[1]] = order
			}
		}
	}
	return Key{}
}

// split returns the events of the messages. The rule each finds their array, and may be empty.
func split(messages []Message, each string) (events []fieldrule.Message) {
	array, noArray := fieldrule.CompileArray(each)
	for _, m := range messages {
		elements := []*fieldrule.Input{{Message: m}}
		if noArray == nil {
			if inArray, err := array.ArrayElements(elements[0]); err == nil {
				elements = inArray
			}
		}
		for _, e := range elements {
			events = append(events, e.Message)
		}
	}
	return events
}

var kindNamePattern = regexp.MustCompile(`(?i)type|event|kind|pattern|name|action`)

// findCondition returns the condition that leaves out the messages which are no events of orders, or which the id's rule
// cannot read. Without it, such a message would make the verdict unknown.
func (s Seen) findCondition(rows OrderRows, n naming, events []event, messages []fieldrule.Message, idRule string) Key {
	others := keep(messages, func(m fieldrule.Message) bool {
		value := find(n.field.Rule, m)
		// The rows of the earlier requests, with which the request was worked out, are orders too.
		named := s.inserts(func(c Change) bool { return c.Table == rows.Table && valueOf(c.Row, n.column) == value })
		return len(named) == 0 && s.orderNamedBy(rows, n.column, value) < 0 || find(idRule, m) == ""
	})
	others = keep(others, func(m fieldrule.Message) bool { return !isSameKind(events, m) })
	if len(others) == 0 {
		return Key{}
	}
	f, ok := best(keep(constantFields(events), func(f fieldrule.Field) bool {
		return all(others, func(m fieldrule.Message) bool { return find(f.Rule, m) != f.Value })
	}), func(f fieldrule.Field) []bool {
		return []bool{f.Rule == "topic", f.Rule == "key", kindNamePattern.MatchString(f.Name), strings.HasPrefix(f.Rule, "body:")}
	})
	if !ok {
		return Key{Why: fmt.Sprintf("%d messages were no events of orders, and no field told them apart.", len(others))}
	}
	if !plainValuePattern.MatchString(f.Value) {
		f.Value = fmt.Sprintf("%q", f.Value)
	}
	return Key{f.Rule + " == " + f.Value, fmt.Sprintf("The service also published %d messages that this condition leaves out.", len(others))}
}

var plainValuePattern = regexp.MustCompile(`^[\w./:-]+$`)

// constantFields returns the fields that have the same value in all events.
func constantFields(events []event) []fieldrule.Field {
	return keep(fieldrule.List(events[0].Message), func(f fieldrule.Field) bool {
		return all(events, func(e event) bool { return find(f.Rule, e.Message) == f.Value })
	})
}

// isSameKind reports whether a message has the same fields as the orders' first events, and the same topic and type.
func isSameKind(events []event, m fieldrule.Message) bool {
	first := firstOfEachOrder(events)
	return all(fieldrule.List(first[0].Message), func(f fieldrule.Field) bool { return find(f.Rule, m) != "" }) &&
		all(constantFields(first), func(f fieldrule.Field) bool {
			return f.Rule != "topic" && f.Rule != "key" && !kindNamePattern.MatchString(f.Name) || find(f.Rule, m) == f.Value
		})
}
