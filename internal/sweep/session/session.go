// Package session manages the resources that several runs share: the servers, the guard process, the container
// engine and the finished builds. A session creates the jobs of each run on those servers. Closing a session stops
// everything that the session has started.
package session

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/clock"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/jvm"
	"github.com/outboxtest/outboxtest/internal/host/machine"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/database/engines"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
)

// Options describes which servers a session starts. Most fields are documented in harness.Options.
type Options struct {
	// JobCount is the number of parallel jobs, each with a database server and a broker. If CanAddJobs is true,
	// the session starts only the first job's servers. A run starts the others when it needs them, and may start more
	// than JobCount when the machine has spare capacity.
	JobCount   int
	CanAddJobs bool
	// Stack holds the server settings that are the same for all jobs. The session fills in the settings that
	// differ between jobs.
	Stack                        stack.Options
	Broker, Registry, PullPolicy string
	// LikelyBroker is the kind that the first target will probably need, or "". It starts while the session does other work.
	LikelyBroker string
	// Database, if set, replaces the kind of database that a manifest names. DatabaseFlag is the flag that has chosen it.
	Database     databases.Kind
	DatabaseFlag string
	// RealClock keeps the servers and every target on the real clock.
	RealClock bool
	// HarnessBinary is the binary that is started for the harness's own roles. If it is empty, the running binary is used.
	HarnessBinary string
}

func (o Options) brokerSourceAndKind() (source, kind string) {
	return SourceAndKind(o.Broker, brokers.Kinds())
}

// SourceAndKind splits the option for a server into the server's source, such as a container, and its kind, such as Kafka. The
// returned kind is empty if the option names none. The manifest then chooses the kind.
func SourceAndKind(option string, kinds []string) (source, kind string) {
	if slices.Contains(kinds, option) {
		return stack.Auto, option
	}
	if kind, ok := strings.CutPrefix(option, stack.Container+":"); ok {
		return stack.Container, kind
	}
	return option, ""
}

// IsURL reports whether an option names a running server by its URL.
func IsURL(option string) bool { return strings.Contains(option, "://") }

// Session holds the servers that runs use: one database server and one broker for each job. Jobs may share a broker.
type Session struct {
	Options Options
	// Stacks are the servers of the jobs with which each run starts.
	Stacks []*stack.Stack
	// Guard is a process that cleans up if this process is killed.
	Guard *proc.Guard
	// Dir holds the servers' data and the trials' logs.
	Dir    string
	Engine *LazyEngine
	// Warn is that of [trial.Config]. Each job may call it with the same text.
	Warn func(text string)
	// WarnsOfRealClock also gives Warn the reason why idle time is not skipped, as soon as that is known.
	WarnsOfRealClock bool
	// Next is used up by the next run.
	Next Handover

	// startStack starts the database server and the broker for one more job. If brokerKind is empty, the
	// session's options choose the kind of broker.
	startStack func(ctx context.Context, brokerKind string) (*stack.Stack, error)
	// tryReserveCapacity reserves the machine's capacity for one more job, and reports whether there was enough.
	// The function is nil if the number of jobs is fixed.
	tryReserveCapacity  func() bool
	idleTime            func() time.Duration
	spares              *spareStacks
	ports               *trial.Ports
	containers          *trial.Containers
	serverImages        *serverImages
	builds              *buildCache
	jobByStack          *sync.Map    // the latest *trial.Job on each *stack.Stack
	shared              trial.Config // what the latest jobs learn together
	secrets             *secret.Set  // nil unless the runs share them
	schema              watchedSchema
	hasRun              bool // a run has used the schema
	classArchives       *jvm.Cache
	sharesParentServers bool   // true for a result of Split, whose servers belong to the original session
	clockDir            string // holds the library of the clock that skips
}

// Handle refers to a session and has no exported fields. The public type harness.Session is a Handle, so the command
// can reach the session behind it, and other modules cannot.
type Handle struct{ session *Session }

// Handle returns the handle of the session.
func (s *Session) Handle() Handle { return Handle{s} }

// Of returns the session of a handle.
func Of(h Handle) *Session { return h.session }

// Open starts the guard process that cleans up after a kill, and the servers of each job.
func Open(ctx context.Context, o Options) (s *Session, err error) {
	if o.HarnessBinary == "" {
		if o.HarnessBinary, err = os.Executable(); err != nil {
			return nil, fmt.Errorf("find our own binary: %w", err)
		}
	}
	s = &Session{Options: o, Engine: &LazyEngine{}, spares: &spareStacks{}, ports: trial.NewPortPool(), builds: &buildCache{succeededBuildKeys: map[string]bool{}}}
	s.jobByStack = &sync.Map{}
	s.Warn = func(text string) { slog.Warn(text) }
	s.containers, s.serverImages = trial.NewContainers(s.Engine.Connect), &serverImages{resultByName: map[string]openedImage{}}
	defer func() {
		if err != nil {
			s, err = nil, errors.Join(err, s.Close())
		}
	}()
	argv, env := s.RoleCommand(roles.Guard)
	if s.Guard, err = proc.StartGuard(ctx, argv[0], env); err != nil {
		return s, err
	}
	s.Engine.Options = engine.Options{RunID: randomID(), Registry: o.Registry, PullPolicy: o.PullPolicy, Guard: s.Guard, Log: o.Stack.Log}
	if s.Dir, err = os.MkdirTemp(stack.TempDir(), "outboxtest-"); err != nil {
		return s, fmt.Errorf("make a folder for the run: %w", err)
	}
	if _, err = s.Guard.RegisterCleanup("remove-all", s.Dir); err != nil {
		return s, err
	}
	s.classArchives = jvm.NewCache(s.Dir, o.Stack.Log)
	// The servers may run as other users, who must be able to reach their data.
	if err = os.Chmod(s.Dir, 0o755); err != nil {
		return s, fmt.Errorf("open the run's folder to the servers: %w", err)
	}
	return s, s.startStacks(ctx)
}

func (s *Session) startStacks(ctx context.Context) error {
	runID, shared := randomID(), s.Options.Stack
	shared.BrokerSource, shared.BrokerKind = s.Options.brokerSourceAndKind()
	shared.FindEngine, shared.Guard, shared.RoleCommand = s.Engine.Connect, s.Guard, s.RoleCommand
	shared.DatabaseSeeds = engines.NewSeeds(s.Dir + "/seed")
	if s.Options.JobCount > 1 {
		shared.BrokerPool = &server.Pool{Dir: s.Dir}
	}
	if !s.Options.RealClock {
		shared.InstallClock = sync.OnceValues(func() (*clock.Library, error) { return s.installClock(ctx) })
	}
	shared.OpenImage = s.imageOpener(shared.InstallClock)
	var started atomic.Int64
	s.startStack = func(ctx context.Context, brokerKind string) (*stack.Stack, error) {
		i, o := started.Add(1)-1, shared
		o.BrokerKind, o.Dir, o.RunID = cmp.Or(brokerKind, o.BrokerKind), fmt.Sprintf("%s/job-%d", s.Dir, i), fmt.Sprintf("%s%d", runID, i)
		if o.BrokerKind == "" && !IsURL(o.BrokerSource) {
			o.BrokerKind = s.Options.LikelyBroker
			o.StartsBrokerLater = o.BrokerKind != "" || o.BrokerSource == stack.Container
		}
		return stack.Start(ctx, o)
	}
	// A run adds jobs only on Linux. On other operating systems, containers run in a virtual machine whose load
	// the harness cannot measure. Those operating systems also limit shared memory so much that only a few servers
	// can run.
	if s.Options.CanAddJobs && runtime.GOOS == "linux" {
		gauge := machine.NewLoadGauge(s.Dir)
		s.tryReserveCapacity, s.idleTime = gauge.TryReserve, gauge.IdleTime
	}
	if s.Options.CanAddJobs {
		return s.growTo(ctx, 1)
	}
	return s.growTo(ctx, s.Options.JobCount)
}

// installClock gives the library a folder of its own, because the memory file system of Dir often forbids running programs.
func (s *Session) installClock(ctx context.Context) (_ *clock.Library, err error) {
	if s.clockDir, err = os.MkdirTemp("", "outboxtest-clock-"); err != nil {
		return nil, err
	}
	if _, err := s.Guard.RegisterCleanup("remove-all", s.clockDir); err != nil {
		return nil, err
	}
	return clock.Install(ctx, s.clockDir)
}

// growTo adds servers to the field Stacks until it has them for n jobs.
func (s *Session) growTo(ctx context.Context, n int) error {
	added := make([]*stack.Stack, max(0, n-len(s.Stacks)))
	err := parallel.All(len(added), func(i int) (err error) {
		added[i], err = s.takeStack(ctx, "")
		return err
	})
	s.Stacks = append(s.Stacks, slices.DeleteFunc(added, func(st *stack.Stack) bool { return st == nil })...)
	return err
}

func randomID() string { return strings.ToLower(rand.Text()[:8]) }

// Close stops the session's servers and processes, and removes the session's files. A second call is harmless.
func (s *Session) Close() error {
	if s.sharesParentServers {
		return nil
	}
	s.classArchives.Close()
	stacks := slices.Concat(s.Stacks, s.spares.stacks)
	errs := []error{s.endSystems(s.Stacks), parallel.All(len(stacks), func(i int) error { return stacks[i].Close() }), s.serverImages.close(), s.containers.Close(), s.Engine.close()}
	s.Stacks, s.spares.stacks = nil, nil
	if s.Guard != nil {
		errs = append(errs, s.Guard.Close())
	}
	if err := errors.Join(os.RemoveAll(s.Dir), os.RemoveAll(s.clockDir)); err != nil {
		errs = append(errs, fmt.Errorf("remove the run's folder: %w", err))
	}
	s.Guard, s.Dir = nil, ""
	return errors.Join(errs...)
}

// Split divides the session's jobs and their servers among n smaller sessions. If there are fewer than n jobs,
// Split returns one session for each job. Each returned session has its own folder. Closing a returned session
// does nothing.
func (s *Session) Split(ctx context.Context, n int) ([]*Session, error) {
	jobs := s.Options.JobCount
	n = min(n, jobs)
	if err := s.growTo(ctx, n); err != nil {
		return nil, err
	}
	parts := make([]*Session, n)
	for i := range parts {
		from, to, part := i*len(s.Stacks)/n, (i+1)*len(s.Stacks)/n, *s
		part.Stacks, part.Dir, part.sharesParentServers = s.Stacks[from:to:to], fmt.Sprintf("%s/part-%d", s.Dir, i), true
		part.Options.JobCount = (i+1)*jobs/n - i*jobs/n
		if err := os.MkdirAll(part.Dir, 0o755); err != nil {
			return nil, fmt.Errorf("make a folder for a part of the run: %w", err)
		}
		parts[i] = &part
	}
	return parts, nil
}
