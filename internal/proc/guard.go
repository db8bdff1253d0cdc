package proc

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"
)

// guardStartTimeout limits the start of the guard.
const guardStartTimeout = 20 * time.Second

// guardCommand is one line from the harness to its guard.
type guardCommand struct {
	Do   string `json:"do"` // begin, group, forget, undo, release
	PID  int    `json:"pid,omitempty"`
	Born uint64 `json:"born,omitempty"`
	ID   int    `json:"id,omitempty"`
	Kind string `json:"kind,omitempty"`
	Arg  string `json:"arg,omitempty"`
}

// guardReply is one line from the guard to the harness.
type guardReply struct {
	Ready bool     `json:"ready,omitempty"`
	Kinds []string `json:"kinds,omitempty"`
	Error string   `json:"error,omitempty"`
}

// Guard is a process that outlives the harness. However the harness ends, the guard then kills the processes that
// were started with it and undoes what was registered with it.
type Guard struct {
	token string
	kinds []string
	cmd   *exec.Cmd
	died  chan struct{} // closed if the guard exits unexpectedly
	ended chan struct{} // closed when the guard exits for any reason
	// record is the file that Clean reads if the guard is killed together with the harness. It may be nil.
	record *os.File

	mu         sync.Mutex
	pipe       *os.File
	closing    bool
	lastTaskID int
	problems   []error
}

// StartGuard starts the harness's own binary as the guard. The variables in env are added to the environment, and
// must make that process call [GuardMain] with standard input and output. The context limits only the start. Close
// ends the guard.
func StartGuard(ctx context.Context, exe string, env []string) (*Guard, error) {
	g, err := startGuard(ctx, exe, env)
	if err != nil {
		return nil, fmt.Errorf("start the guard %s: %w", exe, err)
	}
	return g, nil
}

func startGuard(ctx context.Context, exe string, env []string) (*Guard, error) {
	if os.Getenv(guardVariable) != "" {
		// Without this check, a main function that ignores its role would start guards endlessly.
		return nil, errors.New("this process was itself started as a guard, and its main function went on: " +
			"call the guard's main function first, in a test binary from TestMain")
	}
	in, pipe, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("make a pipe: %w", err)
	}
	answers, out, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("make a pipe: %w", err), in.Close(), pipe.Close())
	}
	g := &Guard{
		token: rand.Text(), pipe: pipe, cmd: exec.Command(exe),
		died: make(chan struct{}), ended: make(chan struct{}),
	}
	g.cmd.Stdin, g.cmd.Stdout, g.cmd.Stderr = in, out, os.Stderr
	// The guard gets no tokens, so that another run's guard never kills it.
	g.cmd.Env = append(append(slices.DeleteFunc(os.Environ(), isToken), guardVariable+"=1"), env...)
	g.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if g.record = newRecord(g.token); g.record != nil {
		g.cmd.ExtraFiles = []*os.File{g.record} // the guard inherits the file's lock
	}
	err = g.cmd.Start()
	_, _ = in.Close(), out.Close()
	if err != nil {
		g.removeRecord()
		return nil, errors.Join(err, pipe.Close(), answers.Close())
	}
	ready := make(chan error, 1)
	go g.monitor(answers, ready)

	ctx, cancel := context.WithTimeout(ctx, guardStartTimeout)
	defer cancel()
	if err = g.send(guardCommand{Do: "begin", Arg: g.token}); err == nil {
		select {
		case err = <-ready:
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		g.abandon()
		return nil, err
	}
	return g, nil
}

// monitor reads the guard's replies and waits for its exit.
func (g *Guard) monitor(answers *os.File, ready chan<- error) {
	in := bufio.NewScanner(answers)
	in.Buffer(nil, MaxLine)
	first := true
	for in.Scan() {
		var a guardReply
		err := json.Unmarshal(in.Bytes(), &a)
		switch {
		case first && (err != nil || !a.Ready):
			ready <- fmt.Errorf("it said %.80q instead of being ready: "+
				"its environment must lead to the guard's main function, in a test binary by a TestMain", in.Text())
			// The process is some other program, and would not exit when the pipe closes.
			_ = g.cmd.Process.Kill()
		case first:
			g.kinds = a.Kinds
			ready <- nil
		case err == nil && a.Error != "":
			g.mu.Lock()
			g.problems = append(g.problems, errors.New(a.Error))
			g.mu.Unlock()
		}
		first = false
	}
	_ = answers.Close()
	end := g.cmd.Wait()
	if first {
		ready <- fmt.Errorf("it ended at once: %v", g.cmd.ProcessState)
	}
	g.mu.Lock()
	closing := g.closing
	if end != nil && closing {
		g.problems = append(g.problems, end)
	}
	g.mu.Unlock()
	if !closing {
		close(g.died)
	}
	close(g.ended)
}

// abandon kills a guard that failed to start.
func (g *Guard) abandon() {
	g.closePipe()
	_ = g.cmd.Process.Kill()
	<-g.ended
	g.removeRecord()
}

// removeRecord removes the run's record. It is safe to call it again.
func (g *Guard) removeRecord() {
	if g.record != nil {
		_ = os.Remove(g.record.Name()) // the guard may have removed it already
		_ = g.record.Close()
	}
}

// closePipe tells the guard to clean up and exit. It is safe to call it again.
func (g *Guard) closePipe() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closing = true
	_ = g.pipe.Close()
}

// send writes one command to the guard. The guard can still read it after the harness has died.
func (g *Guard) send(o guardCommand) error {
	line, err := json.Marshal(o)
	if err != nil {
		return fmt.Errorf("tell the guard to %s: %w", o.Do, err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closing {
		return fmt.Errorf("tell the guard to %s: it is closed", o.Do)
	}
	line = append(line, '\n')
	if g.record != nil && o.belongsInRecord() {
		_, _ = g.record.Write(line) // a full disk must not end the run
	}
	if _, err := g.pipe.Write(line); err != nil {
		return fmt.Errorf("tell the guard to %s: it is gone (%w)", o.Do, err)
	}
	return nil
}

func (g *Guard) register(pid int, started uint64) error {
	return g.send(guardCommand{Do: "group", PID: pid, Born: started})
}

func (g *Guard) forget(pid int) {
	// The error is ignored: a guard that is gone or closing will not act on the group later.
	_ = g.send(guardCommand{Do: "forget", PID: pid})
}

// Undo registers a cleanup task that the guard runs when the harness ends. The kind names a function in the
// guard's table. The arg is that function's argument, and may contain secrets. Call Undo before creating the
// resource. Call release once the resource is gone; calling it again does nothing.
func (g *Guard) Undo(kind, arg string) (release func(), err error) {
	if !slices.Contains(g.kinds, kind) {
		return nil, fmt.Errorf("register an undo: the guard does not know how to %q (it knows %q)", kind, g.kinds)
	}
	g.mu.Lock()
	g.lastTaskID++
	id := g.lastTaskID
	g.mu.Unlock()
	if err := g.send(guardCommand{Do: "undo", ID: id, Kind: kind, Arg: arg}); err != nil {
		return nil, err
	}
	return sync.OnceFunc(func() { _ = g.send(guardCommand{Do: "release", ID: id}) }), nil
}

// Token returns this run's random token. Every process started with this guard has it in its environment, as
// OUTBOXTEST_RUN=token.
func (g *Guard) Token() string { return g.token }

// Done is closed if the guard exits unexpectedly. After that, nothing cleans up if the harness gets a kill -9.
func (g *Guard) Done() <-chan struct{} { return g.died }

// Close makes the guard kill and undo whatever is still registered, and waits for it to exit. It returns the
// errors of that cleanup. A second call returns the same result.
func (g *Guard) Close() error {
	g.closePipe()
	<-g.ended
	g.removeRecord()
	g.mu.Lock()
	defer g.mu.Unlock()
	return errors.Join(g.problems...)
}
