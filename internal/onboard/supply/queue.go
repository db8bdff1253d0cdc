package supply

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds a queue in a server that was taken for a cache, because the events also go elsewhere.

// tryCacheAsDestination makes a further destination of a cache whose lists or streams have grown. A consumer could no longer reach it.
func (sup *Supplier) tryCacheAsDestination(f *watch.Findings) (why string) {
	m := &sup.Draft.Manifest
	hasRoom := !sup.Destination().IsAbsent && len(sup.triedAddrs) < manifest.MaxDestinations
	if !hasRoom || f.Failure != nil || manifest.HasOwnConsumer(*m) {
		return ""
	}
	for _, a := range sup.Caches {
		if slices.Contains(f.ServicesWithQueues, SideServiceName(a)) && !slices.Contains(sup.triedAddrs, a.Addr()) {
			delete(m.Services, SideServiceName(a))
			delete(sup.Draft.Notes, service.SideService.Key())
			return sup.addDestination(a)
		}
	}
	return ""
}

// restoreCache undoes [Supplier.tryCacheAsDestination] if that start has failed, or has shown no events there.
// A list of the latest orders names them too, but has no id of the outbox.
func (sup *Supplier) restoreCache(f *watch.Findings) (why string) {
	m := &sup.Draft.Manifest
	for name, d := range m.Destinations {
		isCache := slices.ContainsFunc(sup.Caches, func(a isolate.Attempt) bool { return a.Addr() == d.Address })
		if isCache && (f.Failure != nil || !f.Further[name].HasIDOfOutbox) {
			delete(m.Destinations, name)
			delete(sup.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
			sup.placeCaches()
			return "No event of the outbox was seen at " + d.Address + ", so it is a side service."
		}
	}
	return ""
}
