package command

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// interruption is a signal to a run in the middle of its trials. What the run has found until
// then must be printed, and written wherever a result goes.
type interruption struct {
	signal  os.Signal
	run     []string
	when    string // the signal is sent when the run prints this text, or has written this file
	verdict properties.Verdict
	printed string
}

func TestCtrlCAfterAViolation(t *testing.T) {
	turns.NeedServers(t)
	const scenario = ".outboxtest/failures/save-then-send-no-lost-event-1.yaml"
	interruption{os.Interrupt, []string{"save-then-send", "--jobs", "2", "--replays", "1000"}, scenario, properties.Fail, "replay: outboxtest replay " + scenario}.test(t)
}

func (c interruption) test(t *testing.T) {
	// The roles do not get our own variables, OUTBOXTEST_*.
	mark := "LEFTOVER_OF=" + t.TempDir()
	cmd := command(t, append(append([]string{"run"}, c.run...), "--json", "result.json")...)
	cmd.Env = append(cmd.Env, mark)
	var said lockedBuffer
	var printed bytes.Buffer
	cmd.Stderr, cmd.Stdout = &said, &printed
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if written, err := os.ReadFile(filepath.Join(cmd.Dir, c.when)); err == nil && len(written) > 0 || strings.Contains(said.get(), c.when) {
			break
		}
		if time.Now().After(deadline) {
			t.Errorf("it never came to %q", c.when)
			break
		}
	}
	if err := cmd.Process.Signal(c.signal); err != nil {
		t.Fatal(err)
	}
	var exitErr *exec.ExitError
	if err := cmd.Wait(); !errors.As(err, &exitErr) || exitErr.ExitCode() != statusInterrupted {
		t.Errorf("it ended with %v, want the exit status %d; it said:\n%s", err, statusInterrupted, said.get())
	}
	if !strings.Contains(said.get(), "outboxtest: stopping and cleaning up\n") || !strings.HasSuffix(said.get(), "outboxtest: interrupted\n") {
		t.Errorf("it said:\n%s", said.get())
	}
	if head := strings.ToUpper(string(c.verdict)) + "  " + c.run[0]; !strings.HasPrefix(printed.String(), head) || !strings.Contains(printed.String(), c.printed) {
		t.Errorf("it printed:\n%s", &printed)
	}
	if left, err := filepath.Glob(filepath.Join(cmd.Dir, "*")); err != nil || len(left) != 2 {
		t.Errorf("it left %v (%v), want its folder and what --json names", left, err)
	}
	for _, path := range []string{"result.json", filepath.Join(".outboxtest", report.ResultFile)} {
		if r, err := report.ReadFile(filepath.Join(cmd.Dir, path)); err != nil || r.Verdict != c.verdict {
			t.Errorf("%s says %s (%v), want %s", path, r.Verdict, err, c.verdict)
		}
	}
	goneSoon(t, mark)
}

// goneSoon fails when a process that inherited the variable outlives the
// command by more than the guard needs to see that it has nothing to do.
func goneSoon(t *testing.T, mark string) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for {
		alive := withVariable(t, mark)
		if len(alive) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("still there: %q", alive)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// withVariable returns the command lines of the processes that have a variable
// in their environment. It sees them on Linux only.
func withVariable(t *testing.T, mark string) []string {
	t.Helper()
	environments, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, path := range environments {
		text, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(text, []byte(mark)) {
			continue // gone meanwhile, or not ours
		}
		line, err := os.ReadFile(filepath.Join(filepath.Dir(path), "cmdline"))
		if err == nil && len(line) > 0 { // a zombie has none
			found = append(found, string(bytes.ReplaceAll(line, []byte{0}, []byte(" "))))
		}
	}
	return found
}

// lockedBuffer is written by a command and read by the test.
type lockedBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) get() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func (b *lockedBuffer) waitFor(t *testing.T, want string) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(time.Millisecond) {
		text := b.get()
		if strings.Contains(text, want) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("never said %q, only:\n%s", want, text)
		}
	}
}
