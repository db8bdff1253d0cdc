package manifest

import (
	"fmt"
	"slices"
	"strings"
)

const orderPlacementHint = "stdio if the app's own process takes orders on its standard input, place if it takes them by HTTP, sql if the harness should write them"

func checkApp(t Target, f *problemList) {
	a := t.App
	drivers := keysThatAreSet([]manifestKeyPresence{{"stdio", a.Stdio}, {"place", len(a.Place) > 0}, {"sql", len(a.SQL) > 0}})
	switch {
	case len(drivers) == 0 && f.hasProblem("app"):
	case len(drivers) == 0:
		f.add("app", "none of stdio, place and sql is set; write one of them: %s", orderPlacementHint)
	case len(drivers) > 1:
		f.add("app", "%s are set; keep one of them: %s", strings.Join(drivers, " and "), orderPlacementHint)
	case a.Stdio:
		checkProcess(t, RoleApp, a.Process, f)
		if len(a.AbortBy) > 0 {
			f.add("app.abort", "the app takes orders on its standard input, not by HTTP; write true if it can roll one back")
		}
	case len(a.Place) > 0:
		checkProcess(t, RoleApp, a.Process, f)
		checkPlaceOrderRequests(a, t.namesSavedBySetup(), f)
	default:
		checkSQL(t, f)
	}
}

func checkSQL(t Target, f *problemList) {
	a := t.App
	for i, statement := range a.SQL {
		key := fmt.Sprintf("app.sql[%d]", i)
		if requireNonBlank(f, key, statement, "a statement") {
			checkTemplate(f, key, statement, sqlStatementTemplateScope())
		}
	}
	if len(a.Start) > 0 || a.Dir != "" || len(a.Env) > 0 || t.Go[RoleApp] != nil {
		f.add("app", "sql is run by the harness's own process; leave out start, dir and env")
	}
	if a.InContainer() {
		f.add("app", "sql is run by the harness's own process, which is in no container; leave out image, dockerfile and compose")
	} else {
		checkNoContainerKeys(RoleApp, a.Container, f)
	}
	if len(a.Files) > 0 || a.Ready != (Ready{}) || a.ReadyWithin != 0 {
		f.add("app", "sql is run by the harness's own process; leave out files, ready and ready-within")
	}
	checkPooler(RoleApp, a.Process, f)
	if a.Abort || len(a.AbortBy) > 0 {
		f.add("app.abort", "the harness can roll sql back without it; leave it out")
	}
	if a.Replicas < 0 || a.Replicas > 1 {
		f.add("app.replicas", "the harness starts as many apps as a workload needs; leave it out")
	}
}

func checkRelay(t Target, f *problemList) {
	if !t.Relay.InApp {
		checkProcess(t, RoleRelay, t.Relay.Process, f)
		if limit := t.Limits.Replicas; limit > 0 && t.Relay.Replicas > limit {
			f.add("relay.replicas", "%d relays are more than limits.replicas allows, which is %d", t.Relay.Replicas, limit)
		}
		if t.Limits.Partitioned && t.Relay.Replicas < 2 {
			f.add("limits.partitioned", "a single relay publishes all events; set relay.replicas to the number of partitions, or leave the key out")
		}
		return
	}
	if len(t.App.SQL) > 0 {
		f.add("relay", "the app's process cannot publish, since sql is run by the harness; say what to start: {start: [./relay]}")
	}
	if t.Limits.Partitioned {
		f.add("limits.partitioned", "the app's process is the relay, and the harness chooses whether one or two apps run; leave the key out")
	}
	if t.Relay.Pooler != "" {
		f.add("relay.pooler", "the app's process is the relay; write app.pooler instead")
	}
	if len(t.Relay.Start) > 0 || t.Relay.Replicas > 1 || t.Go[RoleRelay] != nil {
		f.add("relay", "the app's process is the relay; leave out start and replicas, or give the relay its own process")
	}
}

func checkConsumer(t Target, f *problemList) {
	c := t.Consumer
	if c == nil {
		if t.Go[RoleConsumer] != nil && !f.hasProblem("consumer") {
			f.add("consumer", "the consumer has a Go function, but nothing to judge it by; write names and applied")
		}
		return
	}
	checkProcess(t, RoleConsumer, c.Process, f)
	if len(c.Names) == 0 && !f.hasProblem("consumer.names") {
		f.add("consumer.names", "the key is missing; list the consumers as the applied query spells them")
	}
	for i, name := range c.Names {
		key := fmt.Sprintf("consumer.names[%d]", i)
		if requireNonBlank(f, key, name, "a consumer's name") && slices.Contains(c.Names[:i], name) {
			f.add(key, "%q is listed twice", name)
		}
	}
	requireNonBlank(f, "consumer.applied", c.Applied,
		"the query for the effects: event id, consumer, and their number, such as SELECT event_id, consumer, count(*) FROM effects GROUP BY 1, 2")
}

// forEachProcess visits each side service, and each role that has its own process, with its manifest key.
func forEachProcess(t Target, visit func(key string, p Process)) {
	for _, name := range t.ServiceNames() {
		visit(ServiceKey(name), t.Services[name].Process)
	}
	visit(RoleApp, t.App.Process)
	if !t.Relay.InApp {
		visit(RoleRelay, t.Relay.Process)
	}
	if t.Consumer != nil {
		visit(RoleConsumer, t.Consumer.Process)
	}
}
