package callsite

import (
	"embed"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

//go:embed hooks/sitecustomize.py hooks/node.cjs
var hookFiles embed.FS

// WriteHooks puts the hooks below a folder.
func WriteHooks(dir string) error { return os.CopyFS(dir, hookFiles) }

// WithHooks returns an environment in which Python and Node load the hooks below dir. Variables also reach a runtime behind
// a script, so nobody has to know what a command starts.
func WithHooks(env []string, dir, journal, destination string) []string {
	hooks := filepath.Join(dir, "hooks")
	return append(slices.Clone(env), JournalEnvVar+"="+journal, DestinationEnvVar+"="+destination,
		prepend(env, "PYTHONPATH", hooks, ":"),
		prepend(env, "NODE_OPTIONS", "--enable-source-maps --require "+strconv.Quote(filepath.Join(hooks, "node.cjs")), " "))
}

func prepend(env []string, name, value, separator string) string {
	own := ""
	for _, entry := range env {
		if text, found := strings.CutPrefix(entry, name+"="); found {
			own = text
		}
	}
	if own == "" {
		return name + "=" + value
	}
	return name + "=" + value + separator + own
}
