package target

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/targets"
)

// Process is one run of an instance, either a local process or a container. The methods are those of
// [proc.Process].
type Process interface {
	Done() <-chan struct{}
	State() proc.State
	Kill() error
	Signal(signal syscall.Signal) error
	Stdin() io.WriteCloser
	ReadLine(ctx context.Context) (proc.Line, error)
	Tail() string
}

// RequestStop asks a process to shut down, as a deployment does. It gets SIGTERM, or the stop signal of its
// image. It is no error if the process has already exited.
func RequestStop(p Process) (err error) {
	switch run := p.(type) {
	case *proc.Process:
		err = run.RequestStop()
	case *containerRun:
		if !run.hasEnded() { // otherwise the container may have been restarted
			err = run.RequestStop()
		}
	default:
		err = p.Signal(syscall.SIGTERM)
	}
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

// startProcess starts the process in the container c, or locally if c is nil.
func startProcess(ctx context.Context, s proc.Spec, c *container) (Process, error) {
	if c != nil {
		return c.start(ctx, s)
	}
	p, err := proc.Start(ctx, s)
	if err != nil {
		return nil, err // a nil *proc.Process would make a non-nil interface value
	}
	return p, nil
}

// container is the container of one instance, with its network. Each restart of the instance reuses the same
// container.
type container struct {
	sharedResources *Containers
	engine          *engine.Engine
	network         *engine.Network
	config          targets.Container
	image           string
	files           instanceFiles     // the path is inside the container
	trustFiles      instanceFiles     // the same for the certificate of the run's authority
	ipByHostName    map[string]string // a map from host name to IP address

	forwarders      forwarders        // they lead from the container to side services, or to the side service in it
	engineContainer *engine.Container // nil before the first start
	logLineWatcher  atomic.Pointer[func(line string)]
	ip              atomic.Pointer[string]
}

// newContainer prepares the container of an instance, or returns nil for a role that runs as a local process. The
// caller must remove the container.
func (l *Launcher) newContainer(ctx context.Context, role string) (*container, error) {
	if !l.Target.Process(role).InContainer() {
		return nil, nil
	}
	c := &container{sharedResources: l.Containers, config: l.Target.Process(role).Container, ipByHostName: map[string]string{}}
	var err error
	if c.image, err = l.Containers.ensureImage(ctx, l.Target, role, c.config); err != nil {
		return nil, err
	}
	if c.engine, c.network, err = l.Containers.takeNetwork(ctx); err != nil {
		return nil, fmt.Errorf("run %s in a container: %w", role, err)
	}
	return c, nil
}

// start creates and starts the container, or restarts it.
func (c *container) start(ctx context.Context, s proc.Spec) (Process, error) {
	c.logLineWatcher.Store(&s.OnLine)
	files := map[string]engine.File{}
	for _, folder := range []instanceFiles{c.files, c.trustFiles} {
		for name, text := range folder.contentByPath {
			// The file is readable by all users, because the image may run as any user. This is safe because nobody
			// outside the container can read the file.
			files[path.Join(folder.dir, name)] = engine.File{Text: []byte(text), Mode: 0o644}
		}
	}
	if c.engineContainer == nil {
		started, err := c.engine.StartRole(ctx, engine.Spec{
			Name: s.Name, Image: c.image, Entrypoint: c.config.Entrypoint, Command: s.Argv, Env: s.Env, Dir: s.Dir, User: c.config.User,
			StopSignal: c.config.StopSignal, Network: c.network, ExtraHosts: c.ipByHostName, Mounts: c.config.Mounts, Files: files,
			LogPath: s.LogPath, MaxLogBytes: s.MaxLogBytes, Secrets: s.Secrets, PipeStdin: s.PipeStdin, PipeStdout: s.PipeStdout, OnLine: c.onLogLine,
		})
		if err != nil {
			return nil, err
		}
		c.engineContainer = started
	} else {
		if err := c.engineContainer.WriteFiles(ctx, files); err != nil {
			return nil, err
		}
		if err := c.engineContainer.Restart(ctx); err != nil {
			return nil, err
		}
	}
	run := newContainerRun(c.engineContainer)
	ip, err := c.engineContainer.IP(ctx)
	if err != nil {
		ip = "" // the container has already exited
	}
	c.ip.Store(&ip)
	return run, nil
}

func (c *container) onLogLine(line string) {
	if watch := c.logLineWatcher.Load(); watch != nil && *watch != nil {
		(*watch)(line)
	}
}

// dial connects to the container's port. The source address is this machine's address on the container's network.
// If that network has been removed, the dial therefore fails and cannot reach another host by mistake.
func (c *container) dial(ctx context.Context) (net.Conn, error) {
	return c.dialPort(ctx, c.config.Listens())
}

func (c *container) dialPort(ctx context.Context, port string) (net.Conn, error) {
	ip := c.ip.Load()
	if ip == nil || *ip == "" {
		return nil, errors.New("the container has no address")
	}
	from := &net.TCPAddr{IP: net.ParseIP(c.network.GatewayIP)}
	return (&net.Dialer{LocalAddr: from}).DialContext(ctx, "tcp", net.JoinHostPort(*ip, port))
}

// remove removes the container and releases its network.
func (c *container) remove() error {
	c.forwarders.close()
	if c.engineContainer != nil {
		if err := c.engineContainer.Remove(); err != nil {
			return fmt.Errorf("remove a container: %w", err)
		}
	}
	c.sharedResources.releaseNetwork(c.network)
	return nil
}

// containerRun represents a container from one start until the next exit. The value keeps its exit state after the
// container is restarted.
type containerRun struct {
	*engine.Container
	stdin io.WriteCloser
	done  chan struct{}
	state proc.State // valid after done is closed
}

func newContainerRun(c *engine.Container) *containerRun {
	r := &containerRun{Container: c, stdin: c.Stdin(), done: make(chan struct{})}
	ended := c.Done()
	go func() {
		<-ended
		r.state = c.State()
		close(r.done)
	}()
	return r
}

func (r *containerRun) hasEnded() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

func (r *containerRun) Done() <-chan struct{} { return r.done }
func (r *containerRun) Stdin() io.WriteCloser { return r.stdin }

func (r *containerRun) State() proc.State {
	if r.hasEnded() {
		return r.state
	}
	return r.Container.State()
}

// Kill kills the container. If this run has already ended, Kill does nothing, because the container may have been
// restarted.
func (r *containerRun) Kill() error {
	if r.hasEnded() {
		return nil
	}
	return r.Container.Kill()
}

// Signal sends the signal to the container. If this run has already ended, Signal returns an error, as it would
// for a dead process.
func (r *containerRun) Signal(signal syscall.Signal) error {
	if r.hasEnded() {
		return os.ErrProcessDone
	}
	return r.Container.Signal(signal)
}

// removeContainers removes the containers in parallel, because each removal is slow.
func removeContainers(list []*container) error {
	errs := make([]error, len(list))
	var removing sync.WaitGroup
	for i, c := range list {
		removing.Go(func() { errs[i] = c.remove() })
	}
	removing.Wait()
	return errors.Join(errs...)
}
