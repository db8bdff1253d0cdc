package sweep

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// waysOf returns each way once that the route's outputs take.
func (r *Run) waysOf(route *trial.Route) (ways []report.Way) {
	for _, o := range route.Outputs {
		way := report.Way{Destination: cmp.Or(o.Destination, brokers.Of(r.Target.Broker.Kind).DisplayName)}
		if effect, isOfJob := manifest.EffectOfJob(o.Type); isOfJob {
			way.Destination = effect.Table
		}
		if !o.IsDirect {
			way.Sender = o.Sender
		}
		if !o.IsDirect && !slices.Contains(route.Unstored, o.Type) {
			way.Outbox = route.Outbox
		}
		for _, program := range slices.Sorted(maps.Keys(route.Effects)) {
			if len(route.Effects[program][o.Type]) > 0 {
				way.Consumers = append(way.Consumers, r.hostOf(program))
			}
		}
		if !slices.ContainsFunc(ways, func(known report.Way) bool { return reflect.DeepEqual(known, way) }) {
			ways = append(ways, way)
		}
	}
	return ways
}

// hostOf returns the process that gets the faults of a consumer.
func (r *Run) hostOf(program faults.Role) faults.Role {
	for _, host := range manifest.PossibleHosts(r.Target) {
		if program == manifest.GuestIn(host) {
			return host
		}
	}
	return program
}

// processNamesOf takes them from the compose services whose settings the app and the relay have.
func processNamesOf(m manifest.Manifest) map[faults.Role]string {
	names := map[faults.Role]string{}
	for role, list := range map[faults.Role][]manifest.Settings{faults.App: m.App.Settings, faults.Relay: m.Relay.Settings} {
		if i := slices.IndexFunc(list, func(s manifest.Settings) bool { return s.Service != "" }); i >= 0 {
			names[role] = list[i].Service
		}
	}
	if names[faults.Relay] == names[faults.App] { // a command that was given by hand borrows the app's settings
		delete(names, faults.Relay)
	}
	return names
}
