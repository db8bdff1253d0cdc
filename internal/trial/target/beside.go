package target

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
)

// besideVariable carries the script, because every user of the machine can read a process's arguments.
const besideVariable = "OUTBOXTEST_BESIDE"

// besideScript returns the shell text that starts the commands in the background, and starts each again after a failure.
func (l *Launcher) besideScript(key string, p manifest.Process, a manifest.Addresses) (string, error) {
	var script strings.Builder
	for _, c := range p.Beside {
		var s proc.Spec
		if err := expandCommand(&s, key, c.Run, key, c.Env, a); err != nil {
			return "", err
		}
		dir := l.Target.CommandDir(c)
		if p.InContainer() {
			dir = cmp.Or(c.Dir, ".")
		}
		fmt.Fprintf(&script, "(cd %s && until env %s; do sleep 1; done) >&2 &\n", shellwords.Join(dir), shellwords.Join(slices.Concat(s.Env, s.Argv)...))
	}
	return script.String(), nil
}

// withBeside makes the commands of the script children of the role's process. So they share its links, its clock and its faults.
func withBeside(s proc.Spec, script string) proc.Spec {
	if script != "" {
		s.Argv = append([]string{"sh", "-c", `eval "$` + besideVariable + `"; exec "$@"`, s.Name}, s.Argv...)
		s.Env = append(slices.Clone(s.Env), besideVariable+"="+script)
	}
	return s
}
