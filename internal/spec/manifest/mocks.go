package manifest

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// A mock is a side service that answers the requests of an HTTP destination. The roles reach it only through that destination.

// DestinationOfMock returns the destination whose requests the side service answers, or "".
func DestinationOfMock(m Manifest, service string) faults.Server {
	if m.Broker.Answer.Service == service {
		return faults.Broker
	}
	for _, name := range DestinationNames(m) {
		if m.Destinations[name].Answer.Service == service {
			return faults.DestinationNamed(name)
		}
	}
	return ""
}

// ServicesWithoutFaults returns the side services that stand behind no destination, and then the keys of the destinations at which
// nothing is due.
func ServicesWithoutFaults(m Manifest) []string {
	names := slices.DeleteFunc(m.ServiceNames(), func(name string) bool { return DestinationOfMock(m, name) != "" })
	for _, name := range DestinationNames(m) {
		if !GetsEvents(m, name) && len(CallersOf(m, name)) == 0 {
			names = append(names, string(faults.DestinationNamed(name)))
		}
	}
	return names
}

func checkMock(t Target, f *problemList) {
	const key = "broker.answer.service"
	switch a := t.Broker.Answer; {
	case !slices.Contains(t.ServiceNames(), a.Service):
		f.add(key, "the manifest has no side service %q; add it to services", a.Service)
	case a.Status != 0 || a.Body != "":
		f.add(key, "the service gives the whole answer; leave out status and body")
	}
}

// checkMockIsUnshared is needed because a role has one address for a side service, which can lead to only one proxy.
func checkMockIsUnshared(m Manifest, name string, f *problemList) {
	own, service := faults.DestinationNamed(name), m.Destinations[name].Answer.Service
	if first := DestinationOfMock(m, service); service != "" && first != own {
		f.add(string(own)+".answer.service", "%s answers for %s already; start a second copy of it under services", service, first)
	}
}
