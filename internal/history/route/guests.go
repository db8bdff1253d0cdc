package route

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file tells the commits of a consumer inside the app or the relay, a guest, from those of its host. A lesson keeps the guest
// waiting, so the host shows first what it changes by itself.

// destinationsOfGuests returns those whose calls or mails are effects. A trial tells them from the host's own by their destination, so one
// that gets both stays an output of the route. So does one that the manifest lists as such.
func (l Lesson) destinationsOfGuests(entry manifest.Route) (names []string) {
	isOutput := map[string]bool{"": true}
	for _, e := range lists.Keep(eventsIn(l.Sent...), func(e event) bool { return e.Program.Base() != faults.Consumer }) {
		names = lists.AppendNew(names, e.Destination.Name)
		isListed := slices.Contains(entry.Owes, e.eventType) || slices.Contains(entry.Waives, e.eventType)
		if isListed || !e.Destination.isFinal() || !l.isOfGuest(Commit{At: e.At, Program: e.Program}) {
			isOutput[e.Destination.Name] = true
		}
	}
	return lists.Keep(names, func(name string) bool { return !isOutput[name] })
}

func (l Lesson) isOfGuest(c Commit) bool {
	return l.TimeOfHosts[c.Program] != nil && !l.isInTimeOfHost(c) && !l.isDuringRequest(c)
}

// withGuests returns the lesson as if each guest had a process of its own.
func (l Lesson) withGuests(r *Route) Lesson {
	l.Commits, l.Delivered = slices.Clone(l.Commits), slices.Clone(l.Delivered)
	for i, m := range l.Delivered {
		if l.TimeOfHosts[m.Program] != nil {
			l.Delivered[i].Program = manifest.GuestIn(m.Program)
		}
	}
	l.CallsByProgram = maps.Clone(l.CallsByProgram)
	for host := range l.TimeOfHosts {
		if calls := lists.Keep(l.CallsByProgram[host], func(c footprint.Call) bool { return slices.Contains(r.calledByGuests, c.Destination) }); len(calls) > 0 {
			l.CallsByProgram[manifest.GuestIn(host)] = calls
		}
	}
	isOfHost := map[Change]bool{}
	for _, c := range lists.Keep(l.Commits, func(c Commit) bool { return l.isInTimeOfHost(c) && !l.isDuringRequest(c) }) {
		for _, row := range c.Changes {
			isOfHost[changeOf(row)] = true
		}
	}
	for i, c := range l.Commits {
		if l.isOfGuest(c) {
			l.Commits[i].Program = manifest.GuestIn(c.Program)
			l.Commits[i].Changes = lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !isOfHost[changeOf(row)] && !r.isMark(row) })
		}
	}
	return l
}

func (l Lesson) isInTimeOfHost(c Commit) bool {
	return slices.ContainsFunc(l.TimeOfHosts[c.Program], func(s footprint.Span) bool { return s.From <= c.At && c.At <= s.To })
}

func (l Lesson) isDuringRequest(c Commit) bool {
	return c.mayBeOfApp() && slices.ContainsFunc(l.Calls, func(call Call) bool { return call.isOpenAt(c.At) })
}
