package trial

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

	"github.com/outboxtest/outboxtest/internal/engine"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/targets"
)

// process is one life of an instance: a process of this machine, or a container. The
// methods are those of [proc.Process].
type process interface {
	Done() <-chan struct{}
	State() proc.State
	Kill() error
	Signal(signal syscall.Signal) error
	Stdin() io.WriteCloser
	ReadLine(ctx context.Context) (proc.Line, error)
	Tail() string
}

// startProcess begins a life, in the container if there is one.
func startProcess(ctx context.Context, s proc.Spec, in *box) (process, error) {
	if in != nil {
		return in.start(ctx, s)
	}
	p, err := proc.Start(ctx, s)
	if err != nil {
		return nil, err // and no process that is a nil of its type
	}
	return p, nil
}

// box is the container of an instance through all its lives, and its network.
type box struct {
	of      *Containers
	engine  *engine.Engine
	network *engine.Network
	role    targets.Container
	image   string
	files   folder            // a path in the container
	known   map[string]string // names of servers, by the addresses that they lead to

	container *engine.Container // once it was started
	watch     atomic.Pointer[func(line string)]
	ip        atomic.Pointer[string]
}

// newBox prepares the container of an instance; it is nil for a role that runs in none.
// The caller removes it.
func (j *Job) newBox(ctx context.Context, role string) (*box, error) {
	if !j.Target.Process(role).InContainer() {
		return nil, nil
	}
	b := &box{of: j.Containers, role: j.Target.Process(role).Container, known: map[string]string{}}
	var err error
	if b.image, err = j.Containers.image(ctx, j.Target, role, b.role); err != nil {
		return nil, err
	}
	if b.engine, b.network, err = j.Containers.network(ctx); err != nil {
		return nil, fmt.Errorf("run %s in a container: %w", role, err)
	}
	return b, nil
}

// start begins a life, of the same container each time.
func (b *box) start(ctx context.Context, s proc.Spec) (process, error) {
	b.watch.Store(&s.Watch)
	files := map[string]engine.File{}
	for name, text := range b.files.texts {
		// Whoever the image runs as is to read it; from outside nobody can.
		files[path.Join(b.files.path, name)] = engine.File{Text: []byte(text), Mode: 0o644}
	}
	if b.container == nil {
		c, err := b.engine.StartRole(ctx, engine.Spec{
			Name: s.Name, Image: b.image, Entrypoint: b.role.Entrypoint, Command: s.Argv, Env: s.Env, Dir: s.Dir, User: b.role.User,
			Network: b.network, Hosts: b.known, Mounts: b.role.Mounts, Files: files,
			Log: s.Log, MaxLog: s.MaxLog, Secrets: s.Secrets, Stdin: s.Stdin, Stdout: s.Stdout, Watch: b.tell,
		})
		if err != nil {
			return nil, err
		}
		b.container = c
	} else {
		if err := b.container.PutAll(ctx, files); err != nil {
			return nil, err
		}
		if err := b.container.Restart(ctx); err != nil {
			return nil, err
		}
	}
	life := newBoxLife(b.container)
	ip, err := b.container.IP(ctx)
	if err != nil {
		ip = "" // it has ended already, and nobody is asked there
	}
	b.ip.Store(&ip)
	return life, nil
}

func (b *box) tell(line string) {
	if watch := b.watch.Load(); watch != nil && *watch != nil {
		(*watch)(line)
	}
}

// dial connects to the container's port. It does so from this machine's end of the
// network: where that is gone there is nobody to ask, here or anywhere else.
func (b *box) dial(ctx context.Context) (net.Conn, error) {
	ip := b.ip.Load()
	if ip == nil || *ip == "" {
		return nil, errors.New("the container has no address")
	}
	from := &net.TCPAddr{IP: net.ParseIP(b.network.Gateway)}
	return (&net.Dialer{LocalAddr: from}).DialContext(ctx, "tcp", net.JoinHostPort(*ip, b.role.Listens()))
}

// remove removes the container, and lets another have its network.
func (b *box) remove() error {
	if b.container != nil {
		if err := b.container.Remove(); err != nil {
			return fmt.Errorf("remove a container: %w", err)
		}
	}
	b.of.giveBack(b.network)
	return nil
}

// boxLife is one life of a container, which goes on to the next one.
type boxLife struct {
	*engine.Container
	stdin io.WriteCloser
	done  chan struct{}
	state proc.State // once done is closed
}

func newBoxLife(c *engine.Container) *boxLife {
	l := &boxLife{Container: c, stdin: c.Stdin(), done: make(chan struct{})}
	ended := c.Done()
	go func() {
		<-ended
		l.state = c.State()
		close(l.done)
	}()
	return l
}

func (l *boxLife) over() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

func (l *boxLife) Done() <-chan struct{} { return l.done }
func (l *boxLife) Stdin() io.WriteCloser { return l.stdin }

func (l *boxLife) State() proc.State {
	if l.over() {
		return l.state
	}
	return l.Container.State()
}

// Kill leaves the next life alone.
func (l *boxLife) Kill() error {
	if l.over() {
		return nil
	}
	return l.Container.Kill()
}

// Signal is refused as that to a dead process.
func (l *boxLife) Signal(signal syscall.Signal) error {
	if l.over() {
		return os.ErrProcessDone
	}
	return l.Container.Signal(signal)
}

// removeBoxes removes them all at the same time: each takes the engine a while.
func removeBoxes(list []*box) error {
	errs := make([]error, len(list))
	var removing sync.WaitGroup
	for i, b := range list {
		removing.Go(func() { errs[i] = b.remove() })
	}
	removing.Wait()
	return errors.Join(errs...)
}
