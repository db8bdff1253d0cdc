package proc

import (
	"bufio"
	"cmp"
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

// guardStartTimeout is how long the harness waits for the guard process to become ready.
const guardStartTimeout = 20 * time.Second

// guardCommand is one JSON line that the harness sends to the guard process.
type guardCommand struct {
	Action      string `json:"do"` // one of "begin", "group", "forget", "undo" and "release"
	PID         int    `json:"pid,omitempty"`
	StartTicks  uint64 `json:"born,omitempty"`
	TaskID      int    `json:"id,omitempty"`
	CleanupKind string `json:"kind,omitempty"`
	CleanupArg  string `json:"arg,omitempty"`
}

// guardReply is one JSON line that the guard process sends to the harness.
type guardReply struct {
	IsReady      bool     `json:"ready,omitempty"`
	CleanupKinds []string `json:"kinds,omitempty"`
	Error        string   `json:"error,omitempty"`
}

// Guard is a separate process that cleans up after the harness exits or is killed. The guard process kills all
// processes that have this Guard in their [Spec], and then runs the registered cleanup tasks.
type Guard struct {
	runToken           string
	cleanupKinds       []string
	cmd                *exec.Cmd
	exitedUnexpectedly chan struct{} // closed if the guard process exits unexpectedly
	exited             chan struct{} // closed when the guard process exits for any reason
	// recordFile is the file that Clean reads if the guard process is killed together with the harness. recordFile
	// is nil if the file could not be created.
	recordFile *os.File

	mu            sync.Mutex
	commandPipe   *os.File
	isClosing     bool
	lastTaskID    int
	cleanupErrors []error
}

// StartGuard starts the harness's own binary as the guard process. The variables in env are added to the new
// process's environment. These variables must make the binary call [GuardMain] with its standard input and output.
// Canceling ctx aborts the start, but does not stop a running guard process. Call [Guard.Close] to stop the guard
// process.
func StartGuard(ctx context.Context, exe string, env []string) (*Guard, error) {
	g, err := startGuard(ctx, exe, env)
	if err != nil {
		return nil, fmt.Errorf("start the guard %s: %w", exe, err)
	}
	return g, nil
}

func startGuard(ctx context.Context, exe string, env []string) (*Guard, error) {
	if os.Getenv(guardEnvVar) != "" {
		// Without this check, a main function that does not call GuardMain would start one guard process after
		// another, forever.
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
		runToken: rand.Text(), commandPipe: pipe, cmd: exec.Command(exe),
		exitedUnexpectedly: make(chan struct{}), exited: make(chan struct{}),
	}
	g.cmd.Stdin, g.cmd.Stdout, g.cmd.Stderr = in, out, os.Stderr
	// The guard process does not inherit OUTBOXTEST_RUN or OUTBOXTEST_PROCESS, so that the cleanup of another run
	// never kills it.
	g.cmd.Env = append(append(slices.DeleteFunc(os.Environ(), isTrackingEnvEntry), guardEnvVar+"=1"), env...)
	g.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if g.recordFile = createRecordFile(g.runToken); g.recordFile != nil {
		g.cmd.ExtraFiles = []*os.File{g.recordFile} // the guard process inherits the file's lock
	}
	err = g.cmd.Start()
	_, _ = in.Close(), out.Close()
	if err != nil {
		g.removeRecordFile()
		return nil, errors.Join(err, pipe.Close(), answers.Close())
	}
	ready := make(chan error, 1)
	go g.monitor(answers, ready)

	ctx, cancel := context.WithTimeout(ctx, guardStartTimeout)
	defer cancel()
	sendErr := g.send(guardCommand{Action: "begin", CleanupArg: g.runToken})
	select {
	case err = <-ready: // a process that has ended also breaks the pipe, and its exit status says more
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err = cmp.Or(err, sendErr); err != nil {
		g.killAfterFailedStart()
		return nil, err
	}
	return g, nil
}

// monitor reads the replies of the guard process, and waits until that process exits.
func (g *Guard) monitor(answers *os.File, ready chan<- error) {
	in := bufio.NewScanner(answers)
	in.Buffer(nil, MaxLineBytes)
	first := true
	for in.Scan() {
		var a guardReply
		err := json.Unmarshal(in.Bytes(), &a)
		switch {
		case first && (err != nil || !a.IsReady):
			ready <- fmt.Errorf("it said %.80q instead of being ready: "+
				"its environment must lead to the guard's main function, in a test binary by a TestMain", in.Text())
			// The started program is not a guard process, so closing the pipe would not make it exit.
			_ = g.cmd.Process.Kill()
		case first:
			g.cleanupKinds = a.CleanupKinds
			ready <- nil
		case err == nil && a.Error != "":
			g.mu.Lock()
			g.cleanupErrors = append(g.cleanupErrors, errors.New(a.Error))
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
	closing := g.isClosing
	if end != nil && closing {
		g.cleanupErrors = append(g.cleanupErrors, end)
	}
	g.mu.Unlock()
	if !closing {
		close(g.exitedUnexpectedly)
	}
	close(g.exited)
}

// killAfterFailedStart kills a guard process that did not become ready.
func (g *Guard) killAfterFailedStart() {
	g.closeCommandPipe()
	_ = g.cmd.Process.Kill()
	<-g.exited
	g.removeRecordFile()
}

// removeRecordFile deletes the run's record file. A second call is harmless.
func (g *Guard) removeRecordFile() {
	if g.recordFile != nil {
		_ = os.Remove(g.recordFile.Name()) // the guard process may have deleted the file already
		_ = g.recordFile.Close()
	}
}

// closeCommandPipe tells the guard process to clean up and exit. A second call is harmless.
func (g *Guard) closeCommandPipe() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isClosing = true
	_ = g.commandPipe.Close()
}

// send writes one command to the guard process. The command stays readable in the pipe even if the harness dies.
func (g *Guard) send(o guardCommand) error {
	line, err := json.Marshal(o)
	if err != nil {
		return fmt.Errorf("tell the guard to %s: %w", o.Action, err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosing {
		return fmt.Errorf("tell the guard to %s: it is closed", o.Action)
	}
	line = append(line, '\n')
	if g.recordFile != nil && o.belongsInRecordFile() {
		_, _ = g.recordFile.Write(line) // a full disk must not end the run
	}
	if _, err := g.commandPipe.Write(line); err != nil {
		return fmt.Errorf("tell the guard to %s: it is gone (%w)", o.Action, err)
	}
	return nil
}

func (g *Guard) registerProcessGroup(pid int, started uint64) error {
	return g.send(guardCommand{Action: "group", PID: pid, StartTicks: started})
}

func (g *Guard) unregisterProcessGroup(pid int) {
	// The error is ignored, because a guard process that has exited or is exiting will not kill this process group
	// later.
	_ = g.send(guardCommand{Action: "forget", PID: pid})
}

// RegisterCleanup registers a cleanup task that the guard process runs when the harness exits. The parameter kind
// selects one of the cleanup functions that [GuardMain] received. The parameter arg is passed to that function,
// and may contain secrets. Register the task before you create the resource that the task removes. If you remove
// the resource yourself, call release to cancel the task. A second call of release does nothing.
func (g *Guard) RegisterCleanup(kind, arg string) (release func(), err error) {
	if !slices.Contains(g.cleanupKinds, kind) {
		return nil, fmt.Errorf("register an undo: the guard does not know how to %q (it knows %q)", kind, g.cleanupKinds)
	}
	g.mu.Lock()
	g.lastTaskID++
	id := g.lastTaskID
	g.mu.Unlock()
	if err := g.send(guardCommand{Action: "undo", TaskID: id, CleanupKind: kind, CleanupArg: arg}); err != nil {
		return nil, err
	}
	return sync.OnceFunc(func() { _ = g.send(guardCommand{Action: "release", TaskID: id}) }), nil
}

// Token returns the random id of this run. Every process that is started with this Guard has the id in the
// environment variable OUTBOXTEST_RUN.
func (g *Guard) Token() string { return g.runToken }

// Done returns a channel that is closed if the guard process exits unexpectedly. Without the guard process,
// nothing cleans up if the harness is killed with SIGKILL.
func (g *Guard) Done() <-chan struct{} { return g.exitedUnexpectedly }

// Close tells the guard process to kill the remaining processes and to run the remaining cleanup tasks. Close
// waits until the guard process has exited, and returns the errors of the cleanup. A second call returns the same
// result.
func (g *Guard) Close() error {
	g.closeCommandPipe()
	<-g.exited
	g.removeRecordFile()
	g.mu.Lock()
	defer g.mu.Unlock()
	return errors.Join(g.cleanupErrors...)
}
