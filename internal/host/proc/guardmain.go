package proc

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// cleanupTaskTimeout is the timeout for one cleanup task.
const cleanupTaskTimeout = 30 * time.Second

// CleanupFunc is a function that removes one kind of resource. The argument may contain secrets, so the returned
// error must not quote those secrets.
type CleanupFunc func(ctx context.Context, arg string) error

// GuardMain is the main function of the guard process, which cleans up after the harness. GuardMain reads the
// harness's commands until the end of the input. Then it kills the registered processes, runs the registered
// cleanup tasks in reverse order, and returns the tasks' errors. Each error is sent to the harness through the
// writer "out". Each error is also logged, because the harness may already be dead. GuardMain ignores terminal
// signals such as SIGINT, so only the end of the input stops the guard process.
func GuardMain(in io.Reader, out io.Writer, undo map[string]CleanupFunc) error {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	w := &guardState{leaderStartTicksByGroup: map[int]uint64{}, runStartTicks: startTime(os.Getpid()), cleanupFuncByKind: undo, replyEncoder: json.NewEncoder(out)}
	if err := w.replyEncoder.Encode(guardReply{IsReady: true, CleanupKinds: slices.Sorted(maps.Keys(undo))}); err != nil {
		w.reportError(fmt.Errorf("write the guard's reply: %w", err))
	}
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadBytes('\n')
		if err == nil {
			err = w.handleCommand(line)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			w.reportError(fmt.Errorf("read the guard's commands: %w", err))
			break
		}
	}
	w.killAll()
	w.runCleanupTasks()
	if len(w.cleanupErrors) == 0 { // after an error the record file stays, so that Clean can retry the cleanup
		_ = os.Remove(recordFilePath(w.runToken))
	}
	return errors.Join(w.cleanupErrors...)
}

// guardState holds the process groups that the guard process must kill, and the cleanup tasks that it must run.
type guardState struct {
	runToken                string
	leaderStartTicksByGroup map[int]uint64
	runStartTicks           uint64 // no process of the run started before this time
	cleanupTasks            []guardCommand
	cleanupFuncByKind       map[string]CleanupFunc
	replyEncoder            *json.Encoder
	cleanupErrors           []error
}

func (w *guardState) reportError(err error) {
	w.cleanupErrors = append(w.cleanupErrors, err)
	slog.Error("guard", "err", err)
	_ = w.replyEncoder.Encode(guardReply{Error: err.Error()}) // the harness may no longer be reading
}

func (w *guardState) handleCommand(line []byte) error {
	var o guardCommand
	if err := json.Unmarshal(line, &o); err != nil {
		// The error does not quote the line, which may contain a secret.
		return fmt.Errorf("read a line of %d bytes: %w", len(line), err)
	}
	switch o.Action {
	case "begin":
		w.runToken = o.CleanupArg
	case "group":
		w.leaderStartTicksByGroup[o.PID] = o.StartTicks
	case "forget":
		delete(w.leaderStartTicksByGroup, o.PID)
	case "undo":
		w.cleanupTasks = append(w.cleanupTasks, o)
	case "release":
		w.cleanupTasks = slices.DeleteFunc(w.cleanupTasks, func(t guardCommand) bool { return t.TaskID == o.TaskID })
	default:
		return fmt.Errorf("an unknown order %q", o.Action)
	}
	return nil
}

// killAll kills the registered process groups, their descendants, and every process that has the run's token in
// its environment.
func (w *guardState) killAll() {
	for group, started := range w.leaderStartTicksByGroup {
		// If the start time differs, the group's leader has exited and another process has reused its pid.
		if now := startTime(group); now != 0 && now != started {
			delete(w.leaderStartTicksByGroup, group)
		}
	}
	// Unlike Process.Kill, killAll does not send SIGSTOP to the process groups first. The kernel sends SIGHUP to a
	// stopped group when the group's parent dies. That signal would kill the group before its descendants are
	// listed.
	family := descendants(slices.Collect(maps.Keys(w.leaderStartTicksByGroup))...)
	for group := range w.leaderStartTicksByGroup {
		_ = syscall.Kill(-group, syscall.SIGKILL) // it is fine if the group is already gone
	}
	h := killSelector{leaderStartTicksByGroup: w.leaderStartTicksByGroup, descendants: family, minStartTicks: w.runStartTicks}
	if w.runToken != "" {
		h.envMarker = runTokenEnvVar + "=" + w.runToken
	}
	if left := killMatching(h); len(left) > 0 {
		w.reportError(fmt.Errorf("the processes %v do not die", left))
	}
}

func (w *guardState) runCleanupTasks() {
	for _, task := range slices.Backward(w.cleanupTasks) {
		if err := w.runCleanupTask(task); err != nil {
			w.reportError(fmt.Errorf("undo by %s: %w", task.CleanupKind, err))
		}
	}
}

func (w *guardState) runCleanupTask(task guardCommand) (err error) {
	undo, ok := w.cleanupFuncByKind[task.CleanupKind]
	if !ok {
		return errors.New("the guard has no function for this kind of cleanup")
	}
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTaskTimeout)
	defer cancel()
	defer func() {
		// A panic in one task must not prevent the other tasks.
		if r := recover(); r != nil {
			err = fmt.Errorf("it panicked: %v", r)
		}
	}()
	return undo(ctx, task.CleanupArg)
}
