package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
)

// runDoctorOnManifest runs doctor on the new manifest, and prints what to do next. The manifest is kept
// even if a step fails.
func (c *initCommand) runDoctorOnManifest(cmd *cobra.Command, path string, text []byte) (properties.Verdict, error) {
	fmt.Fprintln(c.app.stdout)
	doctor := doctorCommand{app: c.app, serverFlags: c.serverFlags}
	found, err := doctor.examineTarget(cmd, path)
	switch wrong := found.Wrong(); {
	case wrong != nil:
		c.linePrinter.printLabeledLine("next", "%s, and try it again: outboxtest doctor %s", adviceForFailedStep(path, text, wrong.Name), path)
	case err != nil && cmd.Context().Err() == nil:
		c.linePrinter.printLabeledLine("next", "%s is written; fix the error below, and try it: outboxtest doctor %s", path, path)
	case err == nil && found.Verdict() != properties.Pass:
		c.linePrinter.printLabeledLine("next", "the manifest works; fix the outbox, and try it again: outboxtest doctor %s", path)
	case err == nil:
		c.linePrinter.printLabeledLine("next", "now, and for every pull request: outboxtest run %s --quick", path)
		c.linePrinter.printLabeledLine("next", "every night, the whole sweep: outboxtest run %s", path)
	}
	return found.Verdict(), err
}

// adviceForFailedStep returns a hint that says which manifest keys the user should edit after a step of doctor has
// failed.
func adviceForFailedStep(path string, text []byte, step string) string {
	var places []string
	for _, key := range manifestKeysForDoctorStep(step) {
		if line := lineNumberOfManifestKey(string(text), key); line > 0 {
			places = append(places, fmt.Sprintf("%s (line %d)", key, line))
		}
	}
	if len(places) == 0 {
		return "fix that"
	}
	return fmt.Sprintf("look at %s in %s", strings.Join(places, " and "), path)
}

// manifestKeysForDoctorStep returns the manifest keys that a step of doctor depends on.
func manifestKeysForDoctorStep(step string) []string {
	return map[string][]string{
		diagnosis.Build:      {"build"},
		diagnosis.Schema:     {"schema"},
		diagnosis.App:        {"app.start", "app.env", "app.ready"},
		diagnosis.Order:      {"app.place", "app.sql", "app.env"},
		diagnosis.Committed:  {"committed", "app.place", "app.sql"},
		diagnosis.Pending:    {"pending"},
		diagnosis.Relay:      {"relay", "relay.env"},
		diagnosis.Event:      {"relay", "relay.env", "app.env", "broker"},
		diagnosis.Understood: {"event.order", "event.id"},
		diagnosis.Applied:    {"consumer", "event.id"},
		diagnosis.Links:      {"app.env", "relay.env"},
	}[step]
}

// lineNumberOfManifestKey returns the line number of a key in a manifest that init wrote, or 0 if the key is missing.
func lineNumberOfManifestKey(text, key string) int {
	parent, child, nested := strings.Cut(key, ".")
	inParent := false
	for i, line := range strings.Split(text, "\n") {
		if !strings.HasPrefix(line, " ") && !strings.HasPrefix(line, "#") && line != "" {
			inParent = strings.HasPrefix(line, parent+":")
			if inParent && !nested {
				return i + 1
			}
		}
		if inParent && strings.HasPrefix(line, "  "+child+":") {
			return i + 1
		}
	}
	return 0
}
