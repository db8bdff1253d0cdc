package proc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// recordPrefix begins the names of the record files in the temporary folder.
const recordPrefix = ".outboxtest-run-"

// Leftover describes what one run has on this machine.
type Leftover struct {
	// Paths lists the top-level files and folders that the run created.
	Paths []string
	// Running means that some of the run's processes were still alive.
	Running bool
	// Kept says why Clean did not remove the paths. It is empty if Clean did.
	Kept string
}

// recordPath returns the file in which a run records what Clean needs if the guard is killed too.
func recordPath(token string) string { return filepath.Join(os.TempDir(), recordPrefix+token) }

// newRecord creates a run's record and locks it. The guard inherits the file, so the lock is held until both
// processes are dead. newRecord returns nil on failure, because only Clean needs the record.
func newRecord(token string) *os.File {
	f, err := os.OpenFile(recordPath(token), os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o600)
	if err == nil {
		// Flock may have to wait for a concurrent Clean, which leaves an empty record alone.
		if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err == nil {
			return f
		}
		err = errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	slog.Debug("cannot write the record of what this run creates", "err", err)
	return nil
}

// belongsInRecord reports whether a command is written to the record. Only cleanup tasks for local paths are,
// because other arguments may contain secrets. Processes need no entry: they are found by the run's token.
func (o guardCommand) belongsInRecord() bool {
	return o.Do == "begin" || o.Do == "release" || o.Do == "undo" && filepath.IsAbs(o.Arg)
}

// Clean does the guard's work for this user's runs that were killed together with their guard. It kills the
// processes that have such a run's token, with their descendants, and removes what the run created on this
// machine. It also lists living runs, but does not touch them. The error says what could not be inspected or
// removed. The list is complete even then.
func Clean(undo map[string]Undoer) ([]Leftover, error) {
	entries, err := os.ReadDir(os.TempDir())
	if err != nil {
		return nil, fmt.Errorf("look for what dead runs have left: %w", err)
	}
	var list []Leftover
	var errs []error
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), recordPrefix) {
			continue
		}
		left, err := cleanRun(filepath.Join(os.TempDir(), e.Name()), undo)
		if err != nil {
			errs = append(errs, fmt.Errorf("remove what a dead run has left: %w", err))
		}
		if len(left.Paths) > 0 || left.Running {
			list = append(list, left)
		}
	}
	return list, errors.Join(errs...)
}

func cleanRun(record string, undo map[string]Undoer) (left Leftover, err error) {
	f, err := os.OpenFile(record, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return left, nil // the run has ended or belongs to another user
	}
	if err != nil {
		return left, err
	}
	defer func() { _ = f.Close() }() // closing releases the lock
	info, err := f.Stat()
	if err != nil {
		return left, err
	}
	if !info.Mode().IsRegular() || !ownedByUser(info) {
		return left, nil // root can open the records of other users
	}
	lockErr := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	text, err := io.ReadAll(f)
	if err != nil {
		return left, err
	}
	w := &guardState{undo: undo, replies: json.NewEncoder(io.Discard)}
	for line := range bytes.Lines(text) {
		_ = w.apply(line) // a full disk may have truncated the line
	}
	left.Paths = w.keepOwnedPaths()
	switch {
	case lockErr != nil:
		left.Kept = "its run is alive"
		return left, nil
	case w.token == "": // the run is just creating its record
		return left, nil
	}
	if w.groups, err = findMarked(runVariable + "=" + w.token); err != nil && len(left.Paths) > 0 {
		left.Kept = err.Error()
		return left, err
	}
	left.Running = len(w.groups) > 0
	w.killAll()
	w.undoAll()
	if err := errors.Join(w.problems...); err != nil {
		left.Kept = err.Error()
		return left, err
	}
	return left, os.Remove(record)
}

// keepOwnedPaths drops the cleanup tasks whose paths no longer belong to this user, and returns the remaining
// top-level paths. In a shared folder, another user may have taken over a freed name, with everything below it.
func (w *guardState) keepOwnedPaths() (owned []string) {
	var others []string
	w.tasks = slices.DeleteFunc(w.tasks, func(task guardCommand) bool {
		contains := func(path string) bool { return strings.HasPrefix(task.Arg+"/", path+"/") }
		if slices.ContainsFunc(owned, contains) || slices.ContainsFunc(others, contains) {
			return !slices.ContainsFunc(owned, contains)
		}
		if info, err := os.Lstat(task.Arg); err != nil || !ownedByUser(info) {
			others = append(others, task.Arg)
			return true
		}
		owned = append(owned, task.Arg)
		return false
	})
	return owned
}

func ownedByUser(info fs.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(s.Uid) == os.Geteuid()
}
