package service

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// SharedDatabase is the text of --schema for a consumer that works in the app's database, whatever it dials.
const SharedDatabase = "shared"

var consumerNamePattern = lazyregexp.New(`^([A-Za-z0-9_-]+):\s*(.+)$`)

// envRoles returns what --env may name besides a consumer.
func envRoles() []string { return []string{manifest.RoleApp, manifest.RoleRelay, string(Schema)} }

// parseConsumer reads COMMAND, or NAME:COMMAND for one of several programs.
func (svc *Service) parseConsumer(text string) error {
	m, c := &svc.Draft.Manifest, manifest.Consumer{}
	match := consumerNamePattern.FindStringSubmatch(text)
	switch {
	case match == nil && len(m.Consumers) == 0:
		if m.Consumer != nil {
			svc.Tell("consumer", "only the last --consumer counts; to test several, write each as NAME:COMMAND")
		}
		m.Consumer = &c
		return svc.parseCommand(manifest.RoleConsumer, &c.Process, text)
	case match == nil || m.Consumer != nil:
		return errors.New("each of several consumers needs a name: write NAME:COMMAND")
	case slices.Contains(envRoles(), match[1]) || match[1] == manifest.RoleConsumer || m.Consumers[match[1]].Start != nil:
		return fmt.Errorf("the name %s is taken: give this consumer another", match[1])
	case m.Consumers == nil:
		m.Consumers = map[string]manifest.Consumer{}
	}
	err := svc.parseCommand(string(faults.ConsumerNamed(match[1])), &c.Process, match[2])
	m.Consumers[match[1]] = c
	return err
}

// FlagName returns the word by which a flag names the consumer with this key.
func FlagName(key string) string { return key[strings.LastIndex(key, ".")+1:] }

// cutConsumer splits NAME:TEXT, if NAME is that of a consumer.
func (svc *Service) cutConsumer(text string) (c manifest.ConsumerProgram, rest string, ok bool) {
	for _, c := range manifest.ConsumersOf(svc.Draft.Manifest) {
		if rest, ok := strings.CutPrefix(text, FlagName(c.Key)+":"); ok {
			return c, strings.TrimSpace(rest), true
		}
	}
	return c, text, false
}

// ChangeConsumer changes the draft's consumer with this key.
func (svc *Service) ChangeConsumer(key string, change func(*manifest.Consumer)) {
	manifest.ChangeConsumers(&svc.Draft.Manifest, func(other string, c *manifest.Consumer) {
		if other == key {
			change(c)
		}
	})
}

// DatabaseKey returns the key of a consumer's own database.
func DatabaseKey(consumerKey string) draft.Key { return draft.Key(consumerKey + ".database") }

// setConsumerSchema takes the user's text for a consumer's own database.
func (svc *Service) setConsumerSchema(c manifest.ConsumerProgram, text string) (err error) {
	var database *manifest.Database
	if text != SharedDatabase {
		if database = new(manifest.Database); c.Database != nil {
			*database = *c.Database
		}
		_, err = addToSchema(&database.Schema, manifest.Folder(svc.Dir), text)
		svc.ownEnvByRole[c.SchemaKey()] = database.Schema.Env
	}
	svc.ChangeConsumer(c.Key, func(c *manifest.Consumer) { c.Database = database })
	svc.isGiven[DatabaseKey(c.Key)] = true
	svc.Draft.Note(DatabaseKey(c.Key), "You gave this.")
	return err
}

// cutProcess splits NAME:TEXT, if NAME is that of a process in the folder, or the word consumer.
func (svc *Service) cutProcess(text string) (name, rest string, ok bool) {
	name, rest, ok = strings.Cut(text, ":")
	isKnown := name == manifest.RoleConsumer || slices.ContainsFunc(svc.Folder.Deployed, func(d hints.Deployed) bool { return d.Name == name })
	return name, strings.TrimSpace(rest), ok && isKnown
}

// keepSchemaFor checks the text of --schema for a process that is no consumer yet, and keeps it until then.
func (svc *Service) keepSchemaFor(name, text string) error {
	if name == manifest.RoleConsumer {
		return errors.New("no --consumer is given: write the name that the compose file or the Procfile has for the consumer before the colon")
	}
	svc.givenSchemasByProcess[name] = append(svc.givenSchemasByProcess[name], text)
	_, err := addToSchema(&manifest.Schema{}, manifest.Folder(svc.Dir), text)
	return err
}

// cutEnvRole splits ROLE:NAME, and returns the manifest's key for the role. The key is empty if there is no role.
func (svc *Service) cutEnvRole(text string) (key, name string, err error) {
	if c, name, ok := svc.cutConsumer(text); ok {
		return c.Key, name, nil
	}
	role, name, ok := strings.Cut(text, ":")
	if !ok {
		return "", text, nil
	}
	if !slices.Contains(envRoles(), role) {
		known := envRoles()
		for _, c := range manifest.ConsumersOf(svc.Draft.Manifest) {
			known = append(known, FlagName(c.Key))
		}
		return "", "", fmt.Errorf("%q is no role of this service: write one of %s before the colon", role, strings.Join(known, ", "))
	}
	return role, name, nil
}
