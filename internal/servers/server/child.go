package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Child is the process of a managed server on this machine. To implement [Managed], embed Child and add a Restart
// method.
type Child struct {
	// ShutdownSignal makes the server shut down in order. The default is SIGTERM.
	ShutdownSignal syscall.Signal

	process atomic.Pointer[proc.Process]
}

// ReadyFunc waits until a newly started process is ready to serve. It returns an error if the process does not
// become ready.
type ReadyFunc func(ctx context.Context, p *proc.Process) error

// Start starts the process and waits until it is ready. After an error the process is not running.
func (c *Child) Start(ctx context.Context, spec proc.Spec, ready ReadyFunc) error {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	p, err := proc.Start(ctx, spec)
	if err != nil {
		return err
	}
	if err := ready(ctx, p); err != nil {
		err = errors.Join(err, p.Kill())
		return fmt.Errorf("start %s: %w: %s", spec.Name, err, LastLines(p.Tail()))
	}
	c.process.Store(p)
	return nil
}

// PollUntilReady calls probe until it succeeds, the process exits or the context ends.
func PollUntilReady(ctx context.Context, p *proc.Process, probe func() error) error {
	for {
		err := probe()
		if err == nil {
			return nil
		}
		select {
		case <-p.Done():
			return fmt.Errorf("it %s", p.State())
		case <-ctx.Done():
			return fmt.Errorf("the server did not become ready: %w: %w", ctx.Err(), err)
		case <-time.After(probeInterval):
		}
	}
}

// WhenListening returns a ReadyFunc that waits until addr accepts connections.
func WhenListening(addr string) ReadyFunc {
	return func(ctx context.Context, p *proc.Process) error {
		return PollUntilReady(ctx, p, func() error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
}

// Process returns the last process that became ready, or nil before the first start.
func (c *Child) Process() *proc.Process { return c.process.Load() }

// Kill implements [Managed].
func (c *Child) Kill() error { return c.Process().Kill() }

// RequestShutdown implements [Managed].
func (c *Child) RequestShutdown() error {
	return c.Process().Signal(cmp.Or(c.ShutdownSignal, syscall.SIGTERM))
}

// Done implements [Managed].
func (c *Child) Done() <-chan struct{} { return c.Process().Done() }

// Check implements [Managed].
func (c *Child) Check() error {
	if p := c.Process(); p.State().Exited {
		return fmt.Errorf("%s %s: %s", p.Name(), p.State(), LastLines(p.Tail()))
	}
	return nil
}

// Close implements [Managed]. It kills the server, because its data is not needed any more.
func (c *Child) Close() error { return c.Kill() }

// RunToCompletion runs a helper program to its end, and returns an error unless the program succeeds.
// When the context ends, the program gets gracePeriod to finish before it is killed.
func RunToCompletion(ctx context.Context, spec proc.Spec, gracePeriod time.Duration) error {
	p, err := proc.Start(ctx, spec)
	if err != nil {
		return err
	}
	select {
	case <-p.Done():
	case <-ctx.Done():
		select {
		case <-p.Done():
		case <-time.After(gracePeriod):
		}
		return errors.Join(fmt.Errorf("run %s: %w", spec.Name, ctx.Err()), p.Kill())
	}
	if state := p.State(); state.Code != 0 {
		return fmt.Errorf("%s %s: %s", spec.Name, state, LastLines(p.Tail()))
	}
	return nil
}
