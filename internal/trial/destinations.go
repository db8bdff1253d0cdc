package trial

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// DestinationOf describes the destination at which a fault has its point. That is the first, unless the point names another.
func DestinationOf(f faults.Fault, t targets.Target, first brokers.Descriptor) brokers.Descriptor {
	if f.At != nil && f.At.Link.Server.DestinationName() != "" {
		return brokers.Of(t.Destinations[f.At.Link.Server.DestinationName()].Kind)
	}
	return first
}

// WhyDestinationsAreUnknown names the first link to a further destination that the target lacks, or returns "".
func WhyDestinationsAreUnknown(t targets.Target, s scenario.Scenario) string {
	var links []faults.Link
	for _, f := range s.AllFaults() {
		links = append(links, f.On, cmp.Or(f.At, &faults.Point{}).Link, cmp.Or(f.Until, &faults.Point{}).Link)
		for _, p := range f.Drop {
			links = append(links, p.Link)
		}
	}
	for _, link := range links {
		switch name := link.Server.DestinationName(); {
		case name == "":
		case t.Destinations[name].Kind == "":
			return fmt.Sprintf("the manifest has no destination %s; its key destinations has %v", name, manifest.DestinationNames(t.Manifest))
		case slices.Contains(manifest.CallersOf(t.Manifest, name), link.Role), s.Route != "", manifest.HasOnlyRoutes(t.Manifest):
		case link.Is(faults.Consumer):
			return fmt.Sprintf("the link %s gets no faults, because %s.effects has no line call %s", link, link.Role, name)
		case !manifest.GetsEvents(t.Manifest, name):
			return fmt.Sprintf("no event is due at the destination %s, so it gets no faults", name)
		}
	}
	return ""
}

// describeDestinations returns the value of [history.Trial.Destinations].
func (t *trial) describeDestinations() []history.Destination {
	l := t.launcher
	if len(l.TestedDestinations()) == 0 {
		return nil
	}
	list := []history.Destination{{Server: faults.Broker, Kind: l.Stack.Broker.Descriptor().Kind}}
	for _, d := range l.TestedDestinations() {
		list = append(list, history.Destination{Server: d.Server, Kind: d.Kind(), Events: manifest.EventsDueAt(l.Target.Manifest, d.Server.DestinationName())})
	}
	return list
}

// describeCalled returns the value of [history.Trial.Called].
func (t *trial) describeCalled() (list []history.Destination) {
	for _, d := range t.launcher.Destinations {
		if len(d.Callers) > 0 {
			list = append(list, history.Destination{Server: d.Server, Kind: d.Kind()})
		}
	}
	return list
}
