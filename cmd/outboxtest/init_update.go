package main

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/routechange"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// update writes the new routes, outputs and names into the manifest. A loss may be a bug, so only --force accepts it.
func (c *initCommand) update(cmd *cobra.Command, path string) error {
	if part, isGiven := findInitPart(func(p initPart) bool { return cmd.Flags().Changed(string(p.Part)) }); isGiven {
		return exit.BadInput("--update takes the service and its requests from %s: leave out --%s, and write the change there, such as a new request under requests.send", path, part.Part)
	}
	target, err := c.app.loadManifest(path)
	if err != nil {
		return err
	}
	if target.Requests == nil && len(manifest.MissingQueries(target.Manifest)) == 0 {
		return exit.BadInput("--update adds routes, and %s has only orders: edit their keys by hand, and check them with outboxtest doctor", path)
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
		found, err := routes.Learn(ctx, s, target, false, nil)
		if err != nil {
			return err
		}
		accepted := c.acceptChanges(found.Changes)
		merged, hasGrown := routes.Merge(routechange.Apply(target.Routes, accepted), routes.Entries(found))
		if !hasGrown && len(accepted) == 0 {
			c.linePrinter.printLabeledLine("unchanged", "the service has no event and no effect that could be added to %s", path)
			return nil
		}
		return c.writeRoutes(path, accepted, routesAsLists(merged))
	})
}

// acceptChanges prints each change, and returns those that go into the manifest.
func (c *initCommand) acceptChanges(changes []routechange.Change) (accepted []routechange.Change) {
	for _, change := range changes {
		if change.IsLoss() && !c.overwriteManifest {
			c.linePrinter.printLabeledLine("kept", "%s; if that is intended, add --force", change)
			continue
		}
		c.linePrinter.printLabeledLine("changed", "%s", change)
		accepted = append(accepted, change)
	}
	return accepted
}

func (c *initCommand) writeRoutes(path string, changes []routechange.Change, merged map[string]map[string]any) error {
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
	text := string(yamlfile.ToUTF8(saved))
	for _, change := range changes {
		if change.Kind == routechange.RouteRenamed {
			text = draft.Rename(text, service.RoutesKey, change.Old, change.New)
		}
	}
	text, isSet := draft.Set(text, service.RoutesKey, withReferences(merged, &c.app.secrets, stored))
	if !isSet {
		c.linePrinter.printLineToPaste("now", "routes: "+draft.OneLine(merged))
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

func routesAsLists(entries map[string]manifest.Route) map[string]map[string]any {
	all := map[string]map[string]any{}
	for name, entry := range entries {
		all[name] = map[string]any{}
		for key, list := range map[string][]string{"decides": entry.Decides, "owes": entry.Owes, "once": entry.Once, "waives": entry.Waives} {
			if list != nil {
				all[name][key] = list
			}
		}
		if entry.Key != "" {
			all[name]["key"] = entry.Key
		}
	}
	return all
}
