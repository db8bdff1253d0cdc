package watch

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds out what a server such as Redis is to a service. It is the destination if the events arrive there, and
// otherwise a side service. As the destination it serves as the cache too.

// adaptToCache is the part of [Init.adapt] for such a server.
func (in *Init) adaptToCache(f *Findings) (why string) {
	if why := in.restoreCache(f); why != "" {
		return why
	}
	if in.isCacheOnTrial() && hasMigrationMissedCache(f) {
		in.Draft.Manifest.Broker = manifest.Broker{Topics: in.Draft.Manifest.Broker.Topics}
		delete(in.Draft.Notes, Broker.Key())
	}
	a, isRefused := in.refusedCache(f.Attempts)
	if !isRefused {
		if in.isCacheOnTrial() && f.Failure != nil {
			return in.tryFinalDestination(f)
		}
		return ""
	}
	in.caches = append(in.caches, a)
	if hasMigrationMissedCache(f) {
		in.triedKinds = append(in.triedKinds, brokers.Kind(a.Protocol))
	}
	if _, mayTry := in.untriedCache(f.Attempts); !mayTry || in.Draft.Manifest.Broker.Kind != "" {
		in.placeCaches()
		return describeSideService(a)
	}
	in.triedKinds = append(in.triedKinds, brokers.Kind(a.Protocol))
	in.setKind(brokers.Kind(a.Protocol), describeAttempt(a))
	return describeAttempt(a)
}

// hasMigrationMissedCache reports whether the cache has to be a side service, because a migration command reaches no destination.
func hasMigrationMissedCache(f *Findings) bool {
	isMissed := func(a isolate.Attempt) bool { return a.LedTo == "" && brokers.Of(a.Protocol).MayBeCache }
	return f.Failure != nil && f.Failure.Step == diagnosis.Schema && slices.ContainsFunc(f.Attempts, isMissed)
}

// isCacheOnTrial reports whether the destination is a server that may yet turn out to be only a cache.
func (in *Init) isCacheOnTrial() bool {
	return in.destination().MayBeCache && !in.isGiven[Broker.Key()]
}

// certainKind is the kind of destination, or "" for a cache on trial. A variable with the address of that one would later lead
// to the real destination.
func (in *Init) certainKind() brokers.Kind {
	if in.isCacheOnTrial() {
		return ""
	}
	return in.destination().Kind
}

// refusedCache returns a new connection that has found no such server, if this machine has one.
func (in *Init) refusedCache(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	for _, a := range attempts {
		isNew := a.LedTo == "" && brokers.Kind(a.Protocol) != in.destination().Kind && in.Draft.Manifest.Services[sideServiceName(a)].Start == nil
		if isNew && in.sideServiceCommand(a) != nil {
			return a, true
		}
	}
	return isolate.Attempt{}, false
}

// untriedCache returns a connection to a side service that init has added, and that may be the destination after all.
func (in *Init) untriedCache(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	for _, a := range in.caches {
		if !slices.Contains(in.triedKinds, brokers.Kind(a.Protocol)) && in.mayChangeKind(attempts) {
			return a, true
		}
	}
	return isolate.Attempt{}, false
}

// placeCaches gives each cache a side service, unless it is the destination.
func (in *Init) placeCaches() {
	m := &in.Draft.Manifest
	for _, a := range in.caches {
		if brokers.Kind(a.Protocol) == in.destination().Kind {
			delete(m.Services, sideServiceName(a))
			delete(in.Draft.Notes, Service.Key())
			continue
		}
		if m.Services == nil {
			m.Services = map[string]manifest.Service{}
		}
		m.Services[sideServiceName(a)] = manifest.Service{Process: manifest.Process{Start: in.sideServiceCommand(a)}, Replaces: []int{a.Port}}
		in.Draft.Note(Service.Key(), "%s", describeSideService(a))
	}
}

func sideServiceName(a isolate.Attempt) string { return fmt.Sprint("port", a.Port) }

// sideServiceCommand returns nil unless this machine has a program or an image that can serve the connection.
func (in *Init) sideServiceCommand(a isolate.Attempt) []string {
	for _, command := range brokers.Of(a.Protocol).Hints.SideServices {
		words := strings.Fields(command)
		if _, err := exec.LookPath(words[0]); err == nil {
			return words
		}
	}
	return in.Folder.CacheCommandByKind[brokers.Kind(a.Protocol)]
}

func describeSideService(a isolate.Attempt) string {
	return strings.TrimSuffix(describeAttempt(a), ".") + ", so each trial starts one."
}
