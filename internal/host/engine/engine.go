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

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// The values of Options.PullPolicy say when an image is pulled from its registry.
const (
	PullMissing = "missing" // pull only if the engine does not have the image; this is the default
	PullAlways  = "always"
	PullNever   = "never"
)

const (
	// connectTimeout is the total time allowed for finding a container engine and connecting to it.
	connectTimeout = 30 * time.Second
	// requestTimeout is the timeout for one request to the engine. Starting a container and pulling an image do
	// not use this timeout.
	requestTimeout = 30 * time.Second
	// ryukDisabledEnvVar is the environment variable that tells testcontainers not to start Ryuk, its cleanup
	// container. See findEngine.
	ryukDisabledEnvVar = "TESTCONTAINERS_RYUK_DISABLED"
)

// Options holds the settings for [Connect].
type Options struct {
	// RunID appears in the labels and names of all containers, networks and images of the run. RunID consists of
	// lower-case letters and digits.
	RunID string
	// Registry is a prefix, such as registry.example.com/mirror, for each image name that has no registry. If
	// Registry is empty, image names stay unchanged.
	Registry string
	// PullPolicy is PullMissing, PullAlways or PullNever. An empty value means PullMissing.
	PullPolicy string
	// Guard is the process that removes the run's containers, networks and images if the harness is killed. If
	// Guard is nil, these resources stay until [Clean] removes them.
	Guard *proc.Guard
	// Log receives messages about pulls and builds. If Log is nil, the messages are discarded.
	Log *slog.Logger
}

// Engine is a connection to a container engine. Its methods are safe for concurrent use.
type Engine struct {
	options                Options
	provider               *testcontainers.DockerProvider
	client                 client.APIClient
	host                   string
	bindAddr               netip.Addr // the address on which ports are published
	version                string
	harnessProcessIdentity string // identifies this process in the labels
	cancelGuardCleanup     func() // cancels the cleanup task that is registered with the guard process
	uniqueNameCounter      atomic.Int64

	pullMu         sync.Mutex // images are pulled one at a time, because all jobs need the same images
	hasImageByName map[string]bool

	findComposeOnce sync.Once
	compose         []string // nil if this machine has no Compose

	closeOnce sync.Once
	closeErr  error
}

// init turns off the logging of testcontainers. The library would otherwise log each container to standard error,
// where the run shows its progress.
func init() { log.SetDefault(log.NewNoopLogger()) }

// MissingError means that no container engine answers.
type MissingError struct {
	// Cause says where Connect looked for an engine, and why connecting failed.
	Cause error
}

// Error returns a message that ends with advice on how to fix the problem.
func (e *MissingError) Error() string {
	return "no container engine answers at " + e.Cause.Error() +
		"; start Docker, or another engine with its API, and have DOCKER_HOST name its socket where it is not a usual one (unix:///run/user/1000/docker.sock)"
}

func (e *MissingError) Unwrap() error { return e.Cause }

// Log returns the logger that tells the user about slow operations, such as pulling an image.
func (e *Engine) Log() *slog.Logger { return e.options.Log }

// Connect finds the container engine and checks that the engine answers. Like testcontainers, Connect tries
// DOCKER_HOST first and then the usual sockets. The error is a [*MissingError] if no engine answers. The caller
// must close the returned Engine.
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
		return nil, &MissingError{Cause: fmt.Errorf("%s and the usual sockets: %w", host, err)}
	}
	e.options, e.hasImageByName, e.cancelGuardCleanup = o, map[string]bool{}, func() {}
	if o.Guard != nil {
		if e.cancelGuardCleanup, err = o.Guard.RegisterCleanup(CleanupKind, o.RunID); err != nil {
			return nil, errors.Join(err, e.client.Close())
		}
	}
	return e, nil
}

// findEngine connects to the container engine. Unlike Connect, findEngine sets no options and registers no cleanup
// task.
func findEngine(ctx context.Context) (*Engine, error) {
	// Ryuk, the cleanup container of testcontainers, is turned off unless the user has set this variable. The
	// harness's guard process already removes what a run leaves behind. Ryuk would need one more image, and access
	// to the engine's socket.
	if _, isSet := os.LookupEnv(ryukDisabledEnvVar); !isSet {
		if err := os.Setenv(ryukDisabledEnvVar, "true"); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	// This call searches for the engine with a timeout, and testcontainers caches the result. NewDockerProvider
	// could do the same search, but it takes no context and so has no timeout.
	first, err := testcontainers.NewDockerClientWithOpts(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = first.Close() }()
	if _, err := first.Ping(ctx, client.PingOptions{}); err != nil {
		return nil, err
	}
	e := &Engine{harnessProcessIdentity: processIdentity()}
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
		e.host = loopbackIP // localhost may resolve to ::1, where no port is published
	}
	e.bindAddr = bindAddress(e.host)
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
		if e.closeErr = e.removeRun(context.Background(), e.options.RunID); e.closeErr == nil {
			e.cancelGuardCleanup()
		}
		e.closeErr = errors.Join(e.closeErr, e.client.Close())
	})
	return e.closeErr
}

// requestContext returns a context with the timeout for one request to the engine.
func requestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), requestTimeout)
}
