package supply

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds the protocol of a client that waits for its server to speak first, at an address that does not show it.

// isUnanswered reports whether the clients at the attempt's address have said nothing, although the search for their protocol goes on.
func (sup *Supplier) isUnanswered(a isolate.Attempt, all []isolate.Attempt) bool {
	hasSpoken := slices.ContainsFunc(all, func(other isolate.Attempt) bool {
		return other.Addr() == a.Addr() && other.Protocol != isolate.ProtocolUnknown
	})
	if hasSpoken || len(sup.untriedProtocols(a.Addr())) == 0 {
		return false
	}
	return a.Offered != isolate.ProtocolUnknown || sup.svc.Draft.Manifest.Protocols[a.Addr()] == manifest.OtherProtocol
}

func (sup *Supplier) hasDeclinedGreeting(attempts []isolate.Attempt) bool {
	return slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.HasDeclined && sup.isUnanswered(a, attempts) })
}

// untriedProtocols ends with silence, because a client may only have been slow to speak.
func (sup *Supplier) untriedProtocols(addr string) []isolate.Protocol {
	return slices.DeleteFunc(append(isolate.GreetingProtocols(), manifest.OtherProtocol), func(p isolate.Protocol) bool { return slices.Contains(sup.triedProtocols[addr], p) })
}

// tryNextGreeting names another protocol for an address whose clients have not answered. It returns "" if there is no such address.
func (sup *Supplier) tryNextGreeting(attempts []isolate.Attempt) (why string) {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool { return sup.isUnanswered(a, attempts) })
	if i < 0 {
		return ""
	}
	m, addr, tried := &sup.svc.Draft.Manifest, attempts[i].Addr(), cmp.Or(attempts[i].Offered, manifest.OtherProtocol)
	if sup.triedProtocols == nil {
		sup.triedProtocols = map[string][]isolate.Protocol{}
	}
	sup.triedProtocols[addr] = append(sup.triedProtocols[addr], tried)
	untried := sup.untriedProtocols(addr)
	if tried == manifest.OtherProtocol { // the first guess may have been right, for a client that lacks something else
		sup.triedProtocols[addr] = append(sup.triedProtocols[addr], untried...)
		delete(m.Protocols, addr)
		return fmt.Sprintf("The client at %s has answered no greeting that outboxtest knows.", addr)
	}
	if m.Protocols == nil {
		m.Protocols = map[string]string{}
	}
	m.Protocols[addr] = string(untried[0])
	sup.svc.Draft.Note("protocols", "These clients did not answer the greeting that outboxtest had guessed.")
	return fmt.Sprintf("The client at %s did not answer the greeting of %s.", addr, tried.DisplayName())
}
