package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// One process may do several hops. Links, points and faults name the process. [ProgramBehind] and [Exchange.Program] name the hop.

// Guest is a consumer program that runs in the process of the app or of the relay, its host. A host has at most one.
type Guest struct {
	Program faults.Role `json:"program"`
	Host    faults.Role `json:"host"`
	// Calls lists the destinations to which the host sends only the guest's calls.
	Calls []faults.Server `json:"calls,omitempty"`
}

// Guests says which processes of a trial do which work.
type Guests []Guest

// GuestsOf returns [Trial.Guests] with the methods, which are no part of the public API.
func GuestsOf(t *Trial) Guests { return t.Guests }

// In returns the guest in the process of a link or an instance. It is zero if there is none.
func (l Guests) In(link string) Guest {
	for _, g := range l {
		if g.Host == ProgramOf(link) {
			return g
		}
	}
	return Guest{}
}

// ProcessOf returns the role in the names of a program's instances.
func (l Guests) ProcessOf(program faults.Role) faults.Role {
	for _, g := range l {
		if g.Program == program {
			return g.Host
		}
	}
	return program
}

// Runs reports whether the process of a link or an instance does the work of a role, or of one consumer program.
func (l Guests) Runs(link string, role faults.Role) bool {
	guest := l.In(link).Program
	return isOfRole(ProgramOf(link), role) || guest != "" && isOfRole(guest, role)
}

// IsLinkOfCalls reports whether the link leads from a consumer to a further destination.
func (l Guests) IsLinkOfCalls(link string) bool {
	return IsLinkOfCalls(link) || slices.Contains(l.In(link).Calls, ExactServerOf(link))
}

// IsLinkBetween is like the function [IsLinkBetween], but a host's links are its guest's too.
func (l Guests) IsLinkBetween(link string, role faults.Role, server faults.Server) bool {
	return l.Runs(link, role) && ServerOf(link) == server && !l.IsLinkOfCalls(link)
}

// OwnerOf returns the value of [Wire.Guest] for an event on the link.
func (l Guests) OwnerOf(link string, name label.Label) faults.Role {
	g := l.In(link)
	if server := ExactServerOf(link); slices.Contains(g.Calls, server) || server == faults.Broker && name.IsOfSubscriber() {
		return g.Program
	}
	return ""
}

func isOfRole(program, role faults.Role) bool { return program == role || program.Base() == role }

// ProgramBehind returns whose work the event is. It gives all statements of a process to the host, because only a whole transaction
// shows more: see [Exchange.Program].
func ProgramBehind(w *Wire) faults.Role {
	if w.Guest != "" {
		return w.Guest
	}
	return ProgramOf(w.Link)
}

// RoleBehind is like [ProgramBehind], but does not tell several consumers apart.
func RoleBehind(w *Wire) faults.Role { return ProgramBehind(w).Base() }

// IsOfCalls reports whether the event passes between a consumer and a further destination.
func IsOfCalls(w *Wire) bool { return makesCallsOn(ProgramBehind(w), w.Link) }

// PassesBetween is [IsLinkBetween] for the event's [ProgramBehind].
func PassesBetween(w *Wire, role faults.Role, server faults.Server) bool {
	return isWorkBetween(ProgramBehind(w), w.Link, role, server)
}
