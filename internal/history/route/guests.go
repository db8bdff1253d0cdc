package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file tells the commits of a consumer inside the app or the relay, a guest, from those of its host. A lesson keeps the guest
// waiting, so the host shows first what it changes by itself.

func hostOf(program faults.Role) (_ faults.Role, isGuest bool) {
	for _, host := range []faults.Role{faults.App, faults.Relay} {
		if program == manifest.GuestIn(host) {
			return host, true
		}
	}
	return "", false
}

// withGuests returns the lesson as if each guest had a process of its own.
func (l Lesson) withGuests(r *Route) Lesson {
	l.Commits, l.Delivered = slices.Clone(l.Commits), slices.Clone(l.Delivered)
	for i, m := range l.Delivered {
		if l.TimeOfHosts[m.Program] != nil {
			l.Delivered[i].Program = manifest.GuestIn(m.Program)
		}
	}
	isOfHost := map[Change]bool{}
	for _, c := range lists.Keep(l.Commits, func(c Commit) bool { return l.isInTimeOfHost(c) && !l.isDuringRequest(c) }) {
		for _, row := range c.Changes {
			isOfHost[changeOf(row)] = true
		}
	}
	for i, c := range l.Commits {
		if l.TimeOfHosts[c.Program] != nil && !l.isInTimeOfHost(c) && !l.isDuringRequest(c) {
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
