package manifest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func checkConsumers(t Target, f *problemList) {
	if t.Consumer == nil && t.Go[RoleConsumer] != nil && !f.hasProblem("consumer") {
		f.add("consumer", "the consumer has a Go function, but nothing to judge it by; write names and applied")
	}
	switch d, key := brokers.Of(t.Broker.Kind), consumersKey(t.Manifest); {
	case !HasOwnConsumer(t.Manifest):
	case d.IsFinal && !d.CallsConsumer && d.ClientURLScheme != "": // a target without any server has its own advice
		f.add(key, "messages end at the %s, so a consumer would get nothing; leave the key out", d.Noun)
	case len(t.Consumers) > 0 && t.Consumer != nil:
		f.add(key, "the manifest has consumer too; move that program here, under a name")
	case len(t.Consumers) > 0 && d.CallsConsumer:
		f.add(key, "an HTTP endpoint has one receiver; write it as consumer, and test another one with another manifest")
	case len(t.Consumers) > maxConsumers:
		f.add(key, "these are %d programs; write at most %d, and test the others with another manifest", len(t.Consumers), maxConsumers)
	default:
		keyByName := map[string]string{}
		for _, c := range ConsumersOf(t.Manifest) {
			checkConsumer(t, c, f)
			checkConsumerNames(c, keyByName, f)
		}
	}
}

func checkConsumer(t Target, c ConsumerProgram, f *problemList) {
	if !faults.Role(c.Key).IsValid() {
		f.add(c.Key, "this cannot be part of an instance's name; use letters, digits, dashes and underscores")
		return
	}
	if c.In != "" {
		checkHost(t, c, f)
	} else {
		checkProcess(t, c.Key, c.Process, f)
	}
	checkConsumerDatabase(t, c, f)
	if c.Ready.Subscribed && t.CallsConsumer() {
		f.add(c.Key+".ready", `this consumer is called by HTTP, and subscribes to nothing; write "GET /path", or leave the key out`)
	}
	if c.State != nil && c.State != t.State {
		checkStateQueries(c.Key+".state", *c.State, f)
	}
	if len(c.effectLines()) > 0 {
		checkEffects(t, c, f)
		return
	}
	checkConsumerEvents(t, c, f)
	if c.Applied == "" && (c.State == nil || len(c.Names) == 0) { // the effects are learned, or only the state is judged
		return
	}
	if len(c.Names) == 0 && !f.hasProblem(c.Key+".names") {
		f.add(c.Key+".names", "the key is missing; list the consumers as the applied query spells them")
	}
	requireNonBlank(f, c.Key+".applied", c.Applied,
		"the query for the effects: event id, consumer, and their number, such as SELECT event_id, consumer, count(*) FROM effects GROUP BY 1, 2")
}

// checkConsumerNames adds the program's names to those of the earlier programs.
func checkConsumerNames(c ConsumerProgram, keyByName map[string]string, f *problemList) {
	for i, name := range c.Names {
		switch key, owner := fmt.Sprintf("%s.names[%d]", c.Key, i), keyByName[name]; {
		case !requireNonBlank(f, key, name, "a consumer's name"):
		case owner == c.Key:
			f.add(key, "%q is listed twice", name)
		case owner != "":
			f.add(key, "%s has the name %q too; let each applied query return a name of its own", owner, name)
		}
		keyByName[name] = c.Key
	}
}

func checkConsumerDatabase(t Target, c ConsumerProgram, f *problemList) {
	if c.Database == nil || f.hasProblem(c.Key+".database") {
		return
	}
	switch key, s := c.SchemaKey(), c.Database.Schema; {
	case s.ByApp:
		f.add(key, "the app cannot reach this database; write %q if the consumer creates its tables when it starts", schemaByConsumerShorthand)
	case len(s.Files) == 0 && !HasMigration(s) && !s.ByConsumer:
		f.add(key, "the key is missing; write a list of SQL files: [stock.sql], a migration command: {run: [./migrate]}, or %q", schemaByConsumerShorthand)
	default:
		checkSchemaFilesAndCommand(t, key, s, f)
	}
}

func checkConsumerEvents(t Target, c ConsumerProgram, f *problemList) {
	for _, name := range slices.Sorted(maps.Keys(c.Events)) {
		switch key := yamlfile.JoinKey(c.Key+".events", name); {
		case !slices.Contains(c.Names, name):
			f.add(key, "names has no %q; %s", name, yamlfile.SuggestName(name, c.Names))
		case t.Event.Type == "":
			f.add(key, "the manifest does not read an event's type; add a rule such as type: 'body:$.type' under event")
		case len(c.Events[name]) == 0:
			f.add(key, "a consumer without events has no effect to judge; list a type, or remove the name from names")
		}
	}
}
