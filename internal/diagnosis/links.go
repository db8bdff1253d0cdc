package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// checkLinks checks that all traffic of every instance passed its proxies, and that they could read it.
func (o *observation) checkLinks() Step {
	if !o.facts.Ended {
		return Step{State: NotTried}
	}
	if unreadable := slices.DeleteFunc(o.traffic.links(), func(link string) bool { return !o.traffic.on(link).unreadable }); len(unreadable) > 0 {
		return o.facts.wrongStep(strings.Join(unreadable, ", ")+" could not be read: no fault can be injected there", fixUnreadable).certainIf(true)
	}
	var used []string
	for _, link := range o.traffic.links() {
		switch role, server := history.RoleOf(link), history.ServerOf(link); {
		case o.traffic.on(link).used && o.view.HasRole(role):
			used = append(used, link)
		case o.mustConnect(role, server):
			return o.unusedProxy(fmt.Sprintf("nothing passed on %s: %s", link, history.InstanceOf(link)), role, server)
		}
	}
	for _, role := range faults.Roles() {
		for _, server := range []faults.Server{faults.Postgres, faults.Broker} {
			if o.mustConnect(role, server) && o.traffic.between(role, server).isSilent() {
				return o.unusedProxy(fmt.Sprintf("nothing passed between the %s and its proxy to %s: it", role, serverName(server)), role, server)
			}
		}
	}
	if note := o.ledgers.bypassNote(); note != "" {
		return o.facts.wrongStep(strings.TrimPrefix(note, "; "),
			fmt.Sprintf("find the process that uses an address of its own, and give it %s; and %s", addressOf(faults.Postgres), addressOf(faults.Broker))).certainIf(true)
	}
	// The checker asks more of a fault-free run than the steps do.
	if reasons := properties.Earned(o.view.Events); len(reasons) > 0 {
		return o.facts.wrongStep(reasons[0], "fix this first: until then the target cannot earn a pass", reasons[1:]...)
	}
	return okStep(strings.Join(used, ", ") + ": all traffic was read")
}

// unusedProxy reports that a role did not use its proxy to a server. That is certain if the trial
// is over, or if a relay does almost nothing and has not reached Postgres.
func (o *observation) unusedProxy(what string, role faults.Role, server faults.Server) Step {
	return o.facts.wrongStep(what+" uses another address"+o.ledgers.bypassNote(), fixAddress(role, server)).
		certainIf(!o.facts.stillRunning || o.facts.Resting && role == o.view.Publisher() && server == faults.Postgres)
}

// mustConnect reports whether the target has the role, and the role cannot do its job without the server.
func (o *observation) mustConnect(role faults.Role, server faults.Server) bool {
	return o.view.HasRole(role) && (role == o.view.Publisher() || role == faults.App && server == faults.Postgres || role == faults.Consumer && server == faults.Broker)
}
