package infer

import (
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// FindEffectsByType improves the effects of the programs that apply only some types of event, or each type in another table.
// The rules must read an event's id and its type.
func (s Seen) FindEffectsByType(k *Keys, rules manifest.EventRules) {
	idsByType := map[string][]string{}
	for _, m := range split(s.Messages, rules.Each) {
		if id, eventType := find(rules.ID, m), find(rules.Type, m); id != "" && eventType != "" && !slices.Contains(idsByType[eventType], id) {
			idsByType[eventType] = append(idsByType[eventType], id)
		}
	}
	for _, p := range s.Programs {
		old, isKnown := k.EffectsByProgram[p.Key]
		found := s.asSeenBy(p).effectsByType(p, idsByType)
		appliesAll := all(found.Names, func(name string) bool { return len(found.Events[name]) == len(idsByType) })
		if isKnown && (found.rank < old.rank || found.rank == old.rank && !appliesAll) {
			for _, kind := range s.effectKinds() {
				k.Unchecked = strings.TrimSpace(strings.Replace(k.Unchecked, kind.warning(p), "", 1))
			}
			k.EffectsByProgram[p.Key] = found
			k.Unchecked = strings.TrimSpace(k.Unchecked + " " + s.effectKinds()[found.rank].warning(p))
		}
	}
}

// effectsByType joins the effects of the types that have the best kind. A worse kind is usually the record of duplicates, which
// an ignored event gets too.
func (s Seen) effectsByType(p Program, idsByType map[string][]string) Effects {
	types, byType := slices.Sorted(maps.Keys(idsByType)), map[string]Effects{}
	joined := Effects{rank: worseThanAllKinds, Events: map[string][]string{}}
	for _, eventType := range types {
		byType[eventType] = s.effectsOf(Program{Key: p.Key}, idsByType[eventType])
		joined.rank = min(joined.rank, byType[eventType].rank)
	}
	for _, eventType := range keep(types, func(name string) bool { return byType[name].rank == joined.rank }) {
		for i, table := range byType[eventType].Names {
			name, query := table, byType[eventType].queries[i]
			if p.Name != "" {
				name = p.Name + "." + table
				query = strings.Replace(query, "'"+table+"'", "'"+name+"'", 1)
			}
			if !slices.Contains(joined.Names, name) {
				joined.Names, joined.queries = append(joined.Names, name), append(joined.queries, query)
			}
			if slices.Contains(joined.queries, query) {
				joined.Events[name] = append(joined.Events[name], eventType)
			}
		}
	}
	joined.Applied = Key{strings.Join(joined.queries, " UNION ALL "), "The consumer left these effects only for the types under events. If it should apply another type too, add that type there."}
	return joined
}
