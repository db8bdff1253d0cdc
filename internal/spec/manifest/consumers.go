package manifest

import (
	"cmp"
	"io/fs"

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

// ConsumersOf returns the target's own consumers.
func ConsumersOf(m Manifest) (list []ConsumerProgram) {
	if m.Consumer != nil {
		list = append(list, ConsumerProgram{RoleConsumer, *m.Consumer})
	}
	return list
}

// SchemaOf returns the schema of the database that a role uses, and the text of its files.
func SchemaOf(t Target, role string) (Schema, []string) {
	for _, c := range ConsumersOf(t.Manifest) {
		if c.Key == role && c.Database != nil {
			return c.Database.Schema, t.ConsumerSchemaSQL[role]
		}
	}
	return t.Schema, t.SchemaSQL
}

// withDefaults gives a ready rule to a consumer for which the harness has to wait.
func (c Consumer) withDefaults(broker brokers.Descriptor) Consumer {
	c.Replicas = max(c.Replicas, 1)
	c.Ready = cmp.Or(c.Ready, Ready{Port: broker.CallsConsumer}, Ready{Subscribed: c.Database != nil && c.Database.Schema.ByConsumer})
	return c
}

func checkConsumerDatabase(c ConsumerProgram, f *problemList) {
	if c.Database == nil || f.hasProblem(c.Key+".database") {
		return
	}
	switch key, s := c.SchemaKey(), c.Database.Schema; {
	case s.ByApp:
		f.add(key, "the app cannot reach this database; write %q if the consumer creates its tables when it starts", schemaByConsumerShorthand)
	case len(s.Files)+len(s.Run) == 0 && !s.ByConsumer:
		f.add(key, "the key is missing; write a list of SQL files: [stock.sql], a migration command: {run: [./migrate]}, or %q", schemaByConsumerShorthand)
	default:
		checkSchemaFilesAndCommand(key, s, f)
	}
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
		textsByKey[c.Key] = readSchemaFiles(c.SchemaKey(), c.Database.Schema.Files, dir, f)
		if len(t.Build) == 0 { // a build may create the folder
			requireFolder(c.SchemaKey()+".dir", c.Database.Schema.Dir, dir, f)
		}
	}
	return textsByKey
}
