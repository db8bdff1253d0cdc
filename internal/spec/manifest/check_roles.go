package manifest

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/connector"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

const orderPlacementHint = "stdio if the app's own process takes orders on its standard input, place if it takes them by HTTP, sql if the harness should write them"

func checkApp(t Target, f *problemList) {
	a := t.App
	drivers := keysThatAreSet([]manifestKeyPresence{{"stdio", a.Stdio}, {"place", len(a.Place) > 0}, {"sql", len(a.SQL) > 0}})
	switch {
	case len(drivers) == 0 && t.Requests != nil:
		checkProcess(t, RoleApp, a.Process, f)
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
	if t.Relay.Debezium.IsSet() || f.isKeyInFile(debeziumKey) {
		checkDebezium(t, f)
		return
	}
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
	if len(t.Relay.Start) > 0 && t.Relay.Request != nil {
		f.add("relay", "a scheduled relay is a command or a request; leave out start or request")
	} else if len(t.Relay.Start) > 0 || t.Relay.Replicas > 1 || t.Go[RoleRelay] != nil {
		f.add("relay", "the app's process is the relay; leave out start and replicas, or give the relay its own process")
	}
}

const (
	debeziumKey  = "relay.debezium"
	debeziumHint = "write the JSON file with which you deploy the connector: debezium: connector.json"
	// debeziumReadyWithinSeconds covers the start of a JVM, the worker's rebalance and the connector's snapshot.
	debeziumReadyWithinSeconds = 120
)

// checkDebezium checks a relay that is a Kafka Connect worker.
func checkDebezium(t Target, f *problemList) {
	r := t.Relay
	if r.Debezium.Connector == "" && !f.hasProblem(debeziumKey) {
		f.add(debeziumKey, "the connector is missing; %s", debeziumHint)
	}
	if !brokers.Of(t.Broker.Kind).HasKafkaConnect {
		f.add(debeziumKey, "Kafka Connect publishes to Kafka; write broker: {kind: kafka}")
	}
	// A flag can choose another database after the connector's file was checked.
	if c, err := connector.Parse([]byte(t.ConnectorJSON)); err == nil {
		if own, isKnown := c.Database(); isKnown && own.Dialect != databases.Of(t.Database.Kind).Dialect {
			f.add(debeziumKey, "the connector reads %s, but the database is %s; choose the database %s", own.DisplayName, databases.Of(t.Database.Kind).DisplayName, own.Kind)
		}
	}
	for _, key := range keysThatAreSet([]manifestKeyPresence{{"start", len(r.Start) > 0}, {"files", len(r.Files) > 0}, {"pooler", r.Pooler != ""}}) {
		f.add("relay."+key, "outboxtest configures and starts the Kafka Connect worker; leave the key out")
	}
	if r.InContainer() || r.InApp || t.Go[RoleRelay] != nil {
		f.add(debeziumKey, "outboxtest starts the Kafka Connect worker as a process of its own; say in only one way what the relay is")
	} else {
		checkNoContainerKeys(RoleRelay, r.Container, f)
	}
	if r.Replicas < 0 || r.Replicas > 1 || t.Limits.Replicas > 1 || t.Limits.Partitioned || slices.Contains(t.Claims, oneOwnerClaim) {
		f.add(debeziumKey, "the connector has one task, so outboxtest starts one worker; leave out replicas, partitioned and %s", oneOwnerClaim)
	}
	checkEnv(RoleRelay, r.Env, new(processTemplateScope(Process{})), f)
	checkReadinessProbe(RoleRelay, r.Process, f)
	for _, name := range slices.Sorted(maps.Keys(r.Debezium.Worker)) {
		if connector.IsFixedWorkerSetting(name) {
			f.add(yamlfile.JoinKey(debeziumKey+".worker", name), "outboxtest sets the worker's addresses and logins; leave the setting out")
		}
	}
	for _, problem := range connector.RegistryProblems(r.Debezium.Worker, r.Env) {
		f.add(debeziumKey+".worker", "%s", problem)
	}
}

// readConnectorFile returns the checked text of the relay's connector, or "" if the relay has none.
func readConnectorFile(m Manifest, dir fs.FS, f *problemList) string {
	r := m.Relay
	name := r.Debezium.Connector
	if name == "" {
		return ""
	}
	text, err := fs.ReadFile(dir, name)
	var c connector.Connector
	if text = yamlfile.ToUTF8(text); err == nil {
		c, err = connector.Parse(text)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		f.add(debeziumKey, "there is no file %s; paths start at the manifest's folder", name)
	case err != nil:
		f.add(debeziumKey, "%s: %v", name, err)
	default:
		for _, problem := range c.Problems(databases.Of(m.Database.Kind), r.Env) {
			f.add(debeziumKey, "%s: %s", name, problem)
		}
	}
	return string(text)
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
	for _, c := range StartedConsumers(t.Manifest) {
		visit(c.Key, c.Process)
	}
}
