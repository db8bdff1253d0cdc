package route

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Owe adds what the manifest lists to what the route was seen to do, and takes away only what it waives.
func (r *Route) Owe(entry manifest.Route) {
	seen := r.Entry().Owes
	for _, line := range lists.Keep(entry.Owes, func(line string) bool { return !slices.Contains(seen, line) && !entry.IsWaived(line) }) {
		owed, _ := manifest.ParseOwed(line) // the manifest's check has read it
		if !r.hasMoved(owed, entry) {
			r.LostLines = append(r.LostLines, line)
			r.oweLost(owed)
		}
	}
	for _, line := range lists.Keep(seen, entry.IsWaived) {
		r.LeftOut = lists.AppendNew(r.LeftOut, line+", which the manifest waives")
	}
	r.entry = entry
	r.doubtCallsInVain(entry)
	r.dropWaived()
}

// ForgetOutputsOfFirstChange leaves them to the route of an earlier request. The later one may take them back by design.
func (r *Route) ForgetOutputsOfFirstChange() {
	for _, o := range r.Outputs {
		if slices.ContainsFunc(o.Due, func(d Decision) bool { return d.Change == r.First }) {
			r.entry.Waives = append(slices.Clip(r.entry.Waives), o.Type)
		}
	}
	r.dropWaived()
}

// oweLost adds a line that no longer follows from the request.
func (r *Route) oweLost(owed manifest.Owed) {
	if r.outputOf(owed.Type) == nil {
		r.Outputs = append(r.Outputs, Output{Destination: owed.Destination(), Type: owed.Type, Due: []Decision{{IsAlways: true}}})
	}
	if effect, isOfJob := manifest.EffectOfJob(owed.Type); isOfJob {
		r.addJobEffect(owed.Type, effect)
	}
	if owed.Program == "" {
		return
	}
	if r.Effects[owed.Program] == nil {
		r.Effects[owed.Program] = manifest.Footprint{}
	}
	r.Effects[owed.Program][owed.Type] = append(r.Effects[owed.Program][owed.Type], owed.Effect)
}

func (r *Route) dropWaived() {
	r.Outputs = lists.Keep(r.Outputs, func(o Output) bool { return !r.entry.IsWaived(o.Type) })
	maps.DeleteFunc(r.jobEffects, func(name, _ string) bool { return r.entry.IsWaived(name) })
	for program, effectsByType := range r.Effects {
		for eventType, effects := range effectsByType {
			effectsByType[eventType] = lists.Keep(effects, func(e manifest.Effect) bool {
				return !r.entry.IsWaived(manifest.Owed{Type: eventType, Program: program, Effect: e}.String())
			})
			if len(effectsByType[eventType]) == 0 && len(effects) > 0 {
				delete(effectsByType, eventType)
			}
		}
		if len(effectsByType) == 0 {
			delete(r.Effects, program)
		}
	}
}

// Target returns a target whose order is the route's request, so that a trial treats it like any other.
func (r *Route) Target(t manifest.Target) manifest.Target {
	t = manifest.WithoutOrders(t)
	if !manifest.HasPipedApp(t.Manifest) {
		t.App.Place = append(slices.Clip(r.Companions), r.Request)
	}
	t.Operations = map[string]manifest.Operation{manifest.OperationPlace: {Events: r.typesAt("")}}
	for name, d := range t.Destinations {
		d.Events = map[string][]string{manifest.OperationPlace: r.typesAt(name)}
		t.Destinations[name] = d
	}
	for _, host := range []faults.Role{faults.App, faults.Relay} {
		if len(r.Effects[manifest.GuestIn(host)]) > 0 {
			t = manifest.WithGuestIn(t, host)
		}
	}
	if len(r.jobEffects) > 0 {
		t.Handlers = &manifest.Handlers{Names: slices.Sorted(maps.Keys(r.jobEffects)), Effects: r.jobEffects}
	}
	manifest.ChangeConsumers(&t.Manifest, func(key string, c *manifest.Consumer) {
		_, c.EffectsByType = r.Effects[faults.Role(key)].Lines()
	})
	return t
}

// typesAt returns the type of each message that a destination is owed. It is never nil, which would mean that nobody knows them.
func (r *Route) typesAt(destination string) []string {
	types := []string{}
	for _, o := range r.Outputs {
		if o.Destination == destination {
			types = append(types, slices.Repeat([]string{o.Type}, len(o.Due))...)
		}
	}
	return types
}
