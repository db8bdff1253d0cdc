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

// undoTimeout limits one cleanup task.
const undoPatience = 30 * time.Second

// Undoer cleans up one kind of resource. The argument may contain secrets, but the error must not.
type Undoer func(ctx context.Context, arg string) error

// GuardMain is the guard's main function. It reads commands until in ends. Then it kills the registered processes,
// runs the registered cleanup tasks in reverse order, and returns their errors. It reports errors on out and also
// to the default logger, because the harness may be dead. It ignores the signals that a terminal sends to all
// processes: only the end of in stops the guard.
func GuardMain(in io.Reader, out io.Writer, undo map[string]Undoer) error {
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	w := &watch{groups: map[int]uint64{}, since: startTime(os.Getpid()), undo: undo, say: json.NewEncoder(out)}
	if err := w.say.Encode(answer{Ready: true, Kinds: slices.Sorted(maps.Keys(undo))}); err != nil {
		w.problem(fmt.Errorf("the guard's answer: %w", err))
	}
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadBytes('\n')
		if err == nil {
			err = w.obey(line)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			w.problem(fmt.Errorf("the guard's orders: %w", err))
			break
		}
	}
	w.kill()
	w.undoAll()
	if len(w.problems) == 0 { // otherwise the record stays, so that Clean can try again
		_ = os.Remove(recordOf(w.token))
	}
	return errors.Join(w.problems...)
}

// guardState holds what the guard must clean up.
type watch struct {
	token    string
	groups   map[int]uint64
	since    uint64 // no process of the run started before this time
	things   []order
	undo     map[string]Undoer
	say      *json.Encoder
	problems []error
}

func (w *watch) problem(err error) {
	w.problems = append(w.problems, err)
	slog.Error("guard", "err", err)
	_ = w.say.Encode(answer{Error: err.Error()}) // the harness may no longer be reading
}

func (w *watch) obey(line []byte) error {
	var o order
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
		w.things = append(w.things, o)
	case "release":
		w.things = slices.DeleteFunc(w.things, func(t order) bool { return t.ID == o.ID })
	default:
		return fmt.Errorf("an unknown order %q", o.Do)
	}
	return nil
}

// killAll kills the registered groups, their descendants, and every process that has the run's token.
func (w *watch) kill() {
	for group, born := range w.groups {
		// The leader was reaped, and its pid now belongs to another process.
		if now := startTime(group); now != 0 && now != born {
			delete(w.groups, group)
		}
	}
	// Unlike Process.Kill, this does not stop the groups first. The kernel sends SIGHUP to a stopped group whose
	// parent is dying, and the group would be gone before its descendants are listed.
	family := descendants(slices.Collect(maps.Keys(w.groups))...)
	for group := range w.groups {
		_ = syscall.Kill(-group, syscall.SIGKILL) // it is fine if the group is already gone
	}
	h := hunt{groups: w.groups, family: family, since: w.since}
	if w.token != "" {
		h.marker = runVariable + "=" + w.token
	}
	if left := sweep(h); len(left) > 0 {
		w.problem(fmt.Errorf("the processes %v do not die", left))
	}
}

func (w *watch) undoAll() {
	for _, thing := range slices.Backward(w.things) {
		if err := w.undoOne(thing); err != nil {
			w.problem(fmt.Errorf("undo by %s: %w", thing.Kind, err))
		}
	}
}

func (w *watch) undoOne(thing order) (err error) {
	undo, ok := w.undo[thing.Kind]
	if !ok {
		return errors.New("the guard does not know how")
	}
	ctx, cancel := context.WithTimeout(context.Background(), undoPatience)
	defer cancel()
	defer func() {
		// A panic in one task must not prevent the other tasks.
		if r := recover(); r != nil {
			err = fmt.Errorf("it panicked: %v", r)
		}
	}()
	return undo(ctx, thing.Arg)
}
