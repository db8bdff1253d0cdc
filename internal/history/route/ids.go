package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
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
		rulesByType[e.eventType] = appendOnce(rulesByType[e.eventType], rule)
	}
	for i, o := range r.Outputs {
		if rules := rulesByType[o.Type]; len(rules) == 1 && rules[0] != "" && len(r.Outbox) == 1 {
			r.Outputs[i].IDFields, r.Outputs[i].IsIDStored = rules, true
		}
	}
}

// ruleWithOwnKeyOf returns the field that has a key of the row which no other event has there, or "".
func (e event) ruleWithOwnKeyOf(row outboxrow.Change, all []event) string {
	for _, f := range e.fields {
		hasSame := func(other event) bool { return other.valueAt(f.Rule) == f.Value }
		isKey := slices.Contains(keysOf(row), f.Value) && len(f.Value) >= minNameLength && looksLikeID(f.Value)
		if isKey && len(lists.Keep(all, hasSame)) == 1 {
			return f.Rule
		}
	}
	return ""
}
