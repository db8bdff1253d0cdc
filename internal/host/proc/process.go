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
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// killTimeout is how long Kill waits before it reports that the process is stuck in the kernel.
	killTimeout = 20 * time.Second
	// outputDrainTimeout is how long the harness keeps reading the output after the process and its known
	// descendants are dead. The timeout expires only if an unknown descendant keeps the pipe open.
	outputDrainTimeout = 500 * time.Millisecond
)

// State says whether a process is running, or how it ended.
type State struct {
	// Exited is set once the process has ended, for any reason.
	Exited bool
	// Code is the exit status, or -1 if a signal ended the process.
	Code int
	// Signal names the signal that ended the process, for example "killed". It is empty after a normal exit.
	Signal string
	// Err is an error that the harness had while it monitored the process, such as a failed write to the log. Err
	// does not describe how the process ended.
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

// Program describes how a running process was started.
type Program struct{ Argv, Env []string }

// Process is a started process together with its process group. Its methods are safe for concurrent use.
type Process struct {
	name             string
	processToken     string
	pid              int
	startTicks       uint64 // start time in kernel ticks, or zero if unknown
	forkCountAtStart int    // the result of forkCount just before the process started
	guard            *Guard
	killsTree        bool
	stopSignal       syscall.Signal
	cmd              *exec.Cmd
	log              *boundedLog
	logPipe          *logPipe
	stdin            *os.File
	stdoutLines      *lineQueue
	onLine           func(line string) // may be nil
	done             chan struct{}
	lastPeerPID      atomic.Int64 // the child in which [FindPeer] last found a socket

	mu          sync.Mutex
	hasExited   bool // once true, no signal may be sent, because the pid may be reused
	descendants []processIdentity
	state       State
}

// Start starts a process in a new process group. Canceling ctx aborts the start, but does not stop a running
// process. The caller must either wait on [Process.Done] or call [Process.Kill].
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
		name: s.Name, processToken: rand.Text(), guard: s.Guard, killsTree: s.KillsTree, onLine: s.OnLine, done: make(chan struct{}),
		stopSignal: cmp.Or(s.StopSignal, syscall.SIGTERM),
	}
	env := s.environment(p.processToken)
	program, err := s.findProgram(env)
	if err != nil {
		return nil, err
	}
	if p.log, err = openLog(s.LogPath, s.MaxLogBytes, s.Secrets); err != nil {
		return nil, err
	}
	p.cmd = &exec.Cmd{Path: program, Args: s.Argv, Dir: s.Dir, Env: env}
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if s.User != nil {
		p.cmd.SysProcAttr.Credential = &syscall.Credential{Uid: s.User.UID, Gid: s.User.GID}
	}
	if s.Root != nil {
		s.Root.applyTo(p.cmd.SysProcAttr)
	}
	pipes, err := p.connectPipes(s)
	if err != nil {
		return nil, errors.Join(err, p.log.Close())
	}
	if p.logPipe, err = newLogPipe(pipes.logReader, p.log); err != nil {
		pipes.close()
		return nil, errors.Join(err, p.log.Close())
	}
	launch := s.Launch
	if launch == nil {
		launch = (*exec.Cmd).Start
	}
	p.forkCountAtStart = forkCount()
	if err := launch(p.cmd); err != nil {
		pipes.close()
		return nil, errors.Join(err, p.log.Close())
	}
	pipes.closeChildEnds()
	p.pid = p.cmd.Process.Pid
	p.startTicks = startTime(p.pid)

	var registerErr error
	if p.guard != nil {
		registerErr = p.guard.registerProcessGroup(p.pid, p.startTicks)
	}
	go p.monitor(pipes)
	if registerErr != nil {
		return nil, errors.Join(registerErr, p.Kill())
	}
	return p, nil
}

// monitor waits until the process exits, and then kills the remaining descendants. monitor reaps the process last,
// so that the kernel cannot reuse the pid while the descendants are being killed.
func (p *Process) monitor(pipes *pipes) {
	var readers sync.WaitGroup
	readers.Go(p.copyToLog)
	if p.stdoutLines != nil {
		readers.Go(func() { p.stdoutLines.readLinesFrom(pipes.stdoutReader, p.onLine) })
	}

	unreaped := awaitExit(p.pid)
	p.mu.Lock()
	p.hasExited = true
	family := p.descendants
	p.mu.Unlock()
	if !unreaped {
		_ = p.cmd.Wait()
	}
	_ = syscall.Kill(-p.pid, syscall.SIGKILL)
	h := killSelector{leaderStartTicksByGroup: map[int]uint64{p.pid: p.startTicks}, envMarker: processTokenEnvVar + "=" + p.processToken, minStartTicks: p.startTicks, descendants: family}
	if pidsStillAscending(p.pid, p.forkCountAtStart) { // no descendant has a lower pid, so the scan can skip lower pids
		h.minPID = p.pid
	}
	killMatching(h)
	if p.guard != nil {
		p.guard.unregisterProcessGroup(p.pid)
	}
	if unreaped {
		_ = p.cmd.Wait()
	}
	if p.stdoutLines != nil {
		p.stdoutLines.removeSizeLimit()
	}
	deadline := time.Now().Add(outputDrainTimeout)
	_ = pipes.logReader.SetReadDeadline(deadline)
	if pipes.stdoutReader != nil {
		_ = pipes.stdoutReader.SetReadDeadline(deadline)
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

// copyToLog copies the process's output to the log until the output ends.
func (p *Process) copyToLog() {
	if p.onLine == nil {
		p.logPipe.copyAll(io.Discard)
		return
	}
	w := &LineSplitter{OnLine: func(line Line) { p.onLine(line.Text) }}
	// The log is written first, so each line is already in the log when Spec.OnLine receives it.
	p.logPipe.copyAll(w)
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

// Done returns a channel that is closed when the whole process group is dead and all output is in the log.
func (p *Process) Done() <-chan struct{} { return p.done }

// State returns the current state of the process. The state is final once Done is closed.
func (p *Process) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

// Tail returns the end of the output so far, with secrets masked. The result has at most half of
// [Spec.MaxLogBytes] bytes.
func (p *Process) Tail() string {
	p.logPipe.awaitWrittenOutput(p.done)
	return p.log.Tail()
}

// Kill sends SIGKILL to the process group. Kill returns when the whole group and all other descendants are dead,
// and the process is reaped. Kill does nothing if the process is already dead. An error means that the process did
// not die in time.
func (p *Process) Kill() error {
	p.mu.Lock()
	var signalErr error
	if !p.hasExited {
		if p.killsTree && p.descendants == nil {
			// SIGSTOP prevents the process from forking while its descendants are being listed.
			_ = syscall.Kill(-p.pid, syscall.SIGSTOP)
			p.descendants = descendants(p.pid)
			// They die first, because a backend of PostgreSQL that outlives its parent still says goodbye to its client.
			killDescendants(p.descendants)
		}
		// The process is not reaped yet, so no other process group can have its id. An error does not mean that
		// the kill failed, because some systems refuse to signal a group that contains only a zombie.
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
	if p.hasExited {
		return os.ErrProcessDone
	}
	if err := syscall.Kill(-p.pid, signal); err != nil {
		return fmt.Errorf("signal %s to %s: %w", signal, p.name, err)
	}
	return nil
}

// RequestStop is [Process.Signal] with [Spec.StopSignal]. It spares the forked workers of a pool, which only their master stops in a
// container.
func (p *Process) RequestStop() error {
	p.mu.Lock()
	hasPool := !p.hasExited && signalAllButWorkers(p.pid, p.stopSignal)
	if p.mu.Unlock(); hasPool {
		return nil
	}
	return p.Signal(p.stopSignal)
}

// Stdin returns a writer for the process's standard input, or nil if [Spec.PipeStdin] is false. Closing the writer
// sends end-of-file to the process. The writer is closed automatically when the process ends.
func (p *Process) Stdin() io.WriteCloser {
	if p.stdin == nil {
		return nil
	}
	return p.stdin
}
