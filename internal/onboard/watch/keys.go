package watch

import (
	"cmp"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// FoundKey joins a key of a manifest and what was seen for it.
type FoundKey struct {
	Name  draft.Key
	Value *string
	Found infer.Key
}

// KeysOf pairs the manifest's queries and event rules with what was seen.
func (f *Findings) KeysOf(m *manifest.Manifest) []FoundKey {
	keys := []FoundKey{{service.Committed.Key(), &m.Committed, f.Committed}, {service.Pending.Key(), &m.Pending, f.Pending}}
	if m.Handlers != nil {
		return keys
	}
	return append(keys, []FoundKey{
		{"event.each", &m.Event.Each, f.Each}, {service.EventOrder.Key(), &m.Event.Order, f.Order}, {service.EventID.Key(), &m.Event.ID, f.ID}, {"event.when", &m.Event.When, f.When},
		{"event.row", &m.Event.Row, f.Row}, {"event.type", &m.Event.Type, cmp.Or(f.Operations.Type, f.Type)}, {"event.sequence", &m.Event.Sequence, f.Operations.Sequence},
	}...)
}

// Difference is a key for which the service showed another value than a manifest has.
type Difference struct {
	Key   draft.Key
	Value string
}

// Differences lists the keys that were seen with another value than the manifest has.
func (f *Findings) Differences(m manifest.Manifest) (list []Difference) {
	for _, k := range f.KeysOf(&m) {
		if k.Found.Value != "" && k.Found.Value != *k.Value {
			list = append(list, Difference{k.Name, k.Found.Value})
		}
	}
	for _, c := range manifest.ConsumersOf(m) {
		if effects := f.EffectsByProgram[c.Key]; effects.AreKnown() {
			list = append(list, Difference{service.EffectsKey(c.Key), effects.Footprint.String()})
		}
	}
	if m.Handlers != nil && f.Handlers.AreKnown() {
		list = append(list, Difference{service.HandlersKey, draft.OneLine(f.HandlersOfManifest().Effects)})
	}
	return list
}

// HandlersOfManifest returns the value of the key handlers.
func (f *Findings) HandlersOfManifest() *manifest.Handlers {
	lineByName, _ := infer.NameHandlers(f.Handlers.Footprint)
	return &manifest.Handlers{Effects: lineByName}
}
