package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
)

// tryManifest examines what was written as doctor does, and says what to do next. The
// manifest stays, whatever is found.
func (a *app) tryManifest(cmd *cobra.Command, path string, text []byte, f initFlags, say notes) (properties.Verdict, error) {
	fmt.Fprintln(a.out)
	found, err := a.examination(cmd, path, f.flags)
	switch wrong := found.Wrong(); {
	case wrong != nil:
		say.note("next", "%s", afterWrong(path, text, wrong.Name))
	case err != nil && cmd.Context().Err() == nil:
		say.note("next", "%s is written; mend what follows, and try it: outboxtest doctor %s", path, path)
	case err == nil && found.Verdict() != properties.Pass:
		say.note("next", "the manifest holds; mend the outbox, and try it again: outboxtest doctor %s", path)
	}
	return concluded(found, err)
}

// afterWrong says which key to edit after a step was wrong.
func afterWrong(path string, text []byte, step string) string {
	var at []string
	for _, key := range keysOf(step) {
		if line := lineOf(string(text), key); line > 0 {
			at = append(at, fmt.Sprintf("%s (line %d)", key, line))
		}
	}
	if len(at) == 0 {
		return fmt.Sprintf("mend that, and try it again: outboxtest doctor %s", path)
	}
	return fmt.Sprintf("look at %s in %s, and try it again: outboxtest doctor %s", strings.Join(at, " and "), path, path)
}

// keysOf are the keys of the manifest that a step stands on.
func keysOf(step string) []string {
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

// lineOf is the line of a key in what init wrote; 0 where it is not there.
func lineOf(text, key string) int {
	above, below, nested := strings.Cut(key, ".")
	inside := false
	for i, line := range strings.Split(text, "\n") {
		if !strings.HasPrefix(line, " ") && !strings.HasPrefix(line, "#") && line != "" {
			inside = strings.HasPrefix(line, above+":")
			if inside && !nested {
				return i + 1
			}
		}
		if inside && strings.HasPrefix(line, "  "+below+":") {
			return i + 1
		}
	}
	return 0
}
