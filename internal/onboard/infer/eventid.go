package infer

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// idSearch looks for the value that identifies an event.
type idSearch struct {
	naming
	outbox []Change
	// repeat is [Seen.Repeat], split into events.
	repeat []fieldrule.Message
}

// idNamePattern matches the plain names that publishers give to an event's own id.
var idNamePattern = regexp.MustCompile(`(event|message|msg|outbox|webhook|delivery|^ce|^cloudevents:?)(uu)?id$|idempoten|dedup`)

// clientIDRule reads the id that some clients give each message by themselves.
const clientIDRule = "header:message-id"

func hasEventIDName(f fieldrule.Field) bool { return idNamePattern.MatchString(plainName(f.Name)) }

// isNamedLikeID leaves out a header that is called id, because some frameworks add one to every message that they send.
func isNamedLikeID(f fieldrule.Field) bool {
	return hasEventIDName(f) || strings.EqualFold(f.Rule, "body:$.id")
}

func (s idSearch) values(rule string) (values []string) {
	for _, e := range s.events {
		values = append(values, find(rule, e.Message))
	}
	return values
}

// uniqueFields returns the fields that differ between all events, and that do not just name the order.
func (s idSearch) uniqueFields() []fieldrule.Field {
	fields := lists.Keep(fieldrule.List(s.events[0].Message), func(f fieldrule.Field) bool {
		return areDistinct(s.values(f.Rule)) && !slices.Equal(s.values(f.Rule), s.values(s.field.Rule))
	})
	// A body that is the order's row has an id too. It must not hide an id of the event that changes in a duplicate.
	if slices.ContainsFunc(fields, func(f fieldrule.Field) bool { return hasEventIDName(f) && f.Rule != clientIDRule }) {
		return lists.Keep(fields, func(f fieldrule.Field) bool { return hasEventIDName(f) || s.isOutboxKey(f) || !s.isOrderKey(f) })
	}
	return fields
}

// isOrderKey reports whether the field holds a value that identifies the order's own row.
func (s idSearch) isOrderKey(f fieldrule.Field) bool { return s.holdsKeyOf(s.orders.rows, f) }

// holdsKeyOf reports whether the field has a key of one of the rows for each order, always inside the same text, as in "order-17".
func (s idSearch) holdsKeyOf(rows []Change, f fieldrule.Field) bool {
	keys := keysOf(rows)
	return slices.ContainsFunc(keys, func(first string) bool {
		prefix, suffix, found := strings.Cut(f.Value, first)
		return found && all(firstOfEachOrder(s.events), func(e event) bool {
			value := find(f.Rule, e.Message)
			return slices.ContainsFunc(keys, func(key string) bool { return value == prefix+key+suffix })
		})
	})
}

// keysOf returns the values that the rows have in the columns of a unique index.
func keysOf(rows []Change) (keys []string) {
	for _, c := range rows {
		for _, column := range c.Definition.Unique {
			keys = append(keys, valueOf(c.Row, column))
		}
	}
	return lists.Keep(keys, func(key string) bool { return key != "" })
}

// duplicate returns the event at which the publisher was killed, and its second publish.
func (s idSearch) duplicate() (original, again fieldrule.Message, ok bool) {
	for _, m := range s.repeat[min(1, len(s.repeat)):] {
		if isSameKind(s.events, s.repeat[0]) && isSameKind(s.events, m) && find(s.field.Rule, m) == find(s.field.Rule, s.repeat[0]) {
			return s.repeat[0], m, true
		}
	}
	return original, again, false
}

// isStable reports whether the duplicate has the same value. Without a duplicate, a value that the outbox row stores counts.
func (s idSearch) isStable(f fieldrule.Field) bool {
	if original, again, ok := s.duplicate(); ok {
		return find(f.Rule, original) == find(f.Rule, again)
	}
	values := strings.Join(s.values(f.Rule), " ")
	return slices.ContainsFunc(s.outbox, func(c Change) bool {
		return slices.ContainsFunc(valuesIn(c.Row), func(stored string) bool { return len(stored) > 5 && strings.Contains(values, stored) })
	})
}

// isOutboxKey accepts a key inside a text, unless it is the order's too: that text may be a link or a subject.
func (s idSearch) isOutboxKey(f fieldrule.Field) bool {
	return slices.Contains(keysOf(s.outbox), f.Value) || s.holdsKeyOf(s.outbox, f) && !s.isOrderKey(f)
}

// ownIDs returns the fields that are ids of the event itself.
func (s idSearch) ownIDs() []fieldrule.Field {
	return lists.Keep(s.uniqueFields(), func(f fieldrule.Field) bool { return s.isStable(f) && (isNamedLikeID(f) || s.isOutboxKey(f)) })
}

// isOnlyStoredID reports whether the outbox rows have the rule's values from the start, and no field with other values may be the id.
func (s idSearch) isOnlyStoredID(rule string) bool {
	var stored []string
	for _, c := range lists.Keep(s.outbox, Change.Adds) {
		stored = append(stored, valuesIn(c.Row)...)
	}
	ids := s.values(rule)
	candidates := lists.Keep(s.uniqueFields(), func(f fieldrule.Field) bool { return (isNamedLikeID(f) || s.isOutboxKey(f)) && !s.isOrderKey(f) })
	areAlike := all(candidates, func(f fieldrule.Field) bool { return slices.Equal(s.values(f.Rule), ids) })
	return len(candidates) > 0 && areAlike && all(ids, func(id string) bool { return slices.Contains(stored, id) })
}

// choose returns the rule for the event's id. The finding is set if a duplicate shows that the events have no stable id of their own.
func (s idSearch) choose() (id Key, finding string) {
	_, _, hasDuplicate := s.duplicate()
	stayed := "stayed the same when the publisher was killed and published an event again."
	if len(s.repeat) == 0 {
		stayed = "is stored in the database."
	} else if !hasDuplicate {
		stayed = "is stored in the database. The publisher was killed after a publish, but that event was not seen again."
	}
	if f, ok := best(s.ownIDs(), func(f fieldrule.Field) []bool {
		return []bool{!s.isOrderKey(f), hasEventIDName(f), slices.Contains(keysOf(s.outbox), f.Value), s.isOutboxKey(f)}
	}); ok {
		return Key{f.Rule, "This value differed between events, and " + stayed}, ""
	}
	if s.isByOtherRow() && areDistinct(s.values(s.field.Rule)) {
		return Key{s.field.Rule, "Each event had a row of its own."}, ""
	}
	if changed := lists.Keep(s.uniqueFields(), isNamedLikeID); len(changed) > 0 {
		if !hasDuplicate {
			return Key{changed[0].Rule, "This value differed between events, and is named like an id. No duplicate was seen that could confirm it."}, ""
		}
		finding = fmt.Sprintf("An event has no id that stays the same: %s changed when the publisher was killed and published the event again. "+
			"A consumer cannot recognize that duplicate by its id.", changed[0].Rule)
		return Key{changed[0].Rule, finding + " If your consumers go by the order instead, write " + s.field.Rule + " here."}, finding
	}
	if id, finding = s.byOrder(stayed); finding != "" && !hasDuplicate {
		return Key{id.Value, "No field was recognized as the event's id, and no duplicate was seen that could show one. If there is one, write it here."}, ""
	}
	return id, finding
}

// byOrder is [idSearch.choose] for events without an id of their own.
func (s idSearch) byOrder(stayed string) (id Key, finding string) {
	rule := s.field.Rule
	if slices.Equal(s.values("key"), s.values(rule)) {
		rule = "key"
	}
	if !areDistinct(s.values(rule)) {
		kinds := lists.Keep(fieldrule.List(s.events[0].Message), func(f fieldrule.Field) bool {
			var pairs []string
			for _, e := range s.events {
				pairs = append(pairs, fmt.Sprint(e.order, " ", find(f.Rule, e.Message)))
			}
			return areDistinct(pairs) && !areDistinct(s.values(f.Rule)) && !slices.Contains(s.values(f.Rule), "")
		})
		kind, ok := best(kinds, func(f fieldrule.Field) []bool { return []bool{kindNamePattern.MatchString(f.Name), f.Rule == "topic"} })
		if !ok {
			return Key{"body", "No field told the events of one order apart, so the whole body stands for the id."}, "An event has no id of its own."
		}
		rule += " + " + kind.Rule
	}
	if slices.ContainsFunc(fieldrule.List(s.events[0].Message), func(f fieldrule.Field) bool {
		return (f.Rule == "key" || hasEventIDName(f)) && f.Value == find(s.field.Rule, s.events[0].Message)
	}) {
		return Key{rule, "The service uses the order's id for its events. That value " + stayed}, ""
	}
	finding = "An event has no id of its own. A consumer can recognize a duplicate only by " + rule + "."
	return Key{rule, finding}, finding
}
