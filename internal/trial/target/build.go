package target

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/debezium"
	"github.com/outboxtest/outboxtest/targets"
)

// Build runs the target's build commands one after another. Each command gets its own process group, which is
// killed when the context ends. The commands' output goes to log files in dir, which Build creates. If progress is
// not nil, Build calls progress before each command. If a command fails, the error is a [*TargetError] that
// includes the end of the command's log.
func Build(ctx context.Context, target targets.Target, guard *proc.Guard, dir string, progress func(done, total int)) error {
	if len(target.Build) == 0 {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make a folder for the logs of the build: %w", err)
	}
	for i, c := range target.Build {
		if progress != nil {
			progress(i, len(target.Build))
		}
		s := proc.Spec{
			Name: fmt.Sprintf("build[%d]", i), Argv: c.Run, Dir: target.CommandDir(c), Env: buildEnvironment(c.Env), Guard: guard,
			LogPath: filepath.Join(dir, fmt.Sprintf("build-%d.log", i)), Secrets: manifest.SecretsOf(target).Forms(),
		}
		if _, err := s.Program(); err != nil && outer.IsInside() {
			s = outer.OnHost(s)
		} else if target.Clock != manifest.ClockReal && tryBuildOnClock(ctx, s) != nil {
			continue
		}
		if err := runCommand(ctx, StageBuild, s, 0); err != nil {
			return err
		}
	}
	return nil
}

func buildEnvironment(own map[string]string) []string {
	env := environmentWithoutHarnessVars()
	for name, value := range own {
		env = append(env, name+"="+value)
	}
	return env
}

// tryBuildOnClock runs a command with the link step that puts Go programs on the clock, and returns that step. It returns nil
// if there is none, or if the command fails. The step may have caused that, so only a failure without it is the user's.
func tryBuildOnClock(ctx context.Context, s proc.Spec) *goclock.LinkStep {
	step := goclock.For(ctx, s)
	if step == nil || runCommand(ctx, StageBuild, step.Apply(s), 0) != nil {
		return nil
	}
	return step
}

// installConnectWorker installs Kafka Connect and Debezium, if they are the target's relay.
func (l *Launcher) installConnectWorker(ctx context.Context) (err error) {
	if !l.Target.Relay.Debezium.IsSet() {
		return nil
	}
	// The worker makes topics and a group, which the harness removes after each trial only from a broker of its own.
	if b := l.Stack.Broker; !b.Descriptor().HasKafkaConnect || !b.IsManaged() {
		return &TargetError{Stage: StageStart, What: "relay.debezium needs a Kafka broker that outboxtest starts", Mend: "leave out --broker, or write --broker container:kafka"}
	}
	l.connectWorker, err = debezium.Install(ctx, l.Stack, server.Options{Dir: l.Stack.Dir(), Guard: l.Guard, RoleCommand: l.SelfCommand, Log: l.Log})
	return err
}

// runCommand runs a command until it exits, and returns an error unless it succeeds. A timeout of 0 means no
// timeout.
func runCommand(ctx context.Context, stage Stage, s proc.Spec, timeout time.Duration) error {
	commandLine := strings.Join(s.Argv, " ")
	// The log must hold only this command's output.
	if err := os.Remove(s.LogPath); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s: %w", s.Name, err)
	}
	p, err := proc.Start(ctx, s)
	if err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return &TargetError{Stage: stage, What: maskSecrets(err.Error(), s.Secrets), Mend: fmt.Sprintf("check %s in the manifest", s.Name)}
	}
	var timedOut <-chan time.Time
	if timeout > 0 {
		timedOut = time.After(timeout)
	}
	select {
	case <-p.Done():
	case <-ctx.Done():
		return errors.Join(ctx.Err(), p.Kill())
	case <-timedOut:
		if err := p.Kill(); err != nil {
			return err
		}
		e := &TargetError{Stage: stage, What: maskSecrets(fmt.Sprintf("%s (%s) did not end within %v", s.Name, commandLine, timeout), s.Secrets)}
		return e.withLog(readProcessLog(s.LogPath))
	}
	if state := p.State(); state.Code != 0 || state.Err != nil {
		e := &TargetError{Stage: stage, What: maskSecrets(fmt.Sprintf("%s (%s) %s", s.Name, commandLine, state), s.Secrets)}
		return e.withLog(readProcessLog(s.LogPath))
	}
	return nil
}
