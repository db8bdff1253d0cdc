package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// Complete watches a target whose manifest leaves out keys that a trial needs, and fills them in. It also returns a sentence
// that lists what it saw, which is empty if the manifest was complete. The target must be built.
func Complete(ctx context.Context, s *session.Session, t targets.Target) (_ targets.Target, note string, _ error) {
	if len(manifest.KeysToLearn(t.Manifest)) == 0 {
		return t, "", nil
	}
	watched := t
	addStandIns(&watched.Manifest)
	found, err := Observe(ctx, s, Options{Target: watched, OrderRule: t.Event.Order, IDRule: t.Event.ID})
	if err != nil {
		return t, "", err
	}
	learned := found.fillIn(&t.Manifest)
	if missing := manifest.KeysToLearn(t.Manifest); len(missing) > 0 {
		what, fix := "three orders without a fault did not show them", "write these keys"
		if f := found.Failure; f != nil {
			what, fix = f.What, "write these keys, and check them with outboxtest doctor"
		}
		return t, "", &target.TargetError{Stage: target.StageManifest, What: fmt.Sprintf("the manifest leaves out %s, and %s", strings.Join(missing, ", "), what), Mend: fix}
	}
	note = "The manifest leaves out keys, so a fault-free run was taken as their specification: " + strings.Join(learned, "; ") + "."
	return t, strings.TrimSpace(note + " " + strings.TrimSpace(found.LeftOut+" "+found.Unchecked)), nil
}

// addStandIns sets the keys that watching will find, and that a live trial does not use.
func addStandIns(m *manifest.Manifest) {
	if m.Committed = cmp.Or(m.Committed, "SELECT 1"); m.Handlers == nil {
		m.Event.Order, m.Event.ID = cmp.Or(m.Event.Order, "topic"), cmp.Or(m.Event.ID, "key")
	}
	manifest.ChangeConsumers(m, func(key string, c *manifest.Consumer) {
		c.Names, c.Applied, c.Effects, c.EffectsByType = []string{key}, "SELECT 1, 1, 1 LIMIT 0", nil, nil
	})
}

// fillIn sets the keys that the manifest lacks, and returns them as a manifest would have them. The rules that the user has
// written for the events stay as they are.
func (f *Findings) fillIn(m *manifest.Manifest) (learned []string) {
	hasEventRules := m.Event.Order != "" && m.Event.ID != ""
	for _, k := range f.keysOf(m) {
		isKept := hasEventRules && (k.value == &m.Event.Each || k.value == &m.Event.When)
		if *k.value == "" && k.found.Value != "" && !isKept {
			*k.value, learned = k.found.Value, append(learned, string(k.name)+": "+k.found.Value)
		}
	}
	missing := manifest.KeysToLearn(*m)
	manifest.ChangeConsumers(m, func(key string, c *manifest.Consumer) {
		if effects := f.EffectsByProgram[key]; slices.Contains(missing, key+".effects") && effects.AreKnown() {
			setEffects(c, effects)
			d := differenceOf(key, effects)
			learned = append(learned, string(d.Key)+": "+d.Value)
		}
	})
	return learned
}
