package watch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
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
	found, err := observeManifest(ctx, s, t)
	if err != nil {
		return t, "", err
	}
	learned := found.fillIn(&t.Manifest)
	if missing := manifest.KeysToLearn(t.Manifest); len(missing) > 0 {
		what, fix := "three orders without a fault did not show them", "write these keys"
		if f := found.Failure; f != nil {
			what, fix = f.What, "write these keys, and check them with outboxtest doctor"
		}
		if found.LacksTables {
			fix = "the service lacks its tables: say under schema how they are created"
		}
		return t, "", &target.TargetError{Stage: target.StageManifest, What: fmt.Sprintf("the manifest leaves out %s, and %s", strings.Join(missing, ", "), what), Mend: fix}
	}
	note = "The manifest leaves out keys, so a fault-free run was taken as their specification: " + strings.Join(learned, "; ") + ". outboxtest init --update writes them down."
	return t.WithDefaults(), strings.TrimSpace(note + " " + strings.TrimSpace(found.LeftOut+" "+found.Unchecked)), nil
}

func observeManifest(ctx context.Context, s *session.Session, t targets.Target) (*Findings, error) {
	o := Options{Target: t, OrderRule: t.Event.Order, IDRule: t.Event.ID}
	service.AddStandIns(&o.Target.Manifest)
	return Observe(ctx, s, o)
}

// fillIn sets the keys that the manifest lacks, and returns them as a manifest would have them. The rules that the user has
// written for the events stay as they are.
func (f *Findings) fillIn(m *manifest.Manifest) (learned []string) {
	hasEventRules := m.Event.Order != "" && m.Event.ID != ""
	for _, k := range f.KeysOf(m) {
		isKept := hasEventRules && (k.Value == &m.Event.Each || k.Value == &m.Event.When)
		if *k.Value == "" && k.Found.Value != "" && !isKept {
			*k.Value, learned = k.Found.Value, append(learned, string(k.Name)+": "+k.Found.Value)
		}
	}
	missing := manifest.KeysToLearn(*m)
	manifest.ChangeConsumers(m, func(key string, c *manifest.Consumer) {
		if effects := f.EffectsByProgram[key]; slices.Contains(missing, key+".effects") && effects.AreKnown() {
			c.Effects, c.EffectsByType = effects.Footprint.Lines()
			c.Names, c.Events, learned = nil, nil, append(learned, key+".effects: "+effects.Footprint.String())
		}
	})
	if slices.Contains(missing, string(service.HandlersKey)) {
		m.Handlers = f.HandlersOfManifest()
		learned = append(learned, string(service.HandlersKey)+": "+draft.OneLine(m.Handlers.Effects))
	}
	return append(learned, f.fillInOperations(m, m.Handlers == nil || slices.Contains(missing, string(service.HandlersKey)))...)
}

// fillInOperations is [Findings.fillIn] for the operations. The events that were seen are of no use if the user has named the handlers.
func (f *Findings) fillInOperations(m *manifest.Manifest, takesEvents bool) (learned []string) {
	operations := map[string]manifest.Operation{}
	maps.Copy(operations, m.Operations)
	for _, seen := range f.seenOperations() {
		o := operations[seen.Name]
		if seen.Changes != "" { // none is looked for if the manifest has a query or a table
			o.Changes = seen.Changes
			learned = append(learned, fmt.Sprintf("%s.changes: %s", manifest.OperationKey(seen.Name), seen.Changes))
		}
		if o.Events == nil && seen.Events != nil && takesEvents {
			o.Events, learned = seen.Events, append(learned, manifest.OperationKey(seen.Name)+".events: "+draft.OneLine(seen.Events))
		}
		operations[seen.Name], m.Operations = o, operations
	}
	return learned
}

// seenOperations also has place alone, if an order has several events.
func (f *Findings) seenOperations() []Operation {
	if len(f.Operations.List) == 0 && len(f.TypesOfOrder) > 1 {
		return []Operation{{Name: manifest.OperationPlace, Operation: manifest.Operation{Events: f.TypesOfOrder}}}
	}
	return f.Operations.List
}
