// Package session owns what outlives a single run: the servers, the guard process, the container
// engine and the finished builds. It makes the jobs of a run on those servers, and ends everything
// that it has started.
package session

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/machine"
	"github.com/outboxtest/outboxtest/internal/parallel"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/internal/stack/postgres"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// Options say which servers a session starts. harness.Options documents most of them.
type Options struct {
	// Jobs is the number of stacks. If Adaptive is true, a run may start more.
	Jobs     int
	Adaptive bool
	// Stack has the settings that all stacks share. The session fills in the rest.
	Stack                  stack.Options
	Broker, Registry, Pull string
	// Exe is the binary that plays the harness's own roles. If it is empty, the running binary is used.
	Exe string
}

// brokerSource splits Options.Broker into where the broker comes from and which kind it must be.
// The kind is empty if the manifest decides.
func (o Options) brokerSource() (source, kind string) {
	if slices.Contains(brokers.Kinds(), o.Broker) {
		return stack.Auto, o.Broker
	}
	if kind, ok := strings.CutPrefix(o.Broker, stack.Container+":"); ok {
		return stack.Container, kind
	}
	return o.Broker, ""
}

// IsURL reports whether an option names a running server by its URL.
func IsURL(option string) bool { return strings.Contains(option, "://") }

// Session is a set of stacks, each with one PostgreSQL and one broker.
type Session struct {
	Options Options
	Stacks  []*stack.Stack
	// Guard is a process that cleans up if this process is killed.
	Guard *proc.Guard
	// Dir holds the servers' data and the trials' logs.
	Dir    string
	Engine *LazyEngine

	// startStack starts one more stack. With an empty brokerKind, the options decide.
	startStack func(ctx context.Context, brokerKind string) (*stack.Stack, error)
	// hasCapacity reserves the machine's capacity for one more job. It is nil if the number of jobs is fixed.
	hasCapacity func() bool
	ports       *trial.Ports
	containers  *trial.Containers
	builds      *builds
	isPart      bool // another session owns everything that this one uses
}

// Open starts the guard and one stack for each job.
func Open(ctx context.Context, o Options) (s *Session, err error) {
	if o.Exe == "" {
		if o.Exe, err = os.Executable(); err != nil {
			return nil, fmt.Errorf("find our own binary: %w", err)
		}
	}
	s = &Session{Options: o, Engine: &LazyEngine{}, ports: trial.NewPorts(), builds: &builds{succeeded: map[string]bool{}}}
	s.containers = trial.NewContainers(s.Engine.Connect)
	defer func() {
		if err != nil {
			s, err = nil, errors.Join(err, s.Close())
		}
	}()
	argv, env := s.RoleCommand(roles.Guard)
	if s.Guard, err = proc.StartGuard(ctx, argv[0], env); err != nil {
		return s, err
	}
	s.Engine.Options = engine.Options{Run: randomID(), Registry: o.Registry, Pull: o.Pull, Guard: s.Guard, Log: o.Stack.Log}
	if s.Dir, err = os.MkdirTemp(stack.TempDir(), "outboxtest-"); err != nil {
		return s, fmt.Errorf("make a folder for the run: %w", err)
	}
	if _, err = s.Guard.Undo("remove-all", s.Dir); err != nil {
		return s, err
	}
	// The servers may run as other users, who must be able to reach their data.
	if err = os.Chmod(s.Dir, 0o755); err != nil {
		return s, fmt.Errorf("open the run's folder to the servers: %w", err)
	}
	return s, s.startStacks(ctx)
}

func (s *Session) startStacks(ctx context.Context) error {
	runID, shared := randomID(), s.Options.Stack
	shared.Broker, shared.Kind = s.Options.brokerSource()
	shared.Engine, shared.Guard, shared.Role = s.Engine.Connect, s.Guard, s.RoleCommand
	if s.Options.Jobs > 1 {
		shared.Seed = postgres.NewSeed(s.Dir + "/seed")
	}
	var started atomic.Int64
	s.startStack = func(ctx context.Context, brokerKind string) (*stack.Stack, error) {
		i, o := started.Add(1)-1, shared
		o.Kind, o.Dir, o.RunID = cmp.Or(brokerKind, o.Kind), fmt.Sprintf("%s/job-%d", s.Dir, i), fmt.Sprintf("%s%d", runID, i)
		o.DeferBroker = o.Broker == stack.Container && o.Kind == ""
		return stack.Start(ctx, o)
	}
	// On other systems, containers run in a virtual machine that the gauge cannot see, and only a few servers get shared memory.
	if s.Options.Adaptive && runtime.GOOS == "linux" {
		s.hasCapacity = machine.NewGauge(s.Dir).TryReserve
	}
	s.Stacks = make([]*stack.Stack, s.Options.Jobs)
	return parallel.All(len(s.Stacks), func(i int) (err error) {
		s.Stacks[i], err = s.startStack(ctx, "")
		return err
	})
}

func randomID() string { return strings.ToLower(rand.Text()[:8]) }

// Close removes what the session has created and ends what it has started. It may be called again.
func (s *Session) Close() error {
	if s.isPart {
		return nil
	}
	stacksErr := parallel.All(len(s.Stacks), func(i int) error {
		if s.Stacks[i] == nil {
			return nil
		}
		return s.Stacks[i].Close()
	})
	errs := []error{stacksErr, s.Engine.close()}
	clear(s.Stacks)
	if s.Guard != nil {
		errs = append(errs, s.Guard.Close())
	}
	if err := os.RemoveAll(s.Dir); err != nil {
		errs = append(errs, fmt.Errorf("remove the run's folder: %w", err))
	}
	s.Guard, s.Dir = nil, ""
	return errors.Join(errs...)
}

// Split divides the stacks among n sessions, or among fewer if there are fewer stacks. Each part has
// a folder of its own. Closing a part does nothing.
func (s *Session) Split(n int) ([]*Session, error) {
	n = min(n, len(s.Stacks))
	parts := make([]*Session, n)
	for i := range parts {
		from, to, part := i*len(s.Stacks)/n, (i+1)*len(s.Stacks)/n, *s
		part.Stacks, part.Dir, part.isPart = s.Stacks[from:to:to], fmt.Sprintf("%s/part-%d", s.Dir, i), true
		if err := os.MkdirAll(part.Dir, 0o755); err != nil {
			return nil, fmt.Errorf("make a folder for a part of the run: %w", err)
		}
		parts[i] = &part
	}
	return parts, nil
}
