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

// recordFilePrefix is the prefix of the name of each run's record file in the temporary folder.
const recordFilePrefix = ".outboxtest-run-"

// Leftover describes the files and processes of one run that still exist on this machine.
type Leftover struct {
	// Paths lists the top-level files and folders that the run created.
	Paths []string
	// HadProcesses is true if some of the run's processes were still alive.
	HadProcesses bool
	// KeepReason says why Clean did not remove the paths. KeepReason is empty if the paths were removed.
	KeepReason string
}

// recordFilePath returns the path of a run's record file. Clean uses that file to clean up if both the harness and
// its guard process were killed.
func recordFilePath(token string) string { return filepath.Join(os.TempDir(), recordFilePrefix+token) }

// createRecordFile creates a run's record file and locks it. The guard process inherits the file, so the lock is
// held until both the harness and the guard process are dead. On failure the result is nil and the run continues,
// because only Clean needs the file.
func createRecordFile(token string) *os.File {
	f, err := os.OpenFile(recordFilePath(token), os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o600)
	if err == nil {
		// Flock may block while a concurrent Clean holds the lock. Clean does not delete an empty record file.
		if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err == nil {
			return f
		}
		err = errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	slog.Debug("cannot write the record of what this run creates", "err", err)
	return nil
}

// belongsInRecordFile reports whether a command must also be written to the run's record file. A cleanup task is
// recorded only if its argument is a local path, because other arguments may contain secrets. Processes are not
// recorded, because Clean finds them by the run's token in their environment.
func (o guardCommand) belongsInRecordFile() bool {
	return o.Action == "begin" || o.Action == "release" || o.Action == "undo" && filepath.IsAbs(o.CleanupArg)
}

// Clean cleans up after this user's runs in which both the harness and the guard process were killed. Clean kills
// the remaining processes of those runs, including descendants, and removes the files that those runs created. The
// returned list also includes the runs that are still alive, but Clean does not touch them. The error says what
// could not be inspected or removed. The list is complete even if there is an error.
func Clean(undo map[string]CleanupFunc) ([]Leftover, error) {
	entries, err := os.ReadDir(os.TempDir())
	if err != nil {
		return nil, fmt.Errorf("look for what dead runs have left: %w", err)
	}
	var list []Leftover
	var errs []error
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), recordFilePrefix) {
			continue
		}
		left, err := cleanUpRecordedRun(filepath.Join(os.TempDir(), e.Name()), undo)
		if err != nil {
			errs = append(errs, fmt.Errorf("remove what a dead run has left: %w", err))
		}
		if len(left.Paths) > 0 || left.HadProcesses {
			list = append(list, left)
		}
	}
	return list, errors.Join(errs...)
}

func cleanUpRecordedRun(record string, undo map[string]CleanupFunc) (left Leftover, err error) {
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
	if !info.Mode().IsRegular() || !isOwnedByCurrentUser(info) {
		return left, nil // skip the record files of other users, which root is able to open
	}
	lockErr := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	text, err := io.ReadAll(f)
	if err != nil {
		return left, err
	}
	w := &guardState{cleanupFuncByKind: undo, replyEncoder: json.NewEncoder(io.Discard)}
	for line := range bytes.Lines(text) {
		_ = w.handleCommand(line) // a full disk may have truncated the line
	}
	left.Paths = w.dropTasksForUnownedPaths()
	switch {
	case lockErr != nil:
		left.KeepReason = "its run is alive"
		return left, nil
	case w.runToken == "": // the run has only just created its record file
		return left, nil
	}
	if w.leaderStartTicksByGroup, err = findByEnvMarker(runTokenEnvVar + "=" + w.runToken); err != nil && len(left.Paths) > 0 {
		left.KeepReason = err.Error()
		return left, err
	}
	left.HadProcesses = len(w.leaderStartTicksByGroup) > 0
	w.killAll()
	w.runCleanupTasks()
	if err := errors.Join(w.cleanupErrors...); err != nil {
		left.KeepReason = err.Error()
		return left, err
	}
	return left, os.Remove(record)
}

// dropTasksForUnownedPaths drops the cleanup tasks whose paths no longer belong to this user, and returns the remaining
// top-level paths. In a shared folder such as /tmp, another user may have created a new folder with the same name
// as a deleted one.
func (w *guardState) dropTasksForUnownedPaths() (owned []string) {
	var others []string
	w.cleanupTasks = slices.DeleteFunc(w.cleanupTasks, func(task guardCommand) bool {
		contains := func(path string) bool { return strings.HasPrefix(task.CleanupArg+"/", path+"/") }
		if slices.ContainsFunc(owned, contains) || slices.ContainsFunc(others, contains) {
			return !slices.ContainsFunc(owned, contains)
		}
		if info, err := os.Lstat(task.CleanupArg); err != nil || !isOwnedByCurrentUser(info) {
			others = append(others, task.CleanupArg)
			return true
		}
		owned = append(owned, task.CleanupArg)
		return false
	})
	return owned
}

func isOwnedByCurrentUser(info fs.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(s.Uid) == os.Geteuid()
}
