package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// checkLinks checks that all traffic of every instance went through the proxies, and that the proxies could decode
// it.
func (o *observation) checkLinks() Step {
	if !o.facts.HasTrialEnded {
		return Step{State: NotTried}
	}
	for _, link := range o.traffic.links() {
		if s := summarize(o.traffic[link]); s.isUnreadable {
			what := fmt.Sprintf("%s could not be read (%s): no fault can be injected there", link, s.whyUnreadable)
			return o.facts.failedStepIfTrialEnded(what, unreadableTrafficAdvice(s.whyUnreadable, o.servers)).markCertainIf(true)
		}
	}
	var used []string
	for _, link := range o.traffic.links() {
		switch role, server := history.RoleOf(link), history.ServerOf(link); {
		case summarize(o.traffic[link]).hasTraffic && o.view.HasRole(role):
			used = append(used, link)
		case o.mustConnect(role, server):
			return o.failedStepForUnusedProxy("nothing passed on "+link, role, server)
		}
	}
	for _, role := range faults.Roles() {
		for _, server := range []faults.Server{faults.Postgres, faults.Broker} {
			if o.mustConnect(role, server) && o.traffic.summarizeBetween(role, server).isSilent() {
				return o.failedStepForUnusedProxy(fmt.Sprintf("nothing passed between the %s and its proxy to %s", role, serverName(server, o.servers)), role, server)
			}
		}
	}
	if note := o.ledgers.bypassNote(); note != "" {
		fix := "find the process that uses an address of its own, and give it " + whereToFindAddress(faults.Postgres)
		if !o.view.Trial.HasHandlers() {
			fix += "; and " + whereToFindAddress(faults.Broker)
		}
		return o.facts.failedStepIfTrialEnded(strings.TrimPrefix(note, "; "), fix).markCertainIf(true)
	}
	// A fault-free run can pass all steps and still not have tested enough for the verdict pass.
	if reasons := properties.Earned(o.wholeHistory); len(reasons) > 0 {
		return o.facts.failedStepIfTrialEnded(reasons[0], "fix this first: until then the target cannot earn a pass", reasons[1:]...)
	}
	return okStep(strings.Join(used, ", ") + ": all traffic was read")
}

// failedStepForUnusedProxy returns a failed step for a role that did not use its proxy to a server. While the trial
// runs, the role may still connect, so the failure is certain only if a connection is known to bypass the proxies.
func (o *observation) failedStepForUnusedProxy(what string, role faults.Role, server faults.Server) Step {
	if failed, found := o.traffic.findFailedHandshake(role, o.servers); found {
		return o.facts.failedStepIfTrialEnded(fmt.Sprintf("%s: the %s %s", what, role, failed.what), failed.fix).markCertainIf(failed.isPermanent || !o.facts.isTrialRunning)
	}
	return o.facts.failedStepIfTrialEnded(what+o.ledgers.bypassNote(), o.adviceForUnusedProxy(role, server)).
		markCertainIf(!o.facts.isTrialRunning || o.usesAnotherAddress(role, server))
}

// adviceForUnusedProxy returns the fix for a role that has sent nothing to a server through its proxy.
func (o *observation) adviceForUnusedProxy(role faults.Role, server faults.Server) string {
	if o.usesAnotherAddress(role, server) {
		return proxyAddressAdvice(role, server)
	}
	return notConnectedAdvice(role, proxyAddressAdvice(role, server))
}

// usesAnotherAddress reports whether the history proves that the role's silent proxy is not just a slow start. Either
// a server has a connection that bypasses the proxies, or the publisher did work that needs the server.
func (o *observation) usesAnotherAddress(role faults.Role, server faults.Server) bool {
	hasPublished := func(r faults.Role) bool {
		return slices.ContainsFunc(o.traffic.eventsBetween(r, faults.Broker), func(w *history.Wire) bool { return label.KindOf(w.Label).IsPublish() })
	}
	switch {
	case len(o.ledgers.bypassingConnections) > 0:
		return true
	case role != o.view.Publisher() || !o.traffic.summarizeBetween(role, server).isSilent():
		return false
	case server == faults.Postgres:
		return len(o.ledgers.brokerLog) > 0 && hasPublished(role)
	}
	return len(o.ledgers.brokerLog) > 0 && !slices.ContainsFunc(faults.Roles(), hasPublished)
}

// mustConnect reports whether the target has the role, and the role cannot do its job without the server.
func (o *observation) mustConnect(role faults.Role, server faults.Server) bool {
	if server == faults.Broker && o.view.Trial.HasHandlers() {
		return false
	}
	if role == faults.Relay && server == faults.Broker && o.view.AppSendsToDestination() {
		return false
	}
	return o.view.HasRole(role) && (role == o.view.Publisher() || role == faults.App && server == faults.Postgres || role == faults.Consumer && server == faults.Broker)
}
