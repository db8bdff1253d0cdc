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

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

const (
	// maxPortAttempts is the maximum number of times that Start chooses ports. Start chooses again if another
	// program takes a port before the container does.
	maxPortAttempts = 8
	// killTimeout limits the wait for a killed container to exit.
	killTimeout = 30 * time.Second
)

// Container is a started container. Its methods are safe for concurrent use.
type Container struct {
	engine                  *Engine
	spec                    Spec
	id                      string
	hostPortByContainerPort map[int]int

	restartMu sync.Mutex // held during Restart and Remove
	mu        sync.Mutex
	execution *execution
}

// Start creates a container and starts it. Canceling ctx aborts the start, but does not stop a running container.
// The container runs until it exits, is killed, or the engine is closed.
func (e *Engine) Start(ctx context.Context, s Spec) (*Container, error) {
	image, err := e.ensureImage(ctx, s.Image)
	if err != nil {
		return nil, fmt.Errorf("start %s in a container: %w", s.Name, err)
	}
	for try := 1; ; try++ {
		ports, chose, err := assignPorts(s.Ports)
		if err != nil {
			return nil, fmt.Errorf("start %s in a container: %w", s.Name, err)
		}
		c := &Container{engine: e, spec: s, hostPortByContainerPort: ports}
		if err = c.createAndStart(ctx, image); err == nil {
			return c, nil
		}
		err = errors.Join(fmt.Errorf("start %s in a container of %s: %w", s.Name, image, err), c.Remove())
		if !chose || !errors.Is(err, ErrPortTaken) || try == maxPortAttempts {
			return nil, err
		}
	}
}

// StartRole is like [Engine.Start], but starts a target's app, relay or consumer. StartRole publishes no port on
// this machine. Spec.Files may name folders that do not exist in the image.
func (e *Engine) StartRole(ctx context.Context, s Spec) (*Container, error) {
	image, err := e.ensureImage(ctx, s.Image)
	if err != nil {
		return nil, err
	}
	c := &Container{engine: e, spec: s}
	if err := c.createAndStart(ctx, image); err != nil {
		return nil, errors.Join(fmt.Errorf("a container of %s: %w", image, err), c.Remove())
	}
	return c, nil
}

// createAndStart creates the container, writes its files and starts it.
func (c *Container) createAndStart(ctx context.Context, image string) error {
	created, err := c.engine.provider.CreateContainer(ctx, c.engine.containerRequest(c.spec, image, c.hostPortByContainerPort))
	if created != nil {
		c.id = created.GetContainerID()
	}
	if err != nil {
		return err
	}
	if err := c.WriteFiles(ctx, c.spec.Files); err != nil {
		return err
	}
	return c.start(ctx)
}

// start starts the existing container, and attaches to its input and output.
func (c *Container) start(ctx context.Context) error {
	l, err := c.engine.attach(ctx, c.id, c.spec)
	if err != nil {
		return err
	}
	if _, err := c.engine.client.ContainerStart(ctx, c.id, client.ContainerStartOptions{}); err != nil {
		l.detachAfterFailedStart()
		if isPortTaken(err) {
			return fmt.Errorf("%w: %w", ErrPortTaken, err)
		}
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.execution = l
	return nil
}

func (c *Container) currentExecution() *execution {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.execution
}

// Name returns the name in the container's Spec.
func (c *Container) Name() string { return c.spec.Name }

// ID returns the engine's id for the container.
func (c *Container) ID() string { return c.id }

// Addr returns the host:port at which this machine reaches one of Spec.Ports.
func (c *Container) Addr(port int) string {
	return net.JoinHostPort(c.engine.host, strconv.Itoa(c.hostPortByContainerPort[port]))
}

// Kill sends SIGKILL to all processes in the container and waits until it has exited. It does nothing if the
// container is already dead.
func (c *Container) Kill() error {
	l := c.currentExecution()
	if l.state().Exited {
		<-l.done
		return nil
	}
	ctx, cancel := requestContext()
	defer cancel()
	_, err := c.engine.client.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: "SIGKILL"})
	if err != nil && !isNotRunning(err) {
		return fmt.Errorf("kill the container of %s: %w", c.spec.Name, err)
	}
	select {
	case <-l.done:
		return nil
	case <-time.After(killTimeout):
		return fmt.Errorf("the container of %s was killed and is not dead after %v", c.spec.Name, killTimeout)
	}
}

// isNotRunning reports whether the engine refused a request because the container is not running.
func isNotRunning(err error) bool { return errdefs.IsNotFound(err) || errdefs.IsConflict(err) }

// Signal sends a signal such as SIGTERM to the container's first process. SIGSTOP pauses the whole container, and
// SIGCONT resumes it. Signal returns os.ErrProcessDone if the container has exited.
func (c *Container) Signal(signal syscall.Signal) error {
	return c.sendSignal(signal.String(), func(ctx context.Context) (err error) {
		switch signal {
		case syscall.SIGSTOP:
			_, err = c.engine.client.ContainerPause(ctx, c.id, client.ContainerPauseOptions{})
		case syscall.SIGCONT:
			_, err = c.engine.client.ContainerUnpause(ctx, c.id, client.ContainerUnpauseOptions{})
		default:
			_, err = c.engine.client.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: unix.SignalName(signal)})
		}
		return err
	})
}

// RequestStop sends the signal with which "docker stop" begins: Spec.StopSignal, or else the image's STOPSIGNAL,
// or else SIGTERM. It does not wait for the exit, and returns os.ErrProcessDone if the container has exited.
func (c *Container) RequestStop() error {
	return c.sendSignal("the stop signal", func(ctx context.Context) error {
		// The engine has merged the image's configuration into the container's. The signal stays a text, because
		// the numbers of signals differ between this machine and the container if this machine is a Mac.
		found, err := c.engine.client.ContainerInspect(ctx, c.id, client.ContainerInspectOptions{})
		if err != nil {
			return err
		}
		signal := "SIGTERM"
		if config := found.Container.Config; config != nil && config.StopSignal != "" {
			signal = config.StopSignal
		}
		_, err = c.engine.client.ContainerKill(ctx, c.id, client.ContainerKillOptions{Signal: signal})
		return err
	})
}

// sendSignal calls send unless the container has exited. The signal's name is for the error message.
func (c *Container) sendSignal(signal string, send func(context.Context) error) error {
	if c.currentExecution().state().Exited {
		return os.ErrProcessDone
	}
	ctx, cancel := requestContext()
	defer cancel()
	err := send(ctx)
	if err != nil && c.currentExecution().state().Exited {
		return os.ErrProcessDone
	}
	if err != nil {
		return fmt.Errorf("send %s to the container of %s: %w", signal, c.spec.Name, err)
	}
	return nil
}

// Restart kills the container if it is running, and starts it again with the same files and ports. Afterwards,
// Done, State, Tail, Stdin and ReadLine refer to the restarted container. Canceling ctx aborts the start, but does
// not stop a running container.
func (c *Container) Restart(ctx context.Context) error {
	c.restartMu.Lock()
	defer c.restartMu.Unlock()
	if err := c.Kill(); err != nil {
		return err
	}
	if err := c.start(ctx); err != nil {
		return fmt.Errorf("start the container of %s again: %w", c.spec.Name, err)
	}
	return nil
}

// Done returns a channel that is closed when the container has exited and its output has been read.
func (c *Container) Done() <-chan struct{} { return c.currentExecution().done }

// State returns the container's current state, with its exit status. The state is final once Done is closed.
func (c *Container) State() proc.State { return c.currentExecution().state() }

// Tail returns the end of the container's output so far, with secrets masked.
func (c *Container) Tail() string { return c.currentExecution().output.tail() }

// Stdin returns a writer for the container's standard input, or nil if Spec.PipeStdin is false.
func (c *Container) Stdin() io.WriteCloser {
	l := c.currentExecution()
	if !c.spec.PipeStdin {
		return nil
	}
	return stdinWriter{l}
}

// ReadLine waits for the next line of standard output. ReadLine works only if Spec.PipeStdout is set. The error is
// io.EOF when the container has exited and all lines have been read.
func (c *Container) ReadLine(ctx context.Context) (proc.Line, error) {
	return c.currentExecution().output.nextLine(ctx)
}

// Remove kills the container and removes it with its volumes. It is safe to call Remove again.
func (c *Container) Remove() error {
	c.restartMu.Lock()
	defer c.restartMu.Unlock()
	if c.id == "" {
		return nil
	}
	ctx, cancel := requestContext()
	defer cancel()
	if err := c.engine.remove(ctx, resource{kind: kindContainer, id: c.id, name: c.spec.Name}); err != nil {
		return err
	}
	if l := c.currentExecution(); l != nil {
		<-l.done
	}
	return nil
}
