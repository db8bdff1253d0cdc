package infer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Events is what the messages show about the operations.
type Events struct {
	Type, Sequence Key
	ByOperation    map[string]OperationEvents
}

// OperationEvents is what followed one operation.
type OperationEvents struct {
	// Types has an element for each event. It is nil if there was none, or if there is a Doubt.
	Types []string
	// Doubt says why the events are not known. If it is empty and Types is nil, the operation had no event.
	Doubt string
	// AreUnreadable means that the operation has messages, and a run would take them for lost.
	AreUnreadable bool
}

// isTopicOfOperations reports whether only the operations after place have published to the topic. Such a message is
// no audit trail of every request, so it counts as an event even without a row in the outbox: it may be a dual write.
func (s Seen) isTopicOfOperations(topic string) bool {
	return s.FirstOfOperations > 0 && !slices.ContainsFunc(s.Messages[:s.FirstOfOperations], func(m Message) bool { return m.Topic == topic })
}

// excludeKinds returns the condition that names the kinds of the other messages. The events of several operations have no
// type in common, and an event may have no type at all.
func excludeKinds(events []event, others []Message) Key {
	if len(others) == 0 {
		return Key{}
	}
	var conditions []string
	for _, m := range others {
		kind, ok := best(lists.Keep(fieldrule.List(m), func(f fieldrule.Field) bool {
			return isTypeField(f) && all(events, func(e event) bool { return find(f.Rule, e.Message) != f.Value })
		}), typeCriteria)
		if !ok {
			return Key{}
		}
		conditions = append(conditions, comparison(kind, "!="))
	}
	return Key{strings.Join(slices.Compact(slices.Sorted(slices.Values(conditions))), " and "),
		fmt.Sprintf("The service also published %d messages that this condition leaves out.", len(others))}
}

var (
	typeNamePattern     = lazyregexp.New(`^(x|ce|cloudevents:?|detail)?((event|message|msg)(type|name|kind)?|type|kind|typeid|action|op|operation|pattern|subject)$`)
	sequenceNamePattern = lazyregexp.New(`(?i)(seq|sequence|version|revision)(_?(number|no|nr|num))?$`)
)

// isTypeField goes by the name. A status also differs between operations, but it tells the order's state and not what happened.
func isTypeField(f fieldrule.Field) bool {
	return f.Rule == "topic" || f.Rule == "key" || typeNamePattern.MatchString(plainName(f.Name))
}

func typeCriteria(f fieldrule.Field) []bool {
	return []bool{f.Rule != "topic" && f.Rule != "key", strings.Count(f.Rule, ".") <= 1, strings.Contains(plainName(f.Name), "type"), f.Rule == "topic"}
}

// eventsOfRun is what one step has caused. unread counts the messages that name its order and are no events by the rules.
type eventsOfRun struct {
	run
	events []Message
	unread int
}

// mentions reports whether a value is one by which an event may name the order.
func (st *Study) mentions(t *Timeline, idColumns []string, value string) bool {
	row := st.ownRow(t)
	return value != "" && (t.isNamedBy(value) || row != nil && slices.ContainsFunc(idColumns, func(column string) bool { return row.versions[0].value(column) == value }))
}

// eventsByRun gives each event to the step of its order in which it was first published.
func (st *Study) eventsByRun(rules manifest.EventRules, operations []string) (runs []eventsOfRun) {
	// The events of an overtaken step can be read only together with those of the next one.
	isReadable := func(r run) bool { return !r.next().Overtakes || slices.Contains(operations, r.next().Operation) }
	for _, name := range operations {
		for _, r := range lists.Keep(st.runsOf(name), isReadable) {
			runs = append(runs, eventsOfRun{run: r})
		}
	}
	when, _ := fieldrule.CompileConditions(rules.When) // without a condition, every message is an event
	idColumns, isPublished := st.orders.idColumns(), map[string]bool{}
	var others eventRows
	if rules.Row != "" {
		others = st.seen.eventRowsOf(st.orders)
	}
	for index, whole := range st.seen.Messages {
		for _, m := range split([]Message{whole}, rules.Each) {
			order, id, fields := find(rules.Order, m), find(rules.ID, m), fieldrule.List(m)
			isEvent, _ := when.Match(&fieldrule.Input{Message: m}) // a body that cannot be read is no event
			for i, r := range runs {
				switch {
				case index < r.FirstMessage || index >= r.endMessage:
				case isEvent && id != "" && st.mentions(r.order, idColumns, cmp.Or(others.orderOf(rules.Row, order), order)):
					if !isPublished[id] {
						runs[i].events = append(runs[i].events, m)
					}
				case slices.ContainsFunc(fields, func(f fieldrule.Field) bool { return st.mentions(r.order, idColumns, f.Value) }),
					!isEvent && st.hasStoredEvent(r.run, id):
					runs[i].unread++
				}
			}
			isPublished[id] = isPublished[id] || isEvent
		}
	}
	returnOvertakenEvents(runs)
	return runs
}

// hasStoredEvent reports whether the request has added an outbox row with that id. Such an event need not name the order.
func (st *Study) hasStoredEvent(r run, id string) bool {
	return id != "" && slices.ContainsFunc(st.seen.Changes[r.Start:r.Answered], func(c Change) bool {
		return c.Definition == st.outbox && c.Adds() && slices.ContainsFunc(c.Row, func(column outboxrow.Column) bool {
			return column.Value == id || strings.Contains(column.Value, `"`+id+`"`)
		})
	})
}

// CountMessages returns the number of messages and of their elements that mention the order.
func (st *Study) CountMessages(t *Timeline, each string) int {
	idColumns := st.orders.idColumns()
	return len(lists.Keep(split(st.seen.Messages[t.Steps[0].FirstMessage:], each), func(m Message) bool {
		return slices.ContainsFunc(fieldrule.List(m), func(f fieldrule.Field) bool { return st.mentions(t, idColumns, f.Value) })
	}))
}

// Events returns the events of the operations, one of which is place, as the rules read them.
func (st *Study) Events(rules manifest.EventRules, operations []string) Events {
	runs := st.eventsByRun(rules, operations)
	runsOf := func(name string) []eventsOfRun {
		return lists.Keep(runs, func(r eventsOfRun) bool { return r.Operation == name })
	}
	// Only the operations whose orders all had as many events can show which field is the type.
	steady := lists.Keep(runs, func(r eventsOfRun) bool {
		return all(runsOf(r.Operation), func(other eventsOfRun) bool { return len(other.events) == len(r.events) })
	})
	found := Events{Type: cmp.Or(Key{Value: rules.Type}, findType(steady, runs)), Sequence: findSequence(runs), ByOperation: map[string]OperationEvents{}}
	for _, name := range operations {
		own := runsOf(name)
		types := own[0].types(found.Type.Value)
		switch {
		case st.IsUnfinished(name):
			found.ByOperation[name] = OperationEvents{Doubt: "Its events were still pending when init stopped waiting."}
		case !all(own, func(r eventsOfRun) bool { return areSameTypes(r.types(found.Type.Value), types) }):
			found.ByOperation[name] = OperationEvents{Doubt: "Its orders did not all have the same events."}
		case len(types) == 0 && own[0].unread > 0:
			found.ByOperation[name] = OperationEvents{AreUnreadable: true, Doubt: "A message about the order followed, but the rules under event leave it out, or find no order or no id in it."}
		default:
			found.ByOperation[name] = OperationEvents{Types: types}
		}
	}
	return found
}

// types returns the type of each event. Without a rule only their number counts, so the operation's name stands for each.
func (r eventsOfRun) types(rule string) (types []string) {
	for _, m := range r.events {
		if rule == "" {
			types = append(types, r.Operation)
		} else {
			types = append(types, find(rule, m))
		}
	}
	return types
}

func areSameTypes(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// findType returns the field that every event has, that is the same whenever an operation runs, and that tells most events apart.
func findType(steady, runs []eventsOfRun) Key {
	i := slices.IndexFunc(steady, func(r eventsOfRun) bool { return len(r.events) > 0 })
	if i < 0 {
		return Key{}
	}
	countTypes := func(f fieldrule.Field) int {
		var types []string
		for _, r := range runs {
			types = append(types, r.types(f.Rule)...)
		}
		if slices.Contains(types, "") {
			return 0
		}
		return len(slices.Compact(slices.Sorted(slices.Values(types))))
	}
	most := 1
	fields := lists.Keep(fieldrule.List(steady[i].events[0]), func(f fieldrule.Field) bool {
		isType := isTypeField(f) && all(steady, func(r eventsOfRun) bool {
			first := steady[slices.IndexFunc(steady, func(other eventsOfRun) bool { return other.Operation == r.Operation })]
			return areSameTypes(r.types(f.Rule), first.types(f.Rule))
		})
		if isType {
			most = max(most, countTypes(f))
		}
		return isType
	})
	// A topic that all events share says nothing, and its name may differ from trial to trial.
	f, ok := best(lists.Keep(fields, func(f fieldrule.Field) bool {
		return countTypes(f) == most && (most > 1 || typeCriteria(f)[0] && typeCriteria(f)[1])
	}), typeCriteria)
	switch {
	case !ok:
		return Key{}
	case most == 1:
		return Key{f.Rule, "This field is named like a type. All operations had the same value in it."}
	}
	return Key{f.Rule, "This field told the operations' events apart, and was the same for each order."}
}

// findTypeOfEvents returns a field that tells the events of one order apart, and whose values other orders have too.
func findTypeOfEvents(events []event) Key {
	f, ok := best(lists.Keep(fieldrule.List(events[0].Message), func(f fieldrule.Field) bool {
		values := idSearch{naming: naming{events: events}}.values(f.Rule)
		return isTypeField(f) && len(slices.Compact(values)) > 1 && all(events, func(e event) bool {
			value := find(f.Rule, e.Message)
			return value != "" && slices.ContainsFunc(events, func(other event) bool { return other.order != e.order && find(f.Rule, other.Message) == value })
		})
	}), typeCriteria)
	if !ok {
		return Key{}
	}
	return Key{f.Rule, "This field told the events of one order apart, and was the same for each order."}
}

// steadyTypes returns the types of an order's events, or nil unless all orders had the same.
func steadyTypes(events []event, rule string) []string {
	typesByOrder := map[int][]string{}
	for _, e := range events {
		typesByOrder[e.order] = append(typesByOrder[e.order], find(rule, e.Message))
	}
	first := typesByOrder[events[0].order]
	if !areDistinct(first) || !all(slices.Collect(maps.Values(typesByOrder)), func(types []string) bool { return areSameTypes(types, first) }) {
		return nil
	}
	return first
}

// findSequence returns a field that is named like a sequence number, starts alike for all orders, and rises with each event.
func findSequence(runs []eventsOfRun) Key {
	eventsByOrder := map[*Timeline][]Message{}
	var longest []Message
	for _, r := range slices.SortedStableFunc(slices.Values(runs), func(a, b eventsOfRun) int { return a.FirstMessage - b.FirstMessage }) {
		if eventsByOrder[r.order] = append(eventsByOrder[r.order], r.events...); len(eventsByOrder[r.order]) > len(longest) {
			longest = eventsByOrder[r.order]
		}
	}
	if len(longest) < 2 {
		return Key{}
	}
	for _, f := range lists.Keep(fieldrule.List(longest[0]), func(f fieldrule.Field) bool { return sequenceNamePattern.MatchString(f.Name) }) {
		isSequence := true
		for _, events := range eventsByOrder {
			previous := -1
			for i, m := range events {
				n, err := strconv.Atoi(find(f.Rule, m))
				isSequence, previous = isSequence && err == nil && n > previous && (i > 0 || find(f.Rule, m) == f.Value), n
			}
		}
		if isSequence {
			return Key{f.Rule, "This number started alike for all orders, and rose with each of an order's events. To test that this holds after a crash too, write claims: [events-in-order]."}
		}
	}
	return Key{}
}

// withoutCopies keeps one message for each id. A relay may send an event to the queue of each consumer.
func withoutCopies(events []event, idRule string) []event {
	isSeen := map[string]bool{}
	return lists.Keep(events, func(e event) bool {
		id := find(idRule, e.Message)
		isFirst := !isSeen[id]
		isSeen[id] = true
		return isFirst
	})
}
