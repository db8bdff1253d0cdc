package manifest

import (
	"cmp"
	"io/fs"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Database is a database that a consumer has to itself. See docs/guides/consumers.md.
type Database struct {
	// Schema says how to create the database's tables.
	Schema Schema `yaml:"schema"`
}

// ConsumerProgram is one program of the target that applies events.
type ConsumerProgram struct {
	// Key is the program's key in the manifest. It is also the role in the names of its instances.
	Key string
	Consumer
}

// SchemaKey returns the manifest's key for the schema of the program's own database.
func (c ConsumerProgram) SchemaKey() string { return c.Key + ".database.schema" }

// maxConsumers limits the programs under consumers. Each may take a database and a replication slot in every trial.
const maxConsumers = 8

// ConsumersOf returns the target's own consumers, sorted by their keys. A program under consumers that has an applied query
// and no names has its own name.
func ConsumersOf(m Manifest) (list []ConsumerProgram) {
	if m.Consumer != nil {
		c := *m.Consumer
		c.State = cmp.Or(c.State, m.State)
		list = append(list, ConsumerProgram{RoleConsumer, c.withNamesOfFootprint(RoleConsumer)})
	}
	for _, name := range slices.Sorted(maps.Keys(m.Consumers)) {
		c := m.Consumers[name]
		if len(c.Names) == 0 && c.Applied != "" {
			c.Names = []string{name}
		}
		list = append(list, ConsumerProgram{string(faults.ConsumerNamed(name)), c.withNamesOfFootprint(name)})
	}
	return list
}

// HasOwnConsumer reports whether the manifest has consumer or consumers.
func HasOwnConsumer(m Manifest) bool { return m.Consumer != nil || len(m.Consumers) > 0 }

// Programs returns the keys of the programs that play a role. Only consumers can have several.
func Programs(m Manifest, role faults.Role) (keys []faults.Role) {
	if role != faults.Consumer || len(m.Consumers) == 0 {
		return []faults.Role{role}
	}
	for _, c := range ConsumersOf(m) {
		keys = append(keys, faults.Role(c.Key))
	}
	return keys
}

// ChangeConsumers calls change for each of the target's own consumers. Earlier copies of the manifest stay as they are.
func ChangeConsumers(m *Manifest, change func(key string, c *Consumer)) {
	if m.Consumer != nil {
		m.Consumer = new(*m.Consumer)
		change(RoleConsumer, m.Consumer)
	}
	m.Consumers = maps.Clone(m.Consumers)
	for _, name := range slices.Sorted(maps.Keys(m.Consumers)) {
		c := m.Consumers[name]
		change(string(faults.ConsumerNamed(name)), &c)
		m.Consumers[name] = c
	}
}

// consumersKey returns the key under which the manifest has its consumers.
func consumersKey(m Manifest) string {
	if len(m.Consumers) > 0 {
		return "consumers"
	}
	return RoleConsumer
}

func isConsumer(role string) bool { return faults.Role(role).Base() == faults.Consumer }

// SchemaOf returns the schema of the database that a role uses, and the text of its files.
func SchemaOf(t Target, role string) (Schema, []string) {
	for _, c := range ConsumersOf(t.Manifest) {
		if c.Key == role && c.Database != nil {
			return c.Database.Schema, t.ConsumerSchemaSQL[role]
		}
	}
	return t.Schema, t.SchemaSQL
}

// setDefaults gives a ready rule to a consumer for which the harness has to wait.
func (c *Consumer) setDefaults(broker brokers.Descriptor) {
	c.Replicas = max(c.Replicas, 1)
	c.Ready = cmp.Or(c.Ready, Ready{Port: broker.CallsConsumer}, Ready{Subscribed: c.Database != nil && c.Database.Schema.ByConsumer})
}

// readConsumerSchemaFiles returns the value for [Target.ConsumerSchemaSQL].
func readConsumerSchemaFiles(t Target, dir fs.FS, f *problemList) (textsByKey map[string][]string) {
	for _, c := range ConsumersOf(t.Manifest) {
		if c.Database == nil {
			continue
		}
		if textsByKey == nil {
			textsByKey = map[string][]string{}
		}
		textsByKey[c.Key] = readSchemaFiles(c.SchemaKey(), c.Database.Schema, dir, f)
		if len(t.Build) == 0 { // a build may create the folder
			requireFolder(c.SchemaKey()+".dir", c.Database.Schema.Dir, dir, f)
		}
	}
	return textsByKey
}

// EventsByConsumer joins [Consumer.Events] of all programs. The result is empty if every consumer applies every event.
func EventsByConsumer(m Manifest) map[string][]string {
	joined := map[string][]string{}
	for _, c := range ConsumersOf(m) {
		maps.Copy(joined, c.Events)
	}
	return joined
}
