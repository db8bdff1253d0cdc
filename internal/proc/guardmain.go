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
const undoTimeout = 30 * time.Second

// CleanupFunc is a function that removes one kind of resource. The argument may contain secrets, so the returned
// error must not quote those secrets.
type Undoer func(ctx context.Context, arg string) error

// GuardMain is the main function of the guard process, which cleans up after the harness. GuardMain reads the
// harness's commands until the end of the input. Then it kills the registered processes, runs the registered
// cleanup tasks in reverse order, and returns their errors. Each error is written to out and is also logged,
// because the harness may be dead and unable to read out. GuardMain ignores terminal signals such as SIGINT, so
// only the end of the input stops the guard process.
func GuardMain(in io.Reader, out io.Writer, undo map[string]Undoer) error {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	w := &guardState{groups: map[int]uint64{}, since: startTime(os.Getpid()), undo: undo, replies: json.NewEncoder(out)}
	if err := w.replies.Encode(guardReply{Ready: true, Kinds: slices.Sorted(maps.Keys(undo))}); err != nil {
		w.report(fmt.Errorf("write the guard's reply: %w", err))
	}
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadBytes('\n')
		if err == nil {
			err = w.apply(line)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			w.report(fmt.Errorf("read the guard's commands: %w", err))
			break
		}
	}
	w.killAll()
	w.undoAll()
	if len(w.problems) == 0 { // after an error the record file stays, so that Clean can retry the cleanup
		_ = os.Remove(recordPath(w.token))
	}
	return errors.Join(w.problems...)
}

// guardState holds the process groups that the guard process must kill, and the cleanup tasks that it must run.
type guardState struct {
	token    string
	groups   map[int]uint64
	since    uint64 // no process of the run started before this time
	tasks    []guardCommand
	undo     map[string]Undoer
	replies  *json.Encoder
	problems []error
}

func (w *guardState) report(err error) {
	w.problems = append(w.problems, err)
	slog.Error("guard", "err", err)
	_ = w.replies.Encode(guardReply{Error: err.Error()}) // the harness may no longer be reading
}

func (w *guardState) apply(line []byte) error {
	var o guardCommand
	if err := json.Unmarshal(line, &o); err != nil {
		// The error does not quote the line, which may contain a secret.
		return fmt.Errorf("read a line of %d bytes: %w", len(line), err)
	}
	switch o.Do {
	case "begin":
		w.token = o.Arg
	case "group":
		w.groups[o.PID] = o.Born
	case "forget":
		delete(w.groups, o.PID)
	case "undo":
		w.tasks = append(w.tasks, o)
	case "release":
		w.tasks = slices.DeleteFunc(w.tasks, func(t guardCommand) bool { return t.ID == o.ID })
	default:
		return fmt.Errorf("an unknown order %q", o.Do)
	}
	return nil
}

// killAll kills the registered process groups, their descendants, and every process that has the run's token in
// its environment.
func (w *guardState) killAll() {
	for group, started := range w.groups {
		// If the start time differs, the group's leader has exited and another process has reused its pid.
		if now := startTime(group); now != 0 && now != started {
			delete(w.groups, group)
		}
	}
	// Unlike Process.Kill, killAll does not send SIGSTOP to the process groups first. The kernel sends SIGHUP to a
	// stopped group when the group's parent dies. That signal would kill the group before its descendants are
	// listed.
	family := descendants(slices.Collect(maps.Keys(w.groups))...)
	for group := range w.groups {
		_ = syscall.Kill(-group, syscall.SIGKILL) // it is fine if the group is already gone
	}
	h := selector{groups: w.groups, descendants: family, since: w.since}
	if w.token != "" {
		h.marker = runVariable + "=" + w.token
	}
	if left := killMatching(h); len(left) > 0 {
		w.report(fmt.Errorf("the processes %v do not die", left))
	}
}

func (w *guardState) undoAll() {
	for _, task := range slices.Backward(w.tasks) {
		if err := w.undoOne(task); err != nil {
			w.report(fmt.Errorf("undo by %s: %w", task.Kind, err))
		}
	}
}

func (w *guardState) undoOne(task guardCommand) (err error) {
	undo, ok := w.undo[task.Kind]
	if !ok {
		return errors.New("the guard has no function for this kind of cleanup")
	}
	ctx, cancel := context.WithTimeout(context.Background(), undoTimeout)
	defer cancel()
	defer func() {
		// A panic in one task must not prevent the other tasks.
		if r := recover(); r != nil {
			err = fmt.Errorf("it panicked: %v", r)
		}
	}()
	return undo(ctx, task.Arg)
}
