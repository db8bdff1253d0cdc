package session

import (
	"context"
	"errors"
	"os"

	"github.com/outboxtest/outboxtest/internal/host/callsite/tracer"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/trial/debezium"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
	"github.com/outboxtest/outboxtest/targets"
)

// RoleCommand returns the command that starts the harness's own binary as a child process that runs the given
// role.
func (s *Session) RoleCommand(role string) (argv, env []string) {
	// With the default GOGC, just loading the harness's packages would trigger a garbage collection at each start.
	env = []string{roles.RoleEnvVar + "=" + role, roles.SkipProcessListEnv, "GOGC=400"}
	if role == roles.Consumer || role == roles.SQLApp || role == isolate.KeeperRole || stack.IsBrokerRole(role) {
		// Dozens of these processes run at the same time and are mostly idle, so additional threads would only
		// waste CPU time. The target's own roles keep the default GOMAXPROCS.
		env = append(env, "GOMAXPROCS=1")
	}
	return []string{s.Options.HarnessBinary}, env
}

// RunRole is the main function of a child process that was started with the command from [Session.RoleCommand].
// The role is either built into the harness, or is a Go function of one of the listed targets.
func RunRole(ctx context.Context, role string, list []targets.Target) error {
	roles.UnsetSkipProcessListEnv()
	if played, err := stack.BrokerMain(ctx, role); played {
		return err
	}
	switch role {
	case roles.Guard:
		return proc.GuardMain(os.Stdin, os.Stdout, stack.CleanupFuncs())
	case tracer.Role:
		return tracer.Main()
	case debezium.Role:
		return debezium.Main(ctx)
	case roles.SQLApp:
		return roles.RunSQLApp(ctx)
	case roles.Consumer:
		return roles.RunConsumer(ctx)
	}
	for _, t := range list {
		for name, run := range t.Go {
			if roles.RoleEnvValue(t.Name, name) == role {
				return run(ctx)
			}
		}
	}
	return errors.New("this binary has no such role: pass its target to harness.Child or harness.Main")
}
