package target

import (
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

// This file lets one group serve several trials.

// MostInstancesByRole is [InstanceCountByRole] for a group that may also have to run two apps, and so many relays.
func MostInstancesByRole(t targets.Target, s scenario.Scenario, relays int) map[string]int {
	n := InstanceCountByRole(t, s)
	n[targets.RoleRelay] = max(n[targets.RoleRelay], t.Relays(relays))
	if t.CanRunTwoApps() {
		n[targets.RoleApp] = 2
	}
	return n
}

// HasRoomFor reports whether the group has so many instances of each role.
func (g *Group) HasRoomFor(countByRole map[string]int) bool {
	for role, n := range countByRole {
		if n > 0 && !slices.ContainsFunc(g.withSpares(), func(in *Instance) bool { return in.ID == faults.Role(role).Instance(n-1) }) {
			return false
		}
	}
	return true
}

// UseOnly hides all instances but so many of each role. It kills the hidden ones, and those that have to start anew.
func (g *Group) UseOnly(countByRole map[string]int, mustStartAnew func(faults.Instance) bool) (err error) {
	var killed []*Instance
	for _, in := range g.withSpares() {
		isSpare := in.ID.Index >= countByRole[in.ID.Role]
		if in.isSpare.Store(isSpare); isSpare || mustStartAnew(in.ID) {
			err, killed = errors.Join(err, in.Kill()), append(killed, in)
		}
		in.ResetExitCount()
	}
	for len(g.ExitedInstances) > 0 { // the next trial starts them anyway
		<-g.ExitedInstances
	}
	if err != nil {
		return err
	}
	return g.AwaitDisconnected(killed)
}

// HasOpenCall reports whether an app has yet to answer a request, although its caller may have given up.
func (g *Group) HasOpenCall() bool {
	return g.AnyInstanceMatches(faults.App, func(in *Instance) bool {
		driver, _ := in.Driver()
		d, takesRequests := driver.(*requestDriver)
		return takesRequests && d.openCalls.Load() > 0
	})
}

// UseRequestsOf replaces the requests of all later calls, and forgets what the earlier ones have saved. No call may be open.
func (g *Group) UseRequestsOf(t manifest.Target) error {
	next, err := newAppRequests(t.App)
	if err != nil {
		return err
	}
	h := g.requests
	h.mu.Lock()
	defer h.mu.Unlock()
	h.place, h.abort, h.setupSteps = next.place, next.abort, t.Setup
	h.savedBySetup, h.savedValuesByCustomer, h.valuesByOrder = next.savedBySetup, next.savedValuesByCustomer, next.valuesByOrder
	return nil
}

// UseServersOf gives the launcher the streams of another one for the same processes.
func (l *Launcher) UseServersOf(other *Launcher) {
	for i, d := range other.Destinations {
		l.Destinations[i].Stream = d.Stream
	}
}
