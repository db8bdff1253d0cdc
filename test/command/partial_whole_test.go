//go:build whole

package command

import (
	"bytes"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// exitsWith runs the command in dir, and returns its exit status and what it printed.
func exitsWith(t *testing.T, dir string, args ...string) (status int, stdout string) {
	t.Helper()
	cmd := command(t, args...)
	var out, errOut bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &errOut
	err := cmd.Run()
	var exitErr *exec.ExitError
	if err != nil && !errors.As(err, &exitErr) {
		t.Fatal(err)
	}
	t.Logf("%v exits with %d\n%s%s", args, cmd.ProcessState.ExitCode(), out.String(), errOut.String())
	return cmd.ProcessState.ExitCode(), out.String()
}

// A healthy target whose budget ends in the middle of the sweep passes with --partial-ok, and
// is unknown without it. A budget that ends before the sweep is unknown with it, too.
func TestPartialOK(t *testing.T) {
	turns.Take(t)
	dir := t.TempDir()
	run := func(budget time.Duration) (int, string) {
		return exitsWith(t, dir, "run", "polling", "--orders", "1", "--budget", budget.String(), "--partial-ok")
	}
	status, out := run(time.Millisecond)
	if status != statusUnknown || !strings.Contains(out, "spent before the first cell") || !strings.Contains(out, "does not count as a pass") {
		t.Errorf("the budget left no time for a cell: exit status %d", status)
	}
	// How long the fault-free runs take is the machine's choice.
	for budget := 10 * time.Second; budget < 5*time.Minute && strings.Contains(out, "spent before the first cell"); budget *= 2 {
		status, out = run(budget)
	}
	if status != statusPass || !strings.Contains(out, "counts as a pass, by --partial-ok: the only gap is what the budget left untried: ") {
		t.Errorf("the budget ended the sweep: exit status %d", status)
	}
	// The result is the same with and without the flag: a run is its own only shard.
	left := filepath.Join(dir, ".outboxtest")
	if status, out := exitsWith(t, dir, "merge", left); status != statusUnknown || strings.Contains(out, "partial") {
		t.Errorf("without the flag: exit status %d", status)
	}
	if status, _ := exitsWith(t, dir, "merge", left, "--partial-ok"); status != statusPass {
		t.Errorf("merge with the flag: exit status %d", status)
	}
}
