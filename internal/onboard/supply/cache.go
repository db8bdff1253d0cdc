package supply

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds out what a server such as Redis is to a service. It is the destination if the events arrive there, and
// otherwise a side service. As the destination it serves as the cache too.

// adaptToCache is the part of [Supplier.adapt] for such a server.
func (sup *Supplier) adaptToCache(f *watch.Findings) (why string) {
	if sup.svc.IsCacheOnTrial() && hasMigrationMissedCache(f) {
		sup.svc.Draft.Manifest.Broker = manifest.Broker{Topics: sup.svc.Draft.Manifest.Broker.Topics}
		delete(sup.svc.Draft.Notes, service.Broker.Key())
	}
	a, isRefused := sup.refusedCache(f.Attempts)
	if !isRefused {
		return ""
	}
	sup.Caches = append(sup.Caches, a)
	if hasMigrationMissedCache(f) {
		sup.TriedKinds = append(sup.TriedKinds, brokers.Kind(a.Protocol))
	}
	if _, mayTry := sup.UntriedCache(f.Attempts); !mayTry || sup.svc.Draft.Manifest.Broker.Kind != "" {
		sup.placeCaches()
		return describeSideService(a)
	}
	sup.TriedKinds = append(sup.TriedKinds, brokers.Kind(a.Protocol))
	sup.SetKind(brokers.Kind(a.Protocol), DescribeAttempt(a))
	return DescribeAttempt(a)
}

// hasMigrationMissedCache reports whether the cache has to be a side service, because a migration command reaches no destination.
func hasMigrationMissedCache(f *watch.Findings) bool {
	isMissed := func(a isolate.Attempt) bool { return a.LedTo == "" && brokers.Of(a.Protocol).MayBeCache }
	return f.Failure != nil && f.Failure.Step == diagnosis.Schema && slices.ContainsFunc(f.Attempts, isMissed)
}

// refusedCache returns a new connection that has found no such server, if this machine has one.
func (sup *Supplier) refusedCache(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	for _, a := range attempts {
		isNew := a.LedTo == "" && brokers.Kind(a.Protocol) != sup.svc.Destination().Kind && sup.svc.Draft.Manifest.Services[SideServiceName(a)].Start == nil
		if isNew && sup.SideServiceCommand(a) != nil {
			return a, true
		}
	}
	return isolate.Attempt{}, false
}

// UntriedCache returns a connection to a side service that init has added, and that may be the destination after all.
func (sup *Supplier) UntriedCache(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	for _, a := range sup.Caches {
		if !slices.Contains(sup.TriedKinds, brokers.Kind(a.Protocol)) && sup.mayChangeKind(attempts) {
			return a, true
		}
	}
	return isolate.Attempt{}, false
}

// placeCaches gives each cache a side service, unless it is the destination.
func (sup *Supplier) placeCaches() {
	m := &sup.svc.Draft.Manifest
	for _, a := range sup.Caches {
		if brokers.Kind(a.Protocol) == sup.svc.Destination().Kind {
			delete(m.Services, SideServiceName(a))
			delete(sup.svc.Draft.Notes, service.SideService.Key())
			continue
		}
		if m.Services == nil {
			m.Services = map[string]manifest.Service{}
		}
		m.Services[SideServiceName(a)] = manifest.Service{Process: manifest.Process{Start: sup.SideServiceCommand(a)}, Replaces: []int{a.Port}}
		sup.svc.Draft.Note(service.SideService.Key(), "%s", describeSideService(a))
	}
}

// SideServiceName returns the name of the side service for a connection.
func SideServiceName(a isolate.Attempt) string { return fmt.Sprint("port", a.Port) }

// SideServiceCommand returns nil unless this machine has a program or an image that can serve the connection.
func (sup *Supplier) SideServiceCommand(a isolate.Attempt) []string {
	for _, command := range brokers.Of(a.Protocol).Hints.SideServices {
		words := strings.Fields(command)
		if _, err := exec.LookPath(words[0]); err == nil {
			return words
		}
	}
	return sup.svc.Folder.CacheCommandByKind[brokers.Kind(a.Protocol)]
}

func describeSideService(a isolate.Attempt) string {
	return strings.TrimSuffix(DescribeAttempt(a), ".") + ", so each trial starts one."
}
