package watch

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// sharedDatabase is the text of --schema for a consumer that works in the app's database, whatever it dials.
const sharedDatabase = "shared"

var consumerNamePattern = lazyregexp.New(`^([A-Za-z0-9_-]+):\s*(.+)$`)

// envRoles returns what --env may name besides a consumer.
func envRoles() []string { return []string{manifest.RoleApp, manifest.RoleRelay, string(Schema)} }

// parseConsumer reads COMMAND, or NAME:COMMAND for one of several programs.
func (in *Init) parseConsumer(text string) error {
	m, c := &in.Draft.Manifest, manifest.Consumer{}
	match := consumerNamePattern.FindStringSubmatch(text)
	switch {
	case match == nil && len(m.Consumers) == 0:
		if m.Consumer != nil {
			in.Tell("consumer", "only the last --consumer counts; to test several, write each as NAME:COMMAND")
		}
		m.Consumer = &c
		return in.parseCommand(manifest.RoleConsumer, &c.Process, text)
	case match == nil || m.Consumer != nil:
		return errors.New("each of several consumers needs a name: write NAME:COMMAND")
	case slices.Contains(envRoles(), match[1]) || match[1] == manifest.RoleConsumer || m.Consumers[match[1]].Start != nil:
		return fmt.Errorf("the name %s is taken: give this consumer another", match[1])
	case m.Consumers == nil:
		m.Consumers = map[string]manifest.Consumer{}
	}
	err := in.parseCommand(string(faults.ConsumerNamed(match[1])), &c.Process, match[2])
	m.Consumers[match[1]] = c
	return err
}

// flagName returns the word by which a flag names the consumer with this key.
func flagName(key string) string { return key[strings.LastIndex(key, ".")+1:] }

// cutConsumer splits NAME:TEXT, if NAME is that of a consumer.
func (in *Init) cutConsumer(text string) (c manifest.ConsumerProgram, rest string, ok bool) {
	for _, c := range manifest.ConsumersOf(in.Draft.Manifest) {
		if rest, ok := strings.CutPrefix(text, flagName(c.Key)+":"); ok {
			return c, strings.TrimSpace(rest), true
		}
	}
	return c, text, false
}

func (in *Init) changeConsumer(key string, change func(*manifest.Consumer)) {
	manifest.ChangeConsumers(&in.Draft.Manifest, func(other string, c *manifest.Consumer) {
		if other == key {
			change(c)
		}
	})
}

func databaseKey(consumerKey string) draft.Key { return draft.Key(consumerKey + ".database") }

// setConsumerSchema takes the user's text for a consumer's own database.
func (in *Init) setConsumerSchema(c manifest.ConsumerProgram, text string) (err error) {
	var database *manifest.Database
	if text != sharedDatabase {
		if database = new(manifest.Database); c.Database != nil {
			*database = *c.Database
		}
		_, err = addToSchema(&database.Schema, manifest.Folder(in.dir), text)
		in.ownEnvByRole[c.SchemaKey()] = database.Schema.Env
	}
	in.changeConsumer(c.Key, func(c *manifest.Consumer) { c.Database = database })
	in.isGiven[databaseKey(c.Key)] = true
	in.Draft.Note(databaseKey(c.Key), "You gave this.")
	return err
}

// cutProcess splits NAME:TEXT, if NAME is that of a process in the folder, or the word consumer.
func (in *Init) cutProcess(text string) (name, rest string, ok bool) {
	name, rest, ok = strings.Cut(text, ":")
	isKnown := name == manifest.RoleConsumer || slices.ContainsFunc(in.Folder.Deployed, func(d hints.Deployed) bool { return d.Name == name })
	return name, strings.TrimSpace(rest), ok && isKnown
}

// keepSchemaFor checks the text of --schema for a process that is no consumer yet, and keeps it until then.
func (in *Init) keepSchemaFor(name, text string) error {
	if name == manifest.RoleConsumer {
		return errors.New("no --consumer is given: write the name that the compose file or the Procfile has for the consumer before the colon")
	}
	in.givenSchemasByProcess[name] = append(in.givenSchemasByProcess[name], text)
	_, err := addToSchema(&manifest.Schema{}, manifest.Folder(in.dir), text)
	return err
}

// cutEnvRole splits ROLE:NAME, and returns the manifest's key for the role. The key is empty if there is no role.
func (in *Init) cutEnvRole(text string) (key, name string, err error) {
	if c, name, ok := in.cutConsumer(text); ok {
		return c.Key, name, nil
	}
	role, name, ok := strings.Cut(text, ":")
	if !ok {
		return "", text, nil
	}
	if !slices.Contains(envRoles(), role) {
		known := envRoles()
		for _, c := range manifest.ConsumersOf(in.Draft.Manifest) {
			known = append(known, flagName(c.Key))
		}
		return "", "", fmt.Errorf("%q is no role of this service: write one of %s before the colon", role, strings.Join(known, ", "))
	}
	return role, name, nil
}
