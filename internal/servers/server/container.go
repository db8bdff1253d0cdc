package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/engine"
)

const (
	// probeTimeout is the timeout of one readiness probe. probeInterval is the pause between two probes.
	probeTimeout  = 5 * time.Second
	probeInterval = 20 * time.Millisecond
	// slowStartLogDelay is how long the harness waits for a server to start before it logs that it is still
	// waiting.
	slowStartLogDelay = 10 * time.Second
)

// Containerized is a managed server in a container.
type Containerized struct {
	// ShutdownSignal makes the server shut down in order. The default is SIGTERM.
	ShutdownSignal syscall.Signal

	container  *engine.Container
	image      string
	log        *slog.Logger
	checkReady func(ctx context.Context, c *engine.Container) error
}

// StartContainer starts a server in a container, and repeats the given readiness check until the check succeeds.
// An open port does not show that the server is ready, because the container engine accepts connections even
// before the server listens.
func StartContainer(ctx context.Context, e *engine.Engine, s engine.Spec, ready func(ctx context.Context, c *engine.Container) error) (*Containerized, error) {
	container, err := e.Start(ctx, s)
	if err != nil {
		return nil, err
	}
	c := &Containerized{container: container, image: s.Image, log: e.Log(), checkReady: ready}
	if err := c.awaitReady(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("start %s in a container of %s: %w", s.Name, s.Image, err), container.Remove())
	}
	return c, nil
}

func (c *Containerized) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	slow := time.After(slowStartLogDelay)
	for {
		probe, done := context.WithTimeout(ctx, probeTimeout)
		err := c.checkReady(probe, c.container)
		done()
		if err == nil {
			return nil
		}
		select {
		case <-c.container.Done():
			return fmt.Errorf("it %s: %s", c.container.State(), LastLines(c.container.Tail()))
		case <-ctx.Done():
			return fmt.Errorf("the server did not become ready: %w: %w: %s", ctx.Err(), err, LastLines(c.container.Tail()))
		case <-slow:
			c.log.Info("still waiting until the server in a container answers", "server", c.container.Name(), "image", c.image, "why", err)
		case <-time.After(probeInterval):
		}
	}
}

// Container returns the container that the server runs in.
func (c *Containerized) Container() *engine.Container { return c.container }

// Done implements [Managed].
func (c *Containerized) Done() <-chan struct{} { return c.container.Done() }

// Kill implements [Managed].
func (c *Containerized) Kill() error { return c.container.Kill() }

// RequestShutdown implements [Managed].
func (c *Containerized) RequestShutdown() error {
	return c.container.Signal(cmp.Or(c.ShutdownSignal, syscall.SIGTERM))
}

// Restart implements [Managed].
func (c *Containerized) Restart(ctx context.Context) error {
	if err := c.container.Restart(ctx); err != nil {
		return err
	}
	return c.awaitReady(ctx)
}

// Check implements [Managed].
func (c *Containerized) Check() error {
	if state := c.container.State(); state.Exited {
		return fmt.Errorf("the container of %s %s: %s", c.container.Name(), state, LastLines(c.container.Tail()))
	}
	return nil
}

// Close removes the container with its data.
func (c *Containerized) Close() error { return c.container.Remove() }

// ExpectGreeting connects to addr, sends the request, and checks that the answer begins with the expected text.
func ExpectGreeting(ctx context.Context, addr, request, want string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	deadline, _ := ctx.Deadline()
	got := make([]byte, max(len(want), 1))
	errDeadline := conn.SetDeadline(deadline)
	_, errWrite := io.WriteString(conn, request)
	_, errRead := io.ReadFull(conn, got)
	if err := cmp.Or(errDeadline, errWrite, errRead); err != nil {
		return fmt.Errorf("wait for the server's greeting: %w", err)
	}
	if !strings.HasPrefix(string(got), want) {
		return fmt.Errorf("the server's greeting begins with %q instead of %q", got, want)
	}
	return nil
}
