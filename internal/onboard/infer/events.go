package infer

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Keys are the keys of a manifest that follow from the orders' rows and messages.
type Keys struct {
	Committed, Pending         Key
	Each, When, Order, Row, ID Key
	// Type and TypesOfOrder are found only for consumers, which may treat each type in another way.
	Type         Key
	TypesOfOrder []string
	// EffectsByProgram has the keys of [Seen.Programs].
	EffectsByProgram map[string]Effects
	// Handlers are found only if no message names an order.
	Handlers Effects
	// Alarm is a proposal for that key, in one line. It is empty if there is none.
	Alarm string
	// Finding says that the events have no id of their own which stays the same. It is empty if they have one.
	Finding string
	// IsIDStored means that a duplicate could show no better ID, because each outbox row was added with it.
	IsIDStored bool
	// LeftOut describes the messages that name an order and that When leaves out. It is empty if there are none.
	LeftOut string
	// Unchecked says which of the consumers' rows are not judged. It is empty if there is no such thing.
	Unchecked string
	// OrdersWithEvent is the number of orders that a message has named.
	OrdersWithEvent int
	// OutboxRowCount includes the rows that other requests have added.
	OutboxRowCount int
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
	orders OrderRows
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
	k = s.inferWithBundles(rows, s.findBundles(rows))
	// A batch has only one event if the publisher was faster than the orders.
	array := arrayOf(k.Order.Value)
	if k.Each.Value != "" || !mayBeBatch(array, s.Messages...) || array != arrayOf(k.ID.Value) {
		return k
	}
	if hasOwnID := k.ID.Value != k.Order.Value; hasOwnID || !s.namesOrderOutside(array, rows) {
		return s.inferWithBundles(rows, Key{array, "An element of this array held the order and the id of an event, so a message may have several."})
	}
	return k
}

// namesOrderOutside reports whether the whole body is about one order, so that the array is only a detail, such as a mail's recipients.
func (s Seen) namesOrderOutside(array string, rows OrderRows) bool {
	isInside := func(f fieldrule.Field) bool { return arrayOf(f.Rule) == array }
	_, isNamed := s.findNamingAmong(func(m Message) []fieldrule.Field {
		fields := fieldrule.List(Message{Body: m.Body})
		if !slices.ContainsFunc(fields, isInside) {
			return nil
		}
		return lists.Keep(fields, func(f fieldrule.Field) bool { return f.Rule != "body" && !isInside(f) })
	}, rows, s.Messages)
	return isNamed
}

// mayBeBatch reports whether there is an array, and whether it is another than the arguments of a job, as in Celery and Sidekiq.
// The elements of a batch are alike, while a call has a list of arguments beside other things.
func mayBeBatch(array string, messages ...Message) bool {
	isList := func(element Message) bool { return bytes.HasPrefix(element.Body, []byte("[")) }
	return array != "" && array != "body:$.args" && all(messages, func(m Message) bool {
		elements := split([]Message{m}, array)
		return all(elements, isList) || !slices.ContainsFunc(elements, isList)
	})
}

// arrayOf returns the rule for the first array whose element a rule reads, or "".
func arrayOf(rule string) string {
	if match := firstIndexPattern.FindStringSubmatch(rule); match != nil {
		return match[1]
	}
	return ""
}

func (s Seen) inferWithBundles(rows OrderRows, each Key) (k Keys) {
	p := s.pathOf(rows)
	outbox := p.outbox
	k.Committed, k.Pending = s.committed(rows, rows.Column), s.pending(p)
	if k.Pending.Value == "" {
		k.Pending = cmp.Or(s.pendingBehindCursor(rows), k.Pending)
	}
	k.OutboxRowCount = len(s.inserts(func(c Change) bool { return len(outbox) > 0 && c.Definition == outbox[0].Definition }))
	k.Each, k.Alarm = each, s.alarm(outbox, k.Pending.Value)
	messages := split(s.Messages, k.Each.Value)
	n, isEvent := s.findEvents(rows, outbox, messages, k.Each.Value)
	// Without a sign, a message counts as the event only once the relay has finished with the row.
	hasOutboxTable := len(outbox) > 0 && isOutbox(outbox[0].Definition) && outbox[0].Definition != rows.Table
	isRowWaiting := hasOutboxTable && k.Pending.Value == ""
	if len(n.events) == 0 || isEvent == nil && isRowWaiting {
		k.Order.Why = s.whyNoEvent(n, rows, outbox, messages)
		k.ID.Why = "No event of an order was seen."
		k.Handlers = s.studyOf(rows, nil).Handlers()
		return k
	}
	k.Committed, k.Order, k.Row = s.keysFor(n)
	rows, k.OrdersWithEvent = n.orders, len(firstOfEachOrder(n.events))
	// An order's later events may come from other code, and lack the id of its first event.
	ids := idSearch{naming: n, outbox: outbox, repeat: split(s.Repeat, k.Each.Value)}
	if first := firstOfEachOrder(n.events); len(ids.ownIDs()) == 0 && len(first) < len(n.events) {
		ids.events = first
		if len(ids.ownIDs()) == 0 {
			ids.events = n.events
		}
	}
	k.ID, k.Finding = ids.choose()
	k.IsIDStored = ids.isOnlyStoredID(k.ID.Value)
	// Only a consumer could show that anybody relies on the client's id.
	if isOfClient := k.Finding != "" && k.ID.Value == clientIDRule; isOfClient && len(s.Programs) == 0 && len(n.events) == k.OrdersWithEvent {
		k.ID = Key{n.field.Rule, k.Finding + " So the order stands for the id. If your consumers go by that header, write it here."}
	}
	events, others := s.separateOthers(rows, ids, k.ID.Value, messages, isEvent)
	if k.When = findCondition(events, others); k.When.Value == "" {
		k.When = cmp.Or(excludeKinds(events, others), k.When)
	}
	if other, ok := s.findNamingAmong(fieldrule.List, rows, others); ok && k.When.Value != "" {
		k.LeftOut = fmt.Sprintf("Other messages also name the orders, in %s. event.when leaves them out, so their loss is no failure.", other.field.Rule)
		k.When.Why += " " + k.LeftOut
	}
	judged := lists.Keep(messages, func(m Message) bool {
		return slices.ContainsFunc(events, func(e event) bool { return isSameMessage(e.Message, m) })
	})
	s.findEffects(&k, rows, s.namingBy(n.field, n.column, rows, judged))
	return k
}

func (s Seen) whyNoEvent(n naming, rows OrderRows, outbox []Change, messages []Message) string {
	const unrelated = "Messages named the orders in %s, but none had the id or the payload of a row in %s, %s."
	if len(messages) == 0 {
		return "No message was published."
	}
	if len(n.events) > 0 {
		return fmt.Sprintf(unrelated, n.field.Rule, outbox[0].Definition.Name, "and no such row was marked")
	}
	if cached, isNamed := s.findNaming(rows, messages); isNamed && len(outbox) > 0 {
		return fmt.Sprintf(unrelated, cached.field.Rule, outbox[0].Definition.Name, "so they may be entries of a cache")
	}
	return fmt.Sprintf("No field of the %d messages held the order's token, a value of its row in %s, or the key of a row that was added with it.", len(messages), rows.Table.Name)
}

// findNaming finds the field by which the events name their orders. It prefers a field that more events have, and then
// one that holds the token: an event of an order that was rolled back has no row whose id could be looked up.
func (s Seen) findNaming(rows OrderRows, messages []fieldrule.Message) (naming, bool) {
	if n, isNamed := s.findNamingAmong(fieldrule.List, rows, messages); isNamed {
		return n, true
	}
	// A small number in a text may be an id by chance, so it has to fit every order.
	if n, isNamed := s.findNamingAmong(fieldrule.ListIDsInTexts, rows, messages); isNamed && len(firstOfEachOrder(n.events)) == len(s.Orders) {
		return n, true
	}
	return naming{}, false
}

func (s Seen) findNamingAmong(fieldsOf func(fieldrule.Message) []fieldrule.Field, rows OrderRows, messages []fieldrule.Message) (naming, bool) {
	var found []naming
	mostEvents, fields := 0, distinctFields(fieldsOf, messages)
	for _, column := range slices.Concat(rows.idColumns(), rows.others.columns) {
		for _, f := range fields {
			isKnown := slices.ContainsFunc(found, func(n naming) bool { return n.column == column && n.field.Rule == f.Rule })
			if isKnown || s.orderNamedBy(rows, column, f.Value) < 0 {
				continue
			}
			if n := s.namingBy(f, column, rows, messages); len(n.events) > 0 {
				found, mostEvents = append(found, n), max(mostEvents, len(n.events))
			}
		}
	}
	return best(found, func(n naming) []bool {
		name, isWholeBody := plainName(n.field.Name), n.field.Rule == "body" || strings.HasPrefix(n.field.Rule, "body ~")
		return []bool{
			n.field.Rule == s.OrderRule, len(firstOfEachOrder(n.events)) == len(s.Orders), !isWholeBody, len(n.events) == mostEvents,
			!strings.Contains(strings.ToLower(n.events[0].Topic), "audit"), n.column == rows.Column,
			!strings.Contains(n.field.Rule, "["), name == plainName(n.column) || strings.Contains(name, "order") || strings.Contains(name, "aggregate"),
		}
	})
}

func distinctFields(fieldsOf func(Message) []fieldrule.Field, messages []Message) (fields []fieldrule.Field) {
	isListed := map[fieldrule.Field]bool{}
	for _, m := range messages {
		for _, f := range fieldsOf(m) {
			if !isListed[f] {
				fields, isListed[f] = append(fields, f), true
			}
		}
	}
	return fields
}

// orderNamedBy returns the index of the order that a value names by the column, or -1.
func (s Seen) orderNamedBy(rows OrderRows, column, value string) int {
	if slices.Contains(rows.others.columns, column) {
		return slices.Index(rows.values(rows.Column), rows.others.orderOf(column, value))
	}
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
	idColumns := rows.idColumns()
	for _, m := range s.Messages {
		orderByArray, isBodyBatch := map[string]int{}, mayBeBatch("body:$", m)
		for _, f := range lists.Keep(fieldrule.List(m), func(f fieldrule.Field) bool { return arrayOf(f.Rule) != "" }) {
			array := arrayOf(f.Rule)
			for _, column := range idColumns {
				order := s.orderNamedBy(rows, column, f.Value)
				if order < 0 {
					continue
				}
				other, has := orderByArray[array]
				if namesSeveral := has && other != order; namesSeveral || isBodyBatch && array == "body:$" {
					return Key{array, "A message held its events in this array."}
				}
				orderByArray[array] = order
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
