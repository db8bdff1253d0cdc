package trial

import (
	"fmt"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// instance is one process of a role, or one container, through all its lives in a trial.
type instance struct {
	id   faults.Instance
	spec proc.Spec
	t    *trial
	// addresses are what it was told; the port is its own.
	addresses manifest.Addresses
	port      *port // nil for the harness's own roles
	files     folder
	box       *box // nil for a process of this machine
	// ready tells when a life is up; within bounds how long that may take.
	ready  targets.Ready
	within time.Duration

	mu      sync.Mutex
	process process
	coming  chan struct{} // closed when the start that is under way has ended; nil when none is
	calls   conversation  // how the process is asked for orders; nil for other roles
	exits   int           // by itself, since it was last forgiven
	// condemned is set before a kill of ours, so that the death is not taken
	// for the process's own.
	condemned bool
	isUp      bool          // the current life is ready
	late      string        // how the current life is not ready in time; empty if it is, or may still be
	up        chan struct{} // closed while isUp
	dead      chan struct{} // closed when the end of the current life is recorded
	ending    string        // how the last life ended by itself
}

func newInstance(t *trial, id faults.Instance, spec proc.Spec) *instance {
	return &instance{id: id, spec: spec, t: t, up: make(chan struct{})}
}

// startError says that the program of an instance does not start.
type startError struct {
	id  faults.Instance
	err error
}

func (e *startError) Error() string { return fmt.Sprintf("start %s: %v", e.id, e.err) }
func (e *startError) Unwrap() error { return e.err }

// start begins a life of the instance. The watchers that it starts are waited
// for by the trial. The error is a [*startError] when the program is to blame, and a
// [*PortError] when the port is taken.
func (in *instance) start() error {
	in.lock()
	if in.process != nil {
		in.mu.Unlock()
		return nil
	}
	in.coming = make(chan struct{})
	in.mu.Unlock()
	p, probe, err := in.begin()
	in.mu.Lock()
	defer in.mu.Unlock()
	close(in.coming)
	in.coming = nil
	if err != nil {
		return err
	}
	in.process = p
	in.condemned = false
	in.dead = make(chan struct{})
	in.calls = in.t.converse(in, p)
	dead := in.dead
	in.t.watchers.Go(func() { in.watch(p, probe, dead) })
	if probe == nil {
		in.isUp = true
		close(in.up)
	} else {
		in.t.watchers.Go(func() { in.await(p, probe) })
	}
	return nil
}

// lock takes the lock when no start is under way: that of a container takes long, and
// those who only look are not to wait for it.
func (in *instance) lock() {
	in.mu.Lock()
	for in.coming != nil {
		came := in.coming
		in.mu.Unlock()
		<-came
		in.mu.Lock()
	}
}

// begin starts the process of a life.
func (in *instance) begin() (process, *probe, error) {
	probe, err := in.makeWay()
	if err != nil {
		return nil, nil, fmt.Errorf("start %s: %w", in.id, err)
	}
	in.t.rec.add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: in.id.String(), What: "started"}})
	spec := in.spec
	spec.Watch = probe.line()
	p, err := startProcess(in.t.ctx, spec, in.box)
	if err != nil {
		in.t.rec.add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: in.id.String(), What: "failed to start", Status: err.Error()}})
		return nil, nil, &startError{in.id, err}
	}
	return p, probe, nil
}

// makeWay prepares a life: its files, its port, and what tells that it is up.
func (in *instance) makeWay() (*probe, error) {
	if err := in.files.write(); err != nil {
		return nil, err
	}
	if in.port != nil {
		if err := in.port.vacate(); err != nil {
			return nil, in.blamePort(err)
		}
	}
	probe, err := newProbe(in.ready, in.addresses.Port)
	if probe != nil && in.box != nil {
		probe.connect = in.box.dial
	}
	return probe, err
}

// watch waits for the end of one life.
func (in *instance) watch(p process, probe *probe, dead chan struct{}) {
	defer close(dead)
	<-p.Done()
	in.mu.Lock()
	condemned := in.condemned
	in.process = nil
	in.ending = p.State().String()
	if !in.isUp && probe != nil {
		in.ending += ", before it was ready: the harness waited for " + in.hide(waitedFor(probe))
	}
	if in.isUp {
		in.up = make(chan struct{})
	}
	in.isUp, in.late = false, ""
	calls := in.calls
	in.calls = nil
	if !condemned {
		in.exits++
	}
	in.mu.Unlock()
	if calls != nil {
		calls.close()
	}
	what := properties.Process{Instance: in.id.String(), What: "exited", Status: p.State().String()}
	if condemned {
		what.What = "killed"
	}
	in.t.rec.add(properties.Event{Kind: properties.KindProcess, Process: &what})
	if !condemned {
		// A process can leave children behind that hold its connections.
		_ = p.Kill()
		in.t.exits <- in
	}
}

// life returns the process, nil when none runs, and what is closed when its end has been recorded.
// With condemn, that end is not taken for the process's own.
func (in *instance) life(condemn bool) (process, <-chan struct{}) {
	in.lock()
	defer in.mu.Unlock()
	in.condemned = in.condemned || condemn
	return in.process, in.dead
}

// kill sends SIGKILL to the process group and waits until the death has been
// recorded. It does nothing when no process runs.
func (in *instance) kill() error {
	p, dead := in.life(true)
	if p == nil {
		return nil
	}
	if err := p.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", in.id, err)
	}
	<-dead
	return nil
}

func (in *instance) running() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.process != nil
}

// backoff is how long a supervisor waits before it starts the instance again
// after it exited by itself: longer every time, as supervisors do.
func (in *instance) backoff() time.Duration {
	in.mu.Lock()
	defer in.mu.Unlock()
	return min(time.Duration(in.exits)*20*time.Millisecond, time.Second)
}

// exited is how often the instance has exited by itself since it was forgiven.
func (in *instance) exited() int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.exits
}

// forgive forgets the instance's own exits: what comes is another segment.
func (in *instance) forgive() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.exits = 0
}
