package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// useStoredIDs names an event by the key of its outbox row if it carries that, because a consumer's inbox does so too.
func (r *Route) useStoredIDs(events []event, rows []*write) {
	countByRow, rulesByType := map[int]int{}, map[string][]string{}
	for _, row := range rows {
		if row != nil {
			countByRow[row.position]++
		}
	}
	for i, e := range events {
		rule := ""
		if row := rows[i]; row != nil && countByRow[row.position] == 1 {
			rule = e.ruleWithOwnKeyOf(row.Change, events)
		}
		rulesByType[e.eventType] = lists.AppendNew(rulesByType[e.eventType], rule)
	}
	for i, o := range r.Outputs {
		if rules := rulesByType[o.Type]; len(rules) == 1 && rules[0] != "" && len(r.Outbox) == 1 {
			r.Outputs[i].IDFields, r.Outputs[i].HasEventID = rules, true
		}
	}
}

// ruleWithOwnKeyOf returns the field that has a key of the row which no other event has there, or "".
func (e event) ruleWithOwnKeyOf(row outboxrow.Change, all []event) string {
	for _, f := range e.fields {
		hasSame := func(other event) bool { return other.valueAt(f.Rule) == f.Value }
		isKey := slices.Contains(keysOf(row), f.Value) && len(f.Value) >= minNameLength && looksLikeID(f.Value)
		if (isKey || storesEventID(row, f)) && len(lists.Keep(all, hasSame)) == 1 {
			return f.Rule
		}
	}
	return ""
}

// storesEventID reports whether the field is named as an event's id, and has a column of its own. Many outboxes give that no unique index.
func storesEventID(row outboxrow.Change, f fieldrule.Field) bool {
	hasColumn := slices.ContainsFunc(row.Row, func(c outboxrow.Column) bool { return c.Value == f.Value && eventIDPattern.MatchName(c.Name) })
	return hasColumn && eventIDPattern.MatchName(f.Name) && hasGeneratedPart(f.Value)
}

// eventIDPattern matches the names of an event's own id. It leaves out those of a delivery, and the message-id that clients add.
var eventIDPattern = lazyregexp.New(`(?i)(event|outbox|webhook|nats-msg|^ce)[-_]?(uu)?id$|idempoten|dedup`)

var messageIDPattern = lazyregexp.New(`(?i)^message[-_]?id$`)

// isOwnIDName counts a message-id too, unless the destination's clients add one by themselves, as those of AMQP and SMTP do.
func (e event) isOwnIDName(name string) bool {
	d := brokers.Of(e.Destination.Kind)
	mayBeOfClient := d.HasExchanges || d.TakesMail
	return eventIDPattern.MatchName(name) || messageIDPattern.MatchName(name) && !mayBeOfClient
}

// hasUnstoredAMQPMessageID reports whether the event has a message-id that the relay or its client library has made up. The traffic
// does not show whether any consumer relies on it.
func (e event) hasUnstoredAMQPMessageID(stored []string) bool {
	return brokers.Of(e.Destination.Kind).HasExchanges && slices.ContainsFunc(e.fields, func(f fieldrule.Field) bool {
		return messageIDPattern.MatchName(f.Name) && hasGeneratedPart(f.Value) && !slices.Contains(stored, f.Value)
	})
}

// repeatKey returns [history.Message.RepeatKey].
func (e event) repeatKey() string {
	for name, values := range e.Header {
		if messageIDPattern.MatchName(name) {
			return digestOf(values)
		}
	}
	return history.NoRepeatKey
}

// useOwnIDs names an event by the id that its relay makes up, so that a retry with another id shows. A consumer's effects say more,
// and a receiver that also gets a stored id can go by that one.
func (r *Route) useOwnIDs(events []event, rows []*write, delivered []event) {
	for i, o := range r.Outputs {
		isOfType := func(e event) bool { return e.eventType == o.Type }
		at := slices.IndexFunc(events, isOfType)
		r.Outputs[i].needsMessageID = events[at].isMail() && !o.IsDirect
		if o.HasEventID || rows[at] == nil || slices.ContainsFunc(delivered, isOfType) {
			continue
		}
		e, stored := events[at], append(keysOf(rows[at].Change), valuesOf(rows[at].Change)...)
		ids := lists.Keep(e.fields, func(f fieldrule.Field) bool { return e.isOwnIDName(f.Name) && hasGeneratedPart(f.Value) })
		isStored := func(f fieldrule.Field) bool { return slices.Contains(stored, f.Value) }
		if slices.ContainsFunc(ids, isStored) || e.hasPrimaryKeyOf(rows[at].Change) {
			continue
		}
		if len(ids) == 0 {
			r.Outputs[i].needsMessageID = r.Outputs[i].needsMessageID || e.hasUnstoredAMQPMessageID(stored)
			continue
		}
		if len(lists.Keep(events, func(other event) bool { return other.valueAt(ids[0].Rule) == ids[0].Value })) == 1 {
			r.Outputs[i].IDFields, r.Outputs[i].HasEventID = []string{ids[0].Rule}, true
		}
	}
}
