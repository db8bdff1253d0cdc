package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// checkLinks checks that all traffic of every instance went through the proxies, and that the proxies could decode
// it.
func (o *observation) checkLinks() Step {
	if !o.facts.HasTrialEnded {
		return Step{State: NotTried}
	}
	if unreadable := slices.DeleteFunc(o.traffic.links(), func(link string) bool { return !o.traffic.summarizeLinks(link).isUnreadable }); len(unreadable) > 0 {
		return o.facts.failedStepIfTrialEnded(strings.Join(unreadable, ", ")+" could not be read: no fault can be injected there", disableTLSAdvice).markCertainIf(true)
	}
	var used []string
	for _, link := range o.traffic.links() {
		switch role, server := history.RoleOf(link), history.ServerOf(link); {
		case o.traffic.summarizeLinks(link).hasTraffic && o.view.HasRole(role):
			used = append(used, link)
		case o.mustConnect(role, server):
			return o.failedStepForUnusedProxy(fmt.Sprintf("nothing passed on %s: %s", link, history.InstanceOf(link)), role, server)
		}
	}
	for _, role := range faults.Roles() {
		for _, server := range []faults.Server{faults.Postgres, faults.Broker} {
			if o.mustConnect(role, server) && o.traffic.summarizeBetween(role, server).isSilent() {
				return o.failedStepForUnusedProxy(fmt.Sprintf("nothing passed between the %s and its proxy to %s: it", role, serverName(server)), role, server)
			}
		}
	}
	if note := o.ledgers.bypassNote(); note != "" {
		return o.facts.failedStepIfTrialEnded(strings.TrimPrefix(note, "; "),
			fmt.Sprintf("find the process that uses an address of its own, and give it %s; and %s", whereToFindAddress(faults.Postgres), whereToFindAddress(faults.Broker))).markCertainIf(true)
	}
	// A fault-free run can pass all steps and still not have tested enough for the verdict pass.
	if reasons := properties.Earned(o.view.Events); len(reasons) > 0 {
		return o.facts.failedStepIfTrialEnded(reasons[0], "fix this first: until then the target cannot earn a pass", reasons[1:]...)
	}
	return okStep(strings.Join(used, ", ") + ": all traffic was read")
}

// failedStepForUnusedProxy returns a failed step for a role that did not use its proxy to a server. The failure is certain if
// the trial is over. It is also certain if a relay does almost nothing and has not connected to Postgres.
func (o *observation) failedStepForUnusedProxy(what string, role faults.Role, server faults.Server) Step {
	return o.facts.failedStepIfTrialEnded(what+" uses another address"+o.ledgers.bypassNote(), proxyAddressAdvice(role, server)).
		markCertainIf(!o.facts.isTrialRunning || o.facts.AreRelaysInactive && role == o.view.Publisher() && server == faults.Postgres)
}

// mustConnect reports whether the target has the role, and the role cannot do its job without the server.
func (o *observation) mustConnect(role faults.Role, server faults.Server) bool {
	return o.view.HasRole(role) && (role == o.view.Publisher() || role == faults.App && server == faults.Postgres || role == faults.Consumer && server == faults.Broker)
}
