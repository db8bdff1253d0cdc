package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/proc"
)

const (
	// portTries is how often a port that somebody took first is replaced.
	portTries = 8
	// killPatience is how long a killed container may take to be dead.
	killPatience = 30 * time.Second
)

// Container is one that was started. Its methods may be called from several goroutines.
type Container struct {
	e     *Engine
	spec  Spec
	id    string
	ports map[int]int

	starting sync.Mutex // held while it is started or removed
	mu       sync.Mutex
	life     *life
}

// Start makes a container and starts it. The context bounds that only: it runs until
// it ends, is killed, or the engine is closed.
func (e *Engine) Start(ctx context.Context, s Spec) (*Container, error) {
	image, err := e.image(ctx, s.Image)
	if err != nil {
		return nil, fmt.Errorf("start %s in a container: %w", s.Name, err)
	}
	for try := 1; ; try++ {
		ports, chose, err := choose(s.Ports)
		if err != nil {
			return nil, fmt.Errorf("start %s in a container: %w", s.Name, err)
		}
		c := &Container{e: e, spec: s, ports: ports}
		if err = c.launch(ctx, image); err == nil {
			return c, nil
		}
		err = errors.Join(fmt.Errorf("start %s in a container of %s: %w", s.Name, image, err), c.Remove())
		if !chose || !errors.Is(err, ErrPortTaken) || try == portTries {
			return nil, err
		}
	}
}

// StartRole is [Engine.Start] for what a manifest describes: no port of it is opened on
// this machine, and its files may lie in folders that the image does not have.
func (e *Engine) StartRole(ctx context.Context, s Spec) (*Container, error) {
	image, err := e.image(ctx, s.Image)
	if err != nil {
		return nil, err
	}
	c := &Container{e: e, spec: s}
	if err := c.launch(ctx, image); err != nil {
		return nil, errors.Join(fmt.Errorf("a container of %s: %w", image, err), c.Remove())
	}
	return c, nil
}

// launch makes the container, with its files, and starts it.
func (c *Container) launch(ctx context.Context, image string) error {
	made, err := c.e.provider.CreateContainer(ctx, c.e.request(c.spec, image, c.ports))
	if made != nil {
		c.id = made.GetContainerID()
	}
	if err != nil {
		return err
	}
	if err := c.PutAll(ctx, c.spec.Files); err != nil {
		return err
	}
	return c.start(ctx)
}

// start begins a life of the container.
func (c *Container) start(ctx context.Context) error {
	l, err := c.e.follow(ctx, c.id, c.spec)
	if err != nil {
		return err
	}
	if _, err := c.e.client.ContainerStart(ctx, c.id, client.ContainerStartOptions{}); err != nil {
		l.abandon()
		if portTaken(err) {
			return fmt.Errorf("%w: %w", ErrPortTaken, err)
		}
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.life = l
	return nil
}

func (c *Container) now() *life {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.life
}

// Name is the name it was started under.
func (c *Container) Name() string { return c.spec.Name }

// ID is the engine's name for it.
func (c *Container) ID() string { return c.id }

// Addr is the host:port where one of Spec.Ports is reached from here.
func (c *Container) Addr(port int) string {
	return net.JoinHostPort(c.e.host, strconv.Itoa(c.ports[port]))
}

// Kill sends SIGKILL to everything in the container and returns when it is dead.
// Killing a dead one does nothing.
func (c *Container) Kill() error {
	l := c.now()
	if l.state().Exited {
		<-l.done
		return nil
	}
	ctx, cancel := ask()
	defer cancel()
	_, err := c.e.client.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: "SIGKILL"})
	if err != nil && !gone(err) {
		return fmt.Errorf("kill the container of %s: %w", c.spec.Name, err)
	}
	select {
	case <-l.done:
		return nil
	case <-time.After(killPatience):
		return fmt.Errorf("the container of %s was killed and is not dead after %v", c.spec.Name, killPatience)
	}
}

// gone says whether the engine refuses since the container does not run.
func gone(err error) bool { return errdefs.IsNotFound(err) || errdefs.IsConflict(err) }

// Signal sends a signal to the container's first process (SIGTERM), or pauses
// (SIGSTOP) and continues (SIGCONT) everything in it. It returns os.ErrProcessDone
// when the container has ended.
func (c *Container) Signal(signal syscall.Signal) error {
	if c.now().state().Exited {
		return os.ErrProcessDone
	}
	ctx, cancel := ask()
	defer cancel()
	var err error
	switch signal {
	case syscall.SIGSTOP:
		_, err = c.e.client.ContainerPause(ctx, c.id, client.ContainerPauseOptions{})
	case syscall.SIGCONT:
		_, err = c.e.client.ContainerUnpause(ctx, c.id, client.ContainerUnpauseOptions{})
	default:
		_, err = c.e.client.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: unix.SignalName(signal)})
	}
	if err != nil && c.now().state().Exited {
		return os.ErrProcessDone
	}
	if err != nil {
		return fmt.Errorf("send %v to the container of %s: %w", signal, c.spec.Name, err)
	}
	return nil
}

// Restart starts it again with its files and ports, killing it first if it runs. Done,
// State, Tail, Stdin and the lines are those of the new life from then on. The context
// bounds the start only.
func (c *Container) Restart(ctx context.Context) error {
	c.starting.Lock()
	defer c.starting.Unlock()
	if err := c.Kill(); err != nil {
		return err
	}
	if err := c.start(ctx); err != nil {
		return fmt.Errorf("start the container of %s again: %w", c.spec.Name, err)
	}
	return nil
}

// Done is closed when the container has ended and its output has been read.
func (c *Container) Done() <-chan struct{} { return c.now().done }

// State is how it is now, with its exit status. It is final once Done is closed.
func (c *Container) State() proc.State { return c.now().state() }

// Tail is the end of its output so far, without its secrets.
func (c *Container) Tail() string { return c.now().output.tail() }

// Stdin is its standard input, when Spec.Stdin asked for it, else nil.
func (c *Container) Stdin() io.WriteCloser {
	l := c.now()
	if !c.spec.Stdin {
		return nil
	}
	return stdin{l}
}

// ReadLine returns the next line of standard output, when Spec.Stdout asked for it,
// waiting for it if need be; io.EOF when the container has ended and all is read.
func (c *Container) ReadLine(ctx context.Context) (proc.Line, error) {
	return c.now().output.next(ctx)
}

// Remove kills the container and removes it with its volumes. It can be called again.
func (c *Container) Remove() error {
	c.starting.Lock()
	defer c.starting.Unlock()
	if c.id == "" {
		return nil
	}
	ctx, cancel := ask()
	defer cancel()
	if err := c.e.remove(ctx, thing{kind: kindContainer, id: c.id, name: c.spec.Name}); err != nil {
		return err
	}
	if l := c.now(); l != nil {
		<-l.done
	}
	return nil
}
