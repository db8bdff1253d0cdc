package command

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// What a run leaves on this machine that was killed together with its guard is removed
// by doctor --clean, with an engine for containers or without; a living run it leaves alone.
func TestCleanAfterTheDead(t *testing.T) {
	turns.NeedServers(t)
	// A folder for temporary files of its own: nobody else cleans up in it.
	temporary, err := os.MkdirTemp(stack.TempDir(), "clean-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(temporary) })
	if err := os.Chmod(temporary, 0o755); err != nil { // the servers' user passes through
		t.Fatal(err)
	}
	within := func(cmd *exec.Cmd) *exec.Cmd {
		cmd.Env = append(cmd.Env, "TMPDIR="+temporary)
		return cmd
	}
	clean := func() string {
		t.Helper()
		said, err := within(command(t, "doctor", "--clean")).CombinedOutput()
		if err != nil {
			t.Errorf("doctor --clean: %v: %s", err, said)
		}
		return strings.Join(strings.Fields(string(said)), " ")
	}

	mark := "LEFTOVER_OF=" + t.TempDir()
	run := within(command(t, "run", "target.yaml", "--jobs", "1", "--sweep=false", "--explore", "10m"))
	run.Env = append(run.Env, mark)
	writeManifest(t, run.Dir, withGrandchildren)
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	var made leftovers
	t.Cleanup(func() {
		_ = run.Process.Kill()
		for pid, identity := range made.processes { // which are there when the test has failed
			if identityOf(pid) == identity {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	})
	made = lookInTrial(t, run, mark)
	if len(made.folders) != 1 {
		t.Fatalf("it made the folders %q, want one", made.folders)
	}
	folder := made.folders[0]
	if told := clean(); !strings.Contains(told, "kept folder "+folder) || strings.Contains(told, "removed") {
		t.Errorf("of a living run it says: %s", told)
	}
	made = lookInTrial(t, run, mark)
	if !slices.Equal(made.folders, []string{folder}) || len(made.segments) != 1 {
		t.Errorf("a living run was touched: it has %+v", made)
	}

	// Stopped, it cannot end in order because its guard is gone.
	for _, kill := range []struct {
		pid    int
		signal syscall.Signal
	}{{run.Process.Pid, syscall.SIGSTOP}, {guardOf(t, mark), syscall.SIGKILL}, {run.Process.Pid, syscall.SIGKILL}} {
		if err := syscall.Kill(kill.pid, kill.signal); err != nil {
			t.Fatal(err)
		}
	}
	_ = run.Wait()
	if told := clean(); !strings.Contains(told, "removed folder "+folder) {
		t.Errorf("of a dead run it says: %s", told)
	}
	made.gone(t)
	goneSoon(t, mark)
	if told := clean(); strings.Contains(told, folder) {
		t.Errorf("when it is gone it says: %s", told)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("the folder for temporary files holds %v (%v)", left, err)
	}
}

// guardOf is the guard of the run that has a mark in its environment.
func guardOf(t *testing.T, mark string) int {
	t.Helper()
	for _, pid := range everyProcess(t) {
		env, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
		if bytes.Contains(env, []byte(mark)) && bytes.Contains(env, []byte("OUTBOXTEST_GUARD=1")) {
			return pid
		}
	}
	t.Fatal("the run has no guard")
	return 0
}
