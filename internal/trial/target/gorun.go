package target

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// PutGoRunOnClock compiles the roles that start with "go run" for the clock. A start could not wait for that.
// A role that does not compile in this way starts as the user wrote it.
func (l *Launcher) PutGoRunOnClock(ctx context.Context) {
	l.goLinkStepByRole = map[string]*goclock.LinkStep{}
	for _, role := range TestedRoles(l.Target) {
		p := l.Target.Process(role)
		argv := goRunWithoutRunning(p.Start)
		if argv == nil || p.InContainer() || os.MkdirAll(l.LogsDir, 0o755) != nil {
			continue
		}
		s := proc.Spec{
			Name: role + ".start", Argv: argv, Dir: l.Target.WorkDir(p), Env: buildEnvironment(p.Env), Guard: l.Guard,
			LogPath: filepath.Join(l.LogsDir, "go-run.log"), Secrets: l.Secrets,
		}
		l.goLinkStepByRole[role] = tryBuildOnClock(ctx, s)
	}
}

// goRunWithoutRunning returns a command that only compiles what the given "go run" would run. It returns nil for other commands.
func goRunWithoutRunning(argv []string) []string {
	if len(argv) < 3 || filepath.Base(argv[0]) != "go" || argv[1] != "run" {
		return nil
	}
	if slices.ContainsFunc(argv, func(word string) bool { return strings.HasPrefix(word, "-exec") || strings.HasPrefix(word, "--exec") }) {
		return nil // that flag would win over ours, and start the service
	}
	return slices.Concat(argv[:2], []string{"-exec=true"}, argv[2:])
}
