package watch

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds a queue in a server that was taken for a cache, because the events also go elsewhere.

// tryCacheAsDestination makes a further destination of a cache whose lists or streams have grown. A consumer could no longer reach it.
func (in *Init) tryCacheAsDestination(f *Findings) (why string) {
	m := &in.Draft.Manifest
	hasRoom := !in.destination().IsAbsent && len(in.triedAddrs) < manifest.MaxDestinations
	if !hasRoom || f.Failure != nil || manifest.HasOwnConsumer(*m) {
		return ""
	}
	for _, a := range in.caches {
		if slices.Contains(f.servicesWithQueues, sideServiceName(a)) && !slices.Contains(in.triedAddrs, a.Addr()) {
			delete(m.Services, sideServiceName(a))
			delete(in.Draft.Notes, Service.Key())
			return in.addDestination(a)
		}
	}
	return ""
}

// restoreCache undoes [Init.tryCacheAsDestination] if that start has failed, or has shown no events there.
// A list of the latest orders names them too, but has no id of the outbox.
func (in *Init) restoreCache(f *Findings) (why string) {
	m := &in.Draft.Manifest
	for name, d := range m.Destinations {
		isCache := slices.ContainsFunc(in.caches, func(a isolate.Attempt) bool { return a.Addr() == d.Address })
		if isCache && (f.Failure != nil || !f.Further[name].HasIDOfOutbox) {
			delete(m.Destinations, name)
			delete(in.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
			in.placeCaches()
			return "No event of the outbox was seen at " + d.Address + ", so it is a side service."
		}
	}
	return ""
}
