package target

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
	"github.com/outboxtest/outboxtest/targets"
)

// This file answers what follows from a target alone, without any server or process.

// TestedRoles returns the names of the roles that are under test, with each consumer program. The result does not include
// the harness's built-in consumer.
func TestedRoles(t targets.Target) []string {
	list := []string{targets.RoleApp}
	if !t.Relay.InApp {
		list = append(list, targets.RoleRelay)
	}
	for _, c := range manifest.StartedConsumers(t.Manifest) {
		list = append(list, c.Key)
	}
	return list
}

// PublisherRole returns the role that takes events from the outbox to the broker.
func PublisherRole(t targets.Target) faults.Role {
	if t.Relay.InApp {
		return faults.App
	}
	return faults.Relay
}

// JudgedConsumers returns the names of the consumers whose effects are judged. It is empty if messages end at the destination and
// the target has no consumer.
func JudgedConsumers(t targets.Target) []string {
	if t.HasBuiltinConsumer() {
		return []string{roles.ConsumerName}
	}
	names := []string{} // JSON has a list here, never null
	for _, c := range manifest.ConsumersOf(t.Manifest) {
		names = append(names, c.Names...)
	}
	return names
}

// BrokerLayout returns what the broker must have before the roles start: the topics and queues of the manifest,
// and a queue for the built-in consumer.
func BrokerLayout(t targets.Target) broker.Layout {
	b := t.Broker
	layout := broker.Layout{
		Topics: b.Topics, TargetStreamName: b.Stream, ExistingStreamName: b.ExistingStream,
		ExchangeType: b.ExchangeType, Queues: slices.Clone(b.Queues), DeduplicationScope: b.DeduplicationScope,
		AnswerStatus: b.Answer.Status, AnswerBody: b.Answer.Body,
	}
	// The trial of a route starts no such consumer. Its queue still stands for those of other teams, without which RabbitMQ keeps nothing.
	if !manifest.HasOwnConsumer(t.Manifest) && !brokers.Of(b.Kind).IsFinal {
		layout.Queues, layout.BuiltinConsumerQueue = append(layout.Queues, roles.ConsumerName), roles.ConsumerName
	}
	for _, name := range slices.Sorted(maps.Keys(b.QueuesAs)) {
		layout.Queues = append(layout.Queues, name)
		if q := b.QueuesAs[name]; q.Type == manifest.QueueQuorum {
			if layout.DeliveryLimitByQuorumQueue == nil {
				layout.DeliveryLimitByQuorumQueue = map[string]int{}
			}
			layout.DeliveryLimitByQuorumQueue[name] = q.DeliveryLimit
		}
	}
	return layout
}

// processesByKey returns the roles, the side services and the migrations, by their keys in the manifest.
func processesByKey(t targets.Target) map[string]targets.Process {
	processes := map[string]targets.Process{"schema": manifest.MigrationOf(t.Schema)}
	for _, role := range TestedRoles(t) {
		processes[role] = t.Process(role)
	}
	for name, s := range t.Services {
		processes[manifest.ServiceKey(name)] = s.Process
	}
	for _, c := range manifest.ConsumersOf(t.Manifest) {
		if c.Database != nil {
			processes[c.SchemaKey()] = manifest.MigrationOf(c.Database.Schema)
		}
	}
	return processes
}

func containersByKey(t targets.Target) map[string]targets.Container {
	containers := map[string]targets.Container{}
	for key, p := range processesByKey(t) {
		if p.InContainer() {
			containers[key] = p.Container
		}
	}
	return containers
}

// UsesEngine reports whether a container engine runs one of the target's processes.
func UsesEngine(t targets.Target) bool {
	return !t.Unpack && len(containersByKey(t)) > 0
}
