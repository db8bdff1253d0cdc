package infer

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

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

// isNamedLikeID leaves out a header that is called id, because some frameworks add one to every message that they send.
func isNamedLikeID(f fieldrule.Field) bool {
	return idNamePattern.MatchString(plainName(f.Name)) || strings.EqualFold(f.Rule, "body:$.id")
}

func (s idSearch) values(rule string) (values []string) {
	for _, e := range s.events {
		values = append(values, find(rule, e.Message))
	}
	return values
}

// uniqueFields returns the fields that differ between all events, and that do not just name the order.
func (s idSearch) uniqueFields() []fieldrule.Field {
	return keep(fieldrule.List(s.events[0].Message), func(f fieldrule.Field) bool {
		return areDistinct(s.values(f.Rule)) && !slices.Equal(s.values(f.Rule), s.values(s.field.Rule))
	})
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

func (s idSearch) isOutboxKey(f fieldrule.Field) bool {
	return slices.ContainsFunc(s.outbox, func(c Change) bool {
		return slices.ContainsFunc(c.Table.Unique, func(column string) bool { return valueOf(c.Row, column) == f.Value })
	})
}

// ownIDs returns the fields that are ids of the event itself.
func (s idSearch) ownIDs() []fieldrule.Field {
	return keep(s.uniqueFields(), func(f fieldrule.Field) bool { return s.isStable(f) && (isNamedLikeID(f) || s.isOutboxKey(f)) })
}

// choose returns the rule for the event's id. The finding is set if the events have no stable id of their own.
func (s idSearch) choose() (id Key, finding string) {
	_, _, hasDuplicate := s.duplicate()
	stayed := "stayed the same when the publisher was killed and published an event again."
	if !hasDuplicate {
		stayed = "is stored in the database. The publisher was killed after a publish, but that event was not seen again."
	}
	if f, ok := best(s.ownIDs(), func(f fieldrule.Field) []bool {
		return []bool{idNamePattern.MatchString(plainName(f.Name)), s.isOutboxKey(f)}
	}); ok {
		return Key{f.Rule, "This value differed between events, and " + stayed}, ""
	}
	if changed := keep(s.uniqueFields(), isNamedLikeID); len(changed) > 0 {
		if !hasDuplicate {
			return Key{changed[0].Rule, "This value differed between events, and is named like an id. No duplicate was seen that could confirm it."}, ""
		}
		finding = fmt.Sprintf("An event has no id that stays the same: %s changed when the publisher was killed and published the event again. "+
			"A consumer cannot recognize that duplicate by its id.", changed[0].Rule)
		return Key{changed[0].Rule, finding + " If your consumers go by the order instead, write " + s.field.Rule + " here."}, finding
	}
	return s.byOrder(stayed)
}

// byOrder is [idSearch.choose] for events without an id of their own.
func (s idSearch) byOrder(stayed string) (id Key, finding string) {
	rule := s.field.Rule
	if slices.Equal(s.values("key"), s.values(rule)) {
		rule = "key"
	}
	if !areDistinct(s.values(rule)) {
		kinds := keep(fieldrule.List(s.events[0].Message), func(f fieldrule.Field) bool {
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
		return (f.Rule == "key" || idNamePattern.MatchString(plainName(f.Name))) && f.Value == find(s.field.Rule, s.events[0].Message)
	}) {
		return Key{rule, "The service uses the order's id for its events. That value " + stayed}, ""
	}
	finding = "An event has no id of its own. A consumer can recognize a duplicate only by " + rule + "."
	return Key{rule, finding}, finding
}
