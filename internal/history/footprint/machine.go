package footprint

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// MachineNames are the names of this machine and of its user. A manifest that demands one cannot pass on another machine.
type MachineNames []string

var (
	separatorPattern = lazyregexp.New(`[^a-z0-9]+`)
	// signaturePattern matches a column that says which process did the work. Its value may be new at each start.
	signaturePattern = lazyregexp.New(`(?i)(^|_)(host|worker|node|machine|instance|pod|server)_?(id|name)?$|(claimed|handled|processed)_?by$`)
)

// AreIn reports whether a value has one of the names, and not just as a part of a longer word.
func (names MachineNames) AreIn(value string) bool {
	words := func(text string) string {
		return " " + separatorPattern.ReplaceAllString(strings.ToLower(text), " ") + " "
	}
	return slices.ContainsFunc(names, func(name string) bool { return name != "" && strings.Contains(words(value), words(name)) })
}

// removeFrom returns an effect that the same code also has on another machine.
func (names MachineNames) removeFrom(e manifest.Effect) manifest.Effect {
	if names.AreIn(e.Value) || signaturePattern.MatchName(e.Column) {
		e.Value = ""
	}
	segments := strings.Split(e.Path, "/")
	for i := 2; i < len(segments); i++ { // a path begins with a fixed word, even if the machine is called api too
		if names.AreIn(segments[i]) {
			segments[i] = "*"
		}
	}
	e.Path = strings.Join(segments, "/")
	return e
}
