package main

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// update writes the events and the effects that the service has now into its manifest.
func (c *initCommand) update(cmd *cobra.Command, path string) error {
	if part, isGiven := findInitPart(func(p initPart) bool { return cmd.Flags().Changed(string(p.Part)) }); isGiven {
		return exit.BadInput("--update takes the service from %s: leave out --%s", path, part.Part)
	}
	target, err := c.app.loadManifest(path)
	if err != nil {
		return err
	}
	o, err := c.serverFlags.harnessOptions(c.app, cmd)
	if err != nil {
		return err
	}
	ctx := cmd.Context()
	c.linePrinter.printLabeledLine("watch", "starting the service of %s, to see its events and their effects", path)
	return c.app.withHarnessSession(ctx, o.For(target), func(handle *harness.Session) error {
		s := session.Of(session.Handle(*handle))
		if target, err = s.OnChosenServers(target); err != nil {
			return err
		}
		if err := s.Build(ctx, target, nil); err != nil {
			return err
		}
		updates, err := findUpdates(ctx, s, target)
		if err != nil {
			return err
		}
		return c.writeUpdates(path, updates)
	})
}

func (c *initCommand) writeUpdates(path string, updates []watch.Update) error {
	if len(updates) == 0 {
		c.linePrinter.printLabeledLine("unchanged", "the service has no event and no effect that could be added to %s", path)
		return nil
	}
	saved, err := os.ReadFile(path)
	if err != nil {
		return exit.BadInput("read the manifest: %v", err)
	}
	dir := filepath.Dir(path)
	stored, err := secret.ReadStore(os.DirFS(dir))
	if err != nil {
		return exit.BadInput("%v", err)
	}
	storedCount := len(stored)
	text, areAllSet := string(yamlfile.ToUTF8(saved)), true
	for _, u := range updates {
		c.linePrinter.printLineToPaste("was", string(u.Key)+": "+draft.OneLine(u.Old))
		c.linePrinter.printLineToPaste("now", string(u.Key)+": "+draft.OneLine(u.New))
		edited, isSet := draft.Set(text, u.Key, withReferences(u.New, &c.app.secrets, stored))
		text, areAllSet = edited, areAllSet && isSet
	}
	if !areAllSet {
		return exit.BadInput("%s is unchanged, because init edits no mapping in braces: copy the new values by hand", path)
	}
	if len(stored) > storedCount {
		if err := saveSecrets(dir, stored); err != nil {
			return exit.BadInput("store the secrets: %v", err)
		}
		c.linePrinter.printLabeledLine("secrets", "%s has a new line; in CI, set it as an environment variable", filepath.Join(dir, secret.File))
	}
	if _, err := manifest.Parse(path, []byte(text), manifest.Folder(dir), nil); err != nil {
		return exit.BadInput("%s is unchanged, because it would not be valid with the new values:\n%v", path, err)
	}
	if err := atomicfile.WriteBytes(path, []byte(text)); err != nil {
		return exit.BadInput("write the manifest: %v", err)
	}
	c.linePrinter.printLabeledLine("wrote", "%s; later runs take these lines for correct, so check them", path)
	return nil
}
