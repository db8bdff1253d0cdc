package proc

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

const (
	// killTimeout is how long Kill waits before it reports that the process is stuck in the kernel.
	killTimeout = 20 * time.Second
	// drainTimeout limits reading the output after all known writers are dead. The full time passes only if a
	// descendant has escaped.
	drainTimeout = 500 * time.Millisecond
)

// State says whether a process is running, or how it ended.
type State struct {
	// Exited is set once the process has ended, for any reason.
	Exited bool
	// Code is the exit status, or -1 if a signal ended the process.
	Code int
	// Signal names the signal that ended the process, for example "killed". It is empty after a normal exit.
	Signal string
	// Err is an error of the harness in watching the process. It does not describe how the process ended.
	Err error
}

// String returns a phrase such as "is running" or "exited with status 1".
func (s State) String() string {
	switch {
	case !s.Exited:
		return "is running"
	case s.Err != nil:
		return "ended: " + s.Err.Error()
	case s.Signal != "":
		return "was ended by the signal: " + s.Signal
	default:
		return fmt.Sprintf("exited with status %d", s.Code)
	}
}

// Process is a started process together with its process group. Its methods are safe for concurrent use.
type Process struct {
	name        string
	token       string
	pid         int
	started     uint64 // start time in kernel ticks, or zero if unknown
	forksBefore int    // the machine's fork count before the start
	guard       *Guard
	tree        bool
	cmd         *exec.Cmd
	log         *boundedLog
	stdin       *os.File
	lines       *lineQueue
	watch       func(line string) // may be nil
	done        chan struct{}

	mu          sync.Mutex
	ended       bool // the leader is dead, so its pid must not be signaled any more
	descendants []identity
	state       State
}

// Start starts a process in a new process group. The context limits only the start. The process runs until it
// exits or is killed, so the caller must wait on Done or call Kill.
func Start(ctx context.Context, s Spec) (*Process, error) {
	p, err := start(ctx, s)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", s.Name, err)
	}
	return p, nil
}

func start(ctx context.Context, s Spec) (*Process, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p := &Process{
		name: s.Name, token: rand.Text(), guard: s.Guard, tree: s.Tree, watch: s.Watch, done: make(chan struct{}),
	}
	env := s.environment(p.token)
	program, err := s.findProgram(env)
	if err != nil {
		return nil, err
	}
	if p.log, err = openLog(s.Log, s.MaxLog, s.Secrets); err != nil {
		return nil, err
	}
	p.cmd = &exec.Cmd{Path: program, Args: s.Argv, Dir: s.Dir, Env: env}
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if s.User != nil {
		p.cmd.SysProcAttr.Credential = &syscall.Credential{Uid: s.User.UID, Gid: s.User.GID}
	}
	pipes, err := p.connectPipes(s)
	if err != nil {
		return nil, errors.Join(err, p.log.Close())
	}
	p.forksBefore = forkCount()
	if err := p.cmd.Start(); err != nil {
		pipes.close()
		return nil, errors.Join(err, p.log.Close())
	}
	pipes.closeChildEnds()
	p.pid = p.cmd.Process.Pid
	p.started = startTime(p.pid)

	var registerErr error
	if p.guard != nil {
		registerErr = p.guard.register(p.pid, p.started)
	}
	go p.monitor(pipes)
	if registerErr != nil {
		return nil, errors.Join(registerErr, p.Kill())
	}
	return p, nil
}

// monitor waits for the leader to exit and kills the remaining descendants. Only then does it reap the leader,
// because until then the kernel cannot reuse the leader's pid.
func (p *Process) monitor(pipes *pipes) {
	var readers sync.WaitGroup
	readers.Go(func() { p.copyToLog(pipes.output) })
	if p.lines != nil {
		readers.Go(func() { p.lines.fill(pipes.lines, p.watch) })
	}

	unreaped := awaitExit(p.pid)
	p.mu.Lock()
	p.ended = true
	family := p.descendants
	p.mu.Unlock()
	if !unreaped {
		_ = p.cmd.Wait()
	}
	_ = syscall.Kill(-p.pid, syscall.SIGKILL)
	h := selector{groups: map[int]uint64{p.pid: p.started}, marker: processVariable + "=" + p.token, since: p.started, descendants: family}
	if pidsStillAscending(p.pid, p.forksBefore) { // lower pids need not be scanned
		h.minPID = p.pid
	}
	killMatching(h)
	if p.guard != nil {
		p.guard.forget(p.pid)
	}
	if unreaped {
		_ = p.cmd.Wait()
	}
	if p.lines != nil {
		p.lines.liftLimit()
	}
	deadline := time.Now().Add(drainTimeout)
	_ = pipes.output.SetReadDeadline(deadline)
	if pipes.lines != nil {
		_ = pipes.lines.SetReadDeadline(deadline)
	}
	readers.Wait()
	pipes.closeParentEnds()

	state := stateOf(p.cmd.ProcessState)
	if err := p.log.Close(); err != nil {
		state.Err = err
	}
	p.mu.Lock()
	p.state = state
	p.mu.Unlock()
	close(p.done)
}

// copyToLog reads an output into the log until it ends.
func (p *Process) copyToLog(output io.Reader) {
	if p.watch == nil {
		_, _ = io.Copy(p.log, output)
		return
	}
	w := &Splitter{OnLine: func(line Line) { p.watch(line.Text) }}
	// The log is written first, so a line that Watch has seen is already in the log.
	_, _ = io.Copy(io.MultiWriter(p.log, w), output)
	w.Flush()
}

func stateOf(end *os.ProcessState) State {
	if end == nil {
		return State{Exited: true, Code: -1, Err: errors.New("the harness did not see the process exit")}
	}
	state := State{Exited: true, Code: end.ExitCode()}
	if status, ok := end.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		state.Signal = status.Signal().String()
	}
	return state
}

// Name returns the name in the process's Spec.
func (p *Process) Name() string { return p.name }

// Pid returns the process id, which is also the id of its group.
func (p *Process) Pid() int { return p.pid }

// Done is closed when the process has ended, the rest of its group is dead, and its output is in the log.
func (p *Process) Done() <-chan struct{} { return p.done }

// State returns the current state of the process. The state is final once Done is closed.
func (p *Process) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Tail returns the end of the output so far, with secrets masked. It is at most half of [Spec.MaxLog] long.
func (p *Process) Tail() string { return p.log.Tail() }

// Kill sends SIGKILL to the group. It waits until the process, its group and its other descendants are dead, and
// the process is reaped. It does nothing if the process is already dead. An error means that the process did not
// die in time.
func (p *Process) Kill() error {
	p.mu.Lock()
	var signalErr error
	if !p.ended {
		if p.tree && p.descendants == nil {
			// A stopped process cannot fork while its descendants are listed.
			_ = syscall.Kill(-p.pid, syscall.SIGSTOP)
			p.descendants = descendants(p.pid)
		}
		// The leader is not reaped yet, so the group id still belongs to it. An error here proves nothing: some
		// systems refuse to signal a group that contains only a zombie.
		signalErr = syscall.Kill(-p.pid, syscall.SIGKILL)
	}
	p.mu.Unlock()
	select {
	case <-p.done:
		return nil
	case <-time.After(killTimeout):
		return fmt.Errorf("kill %s: process %d does not die within %v: %w", p.name, p.pid, killTimeout,
			cmp.Or(signalErr, os.ErrDeadlineExceeded))
	}
}

// Signal sends a signal (SIGTERM, SIGSTOP, SIGCONT) to the group. It returns
// [os.ErrProcessDone] when the process has ended.
func (p *Process) Signal(signal syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended {
		return os.ErrProcessDone
	}
	if err := syscall.Kill(-p.pid, signal); err != nil {
		return fmt.Errorf("signal %s to %s: %w", signal, p.name, err)
	}
	return nil
}

// Stdin returns the process's standard input, or nil unless [Spec.Stdin] is set. Closing it sends end-of-file to
// the process. It is also closed when the process ends.
func (p *Process) Stdin() io.WriteCloser {
	if p.stdin == nil {
		return nil
	}
	return p.stdin
}
