package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// links: what every instance said passed its proxies and was read.
func (x *sight) links() Step {
	if !x.facts.Whole {
		return Step{State: NotTried}
	}
	if opaque := slices.DeleteFunc(x.linkNames(), func(name string) bool { return !x.on(name).opaque }); len(opaque) > 0 {
		return x.wrong(strings.Join(opaque, ", ")+" could not be read: no fault can be placed there", mendOpaque).certainly(true)
	}
	for _, name := range x.linkNames() {
		role, server := history.RoleOf(name), history.ServerOf(name)
		if !x.expected(role, server) || x.on(name).carried > 0 {
			continue
		}
		return x.wrong(fmt.Sprintf("nothing passed on %s: %s uses another address%s", name, history.InstanceOf(name), x.past()),
			fmt.Sprintf("have the %s connect to the address that it is given: %s", role, address(server))).certainly(x.comesNoMore(role, server))
	}
	for _, role := range []string{targets.RoleApp, targets.RoleRelay, targets.RoleConsumer} {
		for _, server := range []string{postgres, broker} {
			if x.expected(role, server) && x.unconnected(role, server) {
				return x.wrong(fmt.Sprintf("nothing passed between the %s and its proxy to %s: it uses another address%s", role, serverName(server), x.past()),
					fmt.Sprintf("have the %s connect to the address that it is given: %s", role, address(server))).certainly(x.comesNoMore(role, server))
			}
		}
	}
	if len(x.bypassed) > 0 {
		return x.wrong("past the proxies came "+strings.Join(x.bypassed, ", "),
			fmt.Sprintf("see which of its processes uses an address of its own; have it use %s; and %s", address(postgres), address(broker))).certainly(true)
	}
	// What the judgement asks of a run without faults, beside what the steps asked.
	if reasons := properties.Earned(x.history); len(reasons) > 0 {
		return x.wrong(reasons[0], "until this is seen no pass is earned", reasons[1:]...)
	}
	var texts []string
	for _, name := range x.linkNames() {
		if x.on(name).carried > 0 && slices.Contains(x.trial.Roles, history.RoleOf(name)) {
			texts = append(texts, name)
		}
	}
	return fine(strings.Join(texts, ", ") + ": all of it was read")
}

// comesNoMore reports whether a role that was not seen at a server will not be: the trial is over,
// or it is a relay that rests.
func (x *sight) comesNoMore(role, server string) bool {
	return !x.facts.goesOn || x.facts.Resting && role == relayRole(x.m) && server == postgres
}

// expected reports whether the role has to be seen at the server.
func (x *sight) expected(role, server string) bool {
	if !slices.Contains(x.trial.Roles, role) {
		return false
	}
	switch role {
	case targets.RoleApp:
		return server == postgres || x.m.Relay.InApp
	case targets.RoleConsumer:
		return server == broker
	}
	return true
}
