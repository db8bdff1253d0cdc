package report

import (
	"path/filepath"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/routechange"
)

// ChangeLines has a line for each difference between the service and its manifest, and the command that accepts them.
func (r Result) ChangeLines() []string {
	if len(r.Changes) == 0 {
		return nil
	}
	lines := []string{"Changed since the manifest was written:"}
	for _, c := range r.Changes {
		lines = append(lines, hangingLines("  ", c.String()+".")...)
	}
	return append(lines, labelledWhole("accept", r.commandThatAcceptsChanges())...)
}

func (r Result) commandThatAcceptsChanges() string {
	words := []string{"init", "--update"}
	if slices.ContainsFunc(r.Changes, routechange.Change.IsLoss) {
		words = append(words, "--force")
	}
	if name := filepath.Base(r.Target); name != "outbox.yaml" {
		words = append(words, "--file", name)
	}
	if folder := filepath.Dir(r.Target); folder != "." {
		words = append(words, folder)
	}
	return ShellCommand(words...)
}

// awaitsAcceptance reports whether a change keeps the run from passing. What is only new has been tested.
func (r Result) awaitsAcceptance() bool {
	return slices.ContainsFunc(r.Changes, func(c routechange.Change) bool { return c.IsLoss() || c.IsRenaming() })
}
