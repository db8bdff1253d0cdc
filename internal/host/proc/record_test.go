//go:build linux

package proc

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// Whatever a guard would have done is done by Clean when it was killed too, and nothing
// while one of the two is alive.
func TestCleanWhenTheGuardIsKilledToo(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	dir := t.TempDir()
	stranger := begin(t, Spec{Name: "stranger", Argv: []string{"sleep", "1000"}, Guard: guard(t)})
	harness := begin(t, Spec{Name: "harness", Argv: []string{self(t)}, PipeStdout: true, Env: playing("harness", "PROC_TEST_DIR="+dir)})
	pids := pidsOf(t, harness)
	watcher := pids[0]
	pids = append(pids[1:], members(t, dir, "child", "session", "bare")...)
	t.Cleanup(func() {
		for _, pid := range livingIn(dir) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
	signal := func(pid int, s syscall.Signal) {
		t.Helper()
		if err := syscall.Kill(pid, s); err != nil {
			t.Fatal(err)
		}
	}
	things := []string{filepath.Join(dir, "undone|first"), filepath.Join(dir, "undone|second")}
	for _, path := range things { // what is not there is not undone
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	untouched := func(when string) {
		t.Helper()
		living := func(l Leftover) bool { return slices.Equal(l.Paths, things) && l.KeepReason == "its run is alive" }
		if list, err := Clean(undoers()); err != nil || len(list) != 1 || !living(list[0]) {
			t.Errorf("%s it finds %+v, %v", when, list, err)
		}
		for i, pid := range pids {
			if !alive(pid) {
				t.Errorf("%s process number %d is dead", when, i)
			}
		}
	}
	untouched("while both live")
	signal(watcher, syscall.SIGSTOP)
	signal(harness.Pid(), syscall.SIGKILL)
	<-harness.Done()
	untouched("while the guard lives")
	signal(watcher, syscall.SIGKILL)
	eventually(t, "the guard's death", func() bool { return !alive(watcher) })

	list, err := Clean(undoers())
	if err != nil || len(list) != 1 || !list[0].HadProcesses || list[0].KeepReason != "" {
		t.Errorf("it finds %+v, %v", list, err)
	}
	for i, pid := range pids {
		if alive(pid) {
			t.Errorf("process number %d is alive", i)
		}
	}
	if text, err := os.ReadFile(filepath.Join(dir, "undone")); err != nil || string(text) != "second\nfirst\n" {
		t.Errorf("undone %q, %v; want the second and then the first", text, err)
	}
	if stranger.State().Exited {
		t.Error("a process of another run was killed")
	}
	if list, err := Clean(undoers()); err != nil || len(list) > 0 {
		t.Errorf("then it finds %+v, %v", list, err)
	}
}

// A record goes with what it tells of: not while that cannot be removed, nor while the
// record is just being made.
func TestCleanKeepsRecords(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	made := t.TempDir()
	write := func(token string, orders ...guardCommand) {
		t.Helper()
		f := createRecordFile(token)
		for _, o := range orders {
			if err := json.NewEncoder(f).Encode(o); err != nil {
				t.Fatal(err)
			}
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
	write("new")
	if err := os.Mkdir(filepath.Join(made, "within"), 0o700); err != nil {
		t.Fatal(err)
	}
	write("old", guardCommand{Action: "begin", CleanupArg: "old"}, guardCommand{Action: "undo", TaskID: 1, CleanupKind: "remove", CleanupArg: made},
		guardCommand{Action: "undo", TaskID: 2, CleanupKind: "remove", CleanupArg: filepath.Join(made, "within")})
	records := func() string {
		all, err := filepath.Glob(recordFilePath("*"))
		if err != nil {
			t.Fatal(err)
		}
		for i := range all {
			all[i] = strings.TrimPrefix(all[i], recordFilePath(""))
		}
		return strings.Join(all, " ")
	}
	list, err := Clean(map[string]CleanupFunc{"remove": undoers()["fail"]})
	if err == nil || len(list) != 1 || !slices.Equal(list[0].Paths, []string{made}) || !strings.Contains(list[0].KeepReason, "cannot be undone") {
		t.Errorf("what cannot be removed: %+v, %v", list, err)
	}
	if got := records(); got != "new old" {
		t.Errorf("the records %s are left, want new and old", got)
	}
	list, err = Clean(map[string]CleanupFunc{"remove": func(_ context.Context, path string) error { return os.RemoveAll(path) }})
	if err != nil || len(list) != 1 || list[0].KeepReason != "" {
		t.Errorf("what can be removed: %+v, %v", list, err)
	}
	if got := records(); got != "new" {
		t.Errorf("the records %s are left, want new", got)
	}
}

// A path that has become another user's since is left alone, with what it leads to.
func TestCleanLeavesOthersAlone(t *testing.T) {
	precious := t.TempDir()
	taken, within := pathOfAnotherUser(t, precious)
	w := &guardState{cleanupTasks: []guardCommand{{TaskID: 1, CleanupArg: precious}, {TaskID: 2, CleanupArg: taken}, {TaskID: 3, CleanupArg: within}}}
	if ours := w.dropTasksForUnownedPaths(); !slices.Equal(ours, []string{precious}) || len(w.cleanupTasks) != 1 {
		t.Errorf("it would remove %q: %+v", ours, w.cleanupTasks)
	}
}

// pathOfAnotherUser returns a path that another user owns, and a folder of this user that is reached through it. Root
// gives away a link to the folder ours. An ordinary user cannot give anything away, and takes /tmp, which is root's.
func pathOfAnotherUser(t *testing.T, ours string) (theirs, within string) {
	t.Helper()
	theirs = "/tmp"
	if os.Geteuid() == 0 {
		theirs = filepath.Join(t.TempDir(), "taken")
		if err := errors.Join(os.Symlink(ours, theirs), os.Lchown(theirs, 65534, 65534)); err != nil {
			t.Fatal(err)
		}
	}
	within, err := os.MkdirTemp(theirs, "within")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Remove(within) })
	return theirs, within
}
