package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/log"

	"github.com/outboxtest/outboxtest/internal/proc"
)

// The values of Options.Pull say when an image is pulled from its registry.
const (
	PullMissing = "missing" // only if the engine does not have it; the default
	PullAlways  = "always"
	PullNever   = "never"
)

const (
	// connectTimeout limits the whole search for an engine.
	connectTimeout = 30 * time.Second
	// requestTimeout limits one request to the engine, except a start or a pull.
	requestTimeout = 30 * time.Second
	// ryukVariable tells testcontainers not to start its cleanup container. See findEngine.
	ryukVariable = "TESTCONTAINERS_RYUK_DISABLED"
)

// Options say how an engine is used.
type Options struct {
	// Run is the run's name in the labels and names of everything that it creates. It consists of lower-case
	// letters and digits.
	Run string
	// Registry, for example registry.example.com/mirror, is put before each image name that has no registry. If it
	// is empty, names stay unchanged.
	Registry string
	// Pull is one of the Pull constants. Empty means PullMissing.
	Pull string
	// Guard removes everything if the harness is killed. If it is nil, only [Clean] can do that.
	Guard *proc.Guard
	// Log receives messages about pulls and builds. If it is nil, they are discarded.
	Log *slog.Logger
}

// Engine is a connection to a container engine. Its methods are safe for concurrent use.
type Engine struct {
	options  Options
	provider *testcontainers.DockerProvider
	client   client.APIClient
	host     string
	bind     netip.Addr // the address on which ports are published
	version  string
	process  string // identifies this process in the labels
	release  func() // cancels the guard's task to remove everything
	serial   atomic.Int64

	pulling sync.Mutex // images are pulled one at a time, because all jobs want the same ones
	pulled  map[string]bool

	closeOnce sync.Once
	closeErr  error
}

// The library would log each container to standard error, where the run shows its progress.
func init() { log.SetDefault(log.NewNoopLogger()) }

// MissingError means that no container engine answers.
type MissingError struct {
	// Tried says which places were tried and why each failed.
	Tried error
}

// Error ends with advice on how to fix the problem.
func (e *MissingError) Error() string {
	return "no container engine answers at " + e.Tried.Error() +
		"; start Docker, or another engine with its API, and have DOCKER_HOST name its socket where it is not a usual one (unix:///run/user/1000/docker.sock)"
}

func (e *MissingError) Unwrap() error { return e.Tried }

// Log returns the logger for reporting slow operations.
func (e *Engine) Log() *slog.Logger { return e.options.Log }

// Connect finds the engine as testcontainers does (DOCKER_HOST, then the usual sockets) and checks that it
// answers. The error is a [*MissingError] if none does. The caller closes the engine.
func Connect(ctx context.Context, o Options) (*Engine, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	e, err := findEngine(ctx)
	if err != nil {
		host := "DOCKER_HOST, which is not set,"
		if set := os.Getenv("DOCKER_HOST"); set != "" {
			host = "DOCKER_HOST, " + set + ","
		}
		return nil, &MissingError{Tried: fmt.Errorf("%s and the usual sockets: %w", host, err)}
	}
	e.options, e.pulled, e.release = o, map[string]bool{}, func() {}
	if o.Guard != nil {
		if e.release, err = o.Guard.Undo(UndoRemove, o.Run); err != nil {
			return nil, errors.Join(err, e.client.Close())
		}
	}
	return e, nil
}

// findEngine connects to the engine without setting up a run.
func findEngine(ctx context.Context) (*Engine, error) {
	// The guard removes what a run leaves behind. The library's own cleanup needs one more image and a container
	// with access to the engine's socket. So it is off unless the user sets the variable.
	if _, isSet := os.LookupEnv(ryukVariable); !isSet {
		if err := os.Setenv(ryukVariable, "true"); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	// The library remembers where this call found the engine. NewDockerProvider would search too, but takes no
	// context.
	first, err := testcontainers.NewDockerClientWithOpts(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = first.Close() }()
	if _, err := first.Ping(ctx, client.PingOptions{}); err != nil {
		return nil, err
	}
	e := &Engine{process: processIdentity()}
	if e.provider, err = testcontainers.NewDockerProvider(); err != nil {
		return nil, err
	}
	e.client = e.provider.Client()
	response, err := e.client.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return nil, fmt.Errorf("ask for its version: %w", err)
	}
	e.version = response.Version
	if response.Platform.Name != "" {
		e.version += " (" + response.Platform.Name + ")"
	}
	if e.host, err = e.provider.DaemonHost(ctx); err != nil {
		return nil, fmt.Errorf("find the host of the engine's ports: %w", err)
	}
	if e.host == "localhost" {
		e.host = loopback // localhost may resolve to ::1, where no port is published
	}
	e.bind = bindAddress(e.host)
	return e, nil
}

// Version returns the engine's version.
func (e *Engine) Version() string { return e.version }

// Host returns the host at which this machine reaches published ports. It is 127.0.0.1 unless the engine is on
// another machine.
func (e *Engine) Host() string { return e.host }

// Close removes every container, network and image of the run, including running containers, and disconnects. It
// is safe to call Close again.
func (e *Engine) Close() error {
	e.closeOnce.Do(func() {
		if e.closeErr = e.removeRun(context.Background(), e.options.Run); e.closeErr == nil {
			e.release()
		}
		e.closeErr = errors.Join(e.closeErr, e.client.Close())
	})
	return e.closeErr
}

// requestContext returns a context that limits one request to the engine.
func requestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), requestTimeout)
}
