package target

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// commandRuns is the [Process] of a scheduled command. It stands for the scheduler with all runs that are going, so it lives on
// between two runs, and a fault hits whichever are going.
type commandRuns struct {
	done chan struct{}

	mu    sync.Mutex
	going []*proc.Process
	// endedBy is the signal after which no run may begin, or 0.
	endedBy syscall.Signal
}

func newCommandRuns() *commandRuns { return &commandRuns{done: make(chan struct{})} }

// start begins a run, for which the caller must call [commandRuns.await]. The error is [os.ErrProcessDone] after a kill or a stop.
func (c *commandRuns) start(ctx context.Context, spec proc.Spec) (*proc.Process, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.endedBy != 0 {
		return nil, os.ErrProcessDone
	}
	run, err := proc.Start(ctx, spec)
	if err == nil {
		c.going = append(c.going, run)
	}
	return run, err
}

func (c *commandRuns) await(run *proc.Process) {
	<-run.Done()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.going = slices.DeleteFunc(c.going, func(p *proc.Process) bool { return p == run }); c.hasEnded() {
		close(c.done)
	}
}

// hasEnded needs the mutex.
func (c *commandRuns) hasEnded() bool { return c.endedBy != 0 && len(c.going) == 0 }

func (c *commandRuns) refuseNewRuns(signal syscall.Signal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasEnded() {
		return
	}
	if c.endedBy = signal; c.hasEnded() {
		close(c.done)
	}
}

func (c *commandRuns) processes() []*proc.Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.going)
}

func (c *commandRuns) Done() <-chan struct{} { return c.done }

func (c *commandRuns) State() proc.State {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.hasEnded() {
		return proc.State{}
	}
	return proc.State{Exited: true, Code: -1, Signal: c.endedBy.String()}
}

func (c *commandRuns) Kill() (err error) {
	c.refuseNewRuns(syscall.SIGKILL)
	for _, run := range c.processes() {
		err = errors.Join(err, run.Kill())
	}
	return err
}

func (c *commandRuns) Signal(signal syscall.Signal) error {
	if signal == syscall.SIGTERM {
		c.refuseNewRuns(signal)
	}
	for _, run := range c.processes() {
		if err := run.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return err
		}
	}
	return nil
}

func (*commandRuns) Stdin() io.WriteCloser { return nil }

func (*commandRuns) ReadLine(context.Context) (proc.Line, error) { return proc.Line{}, io.EOF }

// Tail is empty, because only the log's file has the output of all runs.
func (*commandRuns) Tail() string { return "" }

// localProcessesOf returns what runs on this machine for an instance's process, the newest last.
func localProcessesOf(p Process) []*proc.Process {
	switch p := p.(type) {
	case *proc.Process:
		return []*proc.Process{p}
	case *commandRuns:
		return p.processes()
	}
	return nil
}

// newestLocalProcess returns nil for a container, or if nothing runs.
func (in *Instance) newestLocalProcess() *proc.Process {
	running, _ := in.Process(false)
	if list := localProcessesOf(running); len(list) > 0 {
		return list[len(list)-1]
	}
	return nil
}

// LocalPIDs returns the instance's running processes on this machine, unless the harness implements the role.
func (in *Instance) LocalPIDs() (pids []int) {
	if in.IsBuiltin {
		return nil
	}
	for _, p := range localProcessesOf(in.Status().process) {
		pids = append(pids, p.Pid())
	}
	return pids
}
