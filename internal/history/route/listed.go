package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Owe makes the route owe what the manifest lists under owes, in place of what it was seen to do. A nil list changes nothing.
func (r *Route) Owe(listed []string) {
	if r.listed = listed; listed == nil {
		return
	}
	for _, line := range r.Entry().Owes {
		if !slices.Contains(listed, line) {
			r.LeftOut = lists.AppendNew(r.LeftOut, line+", which its key owes does not list")
		}
	}
	seen := *r
	r.Outputs, r.Effects = nil, map[faults.Role]manifest.Footprint{}
	for _, line := range listed {
		owed, _ := manifest.ParseOwed(line) // the manifest's check has read it
		if r.outputOf(owed.Type) == nil {
			r.oweOutput(owed, seen.outputOf(owed.Type))
		}
		if owed.Program != "" {
			r.oweEffect(owed, seen.Effects[owed.Program][owed.Type])
		}
	}
}

func (r *Route) oweOutput(owed manifest.Owed, seen *Output) {
	if seen == nil {
		seen = &Output{Destination: owed.Destination(), Type: owed.Type, Due: []Decision{{IsAlways: true}}}
		r.HasLostOutput = true
	}
	r.Outputs = append(r.Outputs, *seen)
}

func (r *Route) oweEffect(owed manifest.Owed, seen []manifest.Effect) {
	effects := lists.Keep(seen, func(e manifest.Effect) bool {
		return manifest.Owed{Type: owed.Type, Program: owed.Program, Effect: e}.String() == owed.String()
	})
	if len(effects) == 0 {
		effects, r.HasLostOutput = []manifest.Effect{owed.Effect}, true
	}
	if r.Effects[owed.Program] == nil {
		r.Effects[owed.Program] = manifest.Footprint{}
	}
	r.Effects[owed.Program][owed.Type] = append(r.Effects[owed.Program][owed.Type], effects...)
}

// Target returns a target whose order is the route's request, so that a trial treats it like any other.
func (r *Route) Target(t manifest.Target) manifest.Target {
	t = manifest.WithoutOrders(t)
	t.App.Place = []manifest.Request{r.Request}
	t.Operations = map[string]manifest.Operation{manifest.OperationPlace: {Events: r.typesAt("")}}
	for name, d := range t.Destinations {
		d.Events = map[string][]string{manifest.OperationPlace: r.typesAt(name)}
		t.Destinations[name] = d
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
