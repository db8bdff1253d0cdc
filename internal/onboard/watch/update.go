package watch

import (
	"context"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// Update is a part of a footprint that the service no longer has as the manifest says. The values are for [draft.Set].
type Update struct {
	Key      draft.Key
	Old, New any
}

// FindUpdates watches a built target, and compares its events and its effects with the manifest. A query is only added, and never replaced.
func FindUpdates(ctx context.Context, s *session.Session, t targets.Target) ([]Update, error) {
	found, err := observeManifest(ctx, s, t)
	if err != nil {
		return nil, err
	}
	if f := found.Failure; f != nil {
		return nil, &target.TargetError{Stage: target.StageManifest, What: "nothing was updated, because " + f.What, Mend: "look for the reason with outboxtest doctor"}
	}
	for _, o := range found.Operations.List {
		if len(o.Events) == 0 && len(t.Operations[o.Name].Events) > 0 {
			return nil, &target.TargetError{Stage: target.StageManifest, What: "nothing was updated, because " + o.Name + " no longer showed the events that the manifest lists",
				Mend: "fix the service; or, if that is intended, write events: [] under " + manifest.OperationKey(o.Name) + " and update again"}
		}
	}
	return slices.DeleteFunc(append(found.missingKeysOf(t.Manifest), found.updatesOf(t.Manifest)...), func(u Update) bool { return sortedWords(u.Old) == sortedWords(u.New) }), nil
}

// sortedWords makes two values equal if only the order in their lists differs.
func sortedWords(value any) string {
	switch v := value.(type) {
	case []string:
		value = slices.Sorted(slices.Values(v))
	case map[string][]string:
		sorted := map[string]string{}
		for key, list := range v {
			sorted[key] = sortedWords(list)
		}
		value = sorted
	}
	return draft.OneLine(value)
}

// missingKeysOf returns the queries and rules that each run would otherwise have to learn, and the rule that new types need.
func (f *Findings) missingKeysOf(m manifest.Manifest) (list []Update) {
	filled := m
	f.fillIn(&filled)
	for i, k := range f.KeysOf(&m) {
		if len(manifest.KeysToLearn(m)) > 0 || k.Value == &m.Event.Type {
			list = append(list, Update{k.Name, *k.Value, *f.KeysOf(&filled)[i].Value})
		}
	}
	for _, o := range f.Operations.List {
		list = append(list, Update{draft.Key(manifest.OperationKey(o.Name) + ".changes"), "", o.Changes})
	}
	return list
}

func (f *Findings) updatesOf(m manifest.Manifest) (list []Update) {
	switch {
	case m.Handlers != nil && m.Handlers.Applied != "":
		return nil
	case m.Handlers != nil:
		list = append(list, Update{service.HandlersKey, m.Handlers.Effects, f.HandlersOfManifest().Effects})
	}
	for _, o := range f.seenOperations() {
		if o.Warning == "" {
			list = append(list, Update{draft.Key(manifest.OperationKey(o.Name) + ".events"), m.Operations[o.Name].Events, o.Events})
		}
	}
	for _, c := range manifest.ConsumersOf(m) {
		if old := manifest.FootprintOf(c.Consumer); len(old) > 0 || c.Applied == "" && c.State == nil {
			list = append(list, Update{service.EffectsKey(c.Key), linesOf(old), linesOf(withChoicesOfLogs(f.EffectsByProgram[c.Key].Footprint, old))})
		}
	}
	return list
}

func linesOf(f manifest.Footprint) any {
	forAll, byType := f.Lines()
	if byType != nil {
		return byType
	}
	return forAll
}

// withChoicesOfLogs keeps what the manifest says about whether a table is a log, because only the user knows that.
func withChoicesOfLogs(seen, listed manifest.Footprint) manifest.Footprint {
	kept := manifest.Footprint{}
	for eventType, effects := range seen {
		for _, e := range effects {
			choices := listed.Of(eventType)
			if i := slices.IndexFunc(choices, func(old manifest.Effect) bool {
				return strings.EqualFold(old.Table, e.Table) && (old.Verb == manifest.Ignore || e.Verb == manifest.Ignore)
			}); i >= 0 {
				e = choices[i]
			}
			if !slices.Contains(kept[eventType], e) {
				kept[eventType] = append(kept[eventType], e)
			}
		}
	}
	return kept
}
