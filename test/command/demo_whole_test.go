//go:build whole

package command

import (
	"bufio"
	"os"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// The reference is named first, and is what a demonstration ends with: its sweep takes minutes.
func TestAMutantIsCaughtBeforeTheReferenceBegins(t *testing.T) {
	turns.Take(t)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	cmd := command(t, "demo", "--only", "polling,send-then-save", "--jobs", "2")
	// The rows and the progress, in the order in which they are written.
	cmd.Stdout, cmd.Stderr = w, w
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	var said []string
	caught, begun := -1, -1
	for lines := bufio.NewScanner(r); lines.Scan(); {
		line := lines.Text()
		said = append(said, line)
		if caught < 0 && strings.HasPrefix(line, "send-then-save ") {
			caught = len(said)
		}
		if begun < 0 && strings.HasPrefix(line, "polling: ") {
			begun = len(said)
			if err := cmd.Process.Signal(os.Interrupt); err != nil {
				t.Error(err)
			}
		}
	}
	err = cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); code != statusInterrupted {
		t.Errorf("it exits with %d, want %d: %v", code, statusInterrupted, err)
	}
	if caught < 0 || begun < caught || !strings.Contains(said[caught-1], " caught ") {
		t.Errorf("want send-then-save caught, and then the first of polling:\n%s", strings.Join(said, "\n"))
	}
}

// The client of SQS buffers nothing, so this mutant also fails a request in the first outage, before a kill shows its ghost.
func TestTheDemoGoesOnToTheBugThatIsListed(t *testing.T) {
	turns.Take(t)
	out, err := command(t, "demo", "--broker", "sqs", "--only", "send-inside-transaction").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "no-ghost-event at ") {
		t.Errorf("want the ghost caught: %v\n%s", err, out)
	}
}
