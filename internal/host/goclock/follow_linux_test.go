package goclock_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// build runs a script that writes the waiter to $OUT, and returns that path.
func build(t *testing.T, script string, env ...string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("it builds programs")
	}
	program := filepath.Join(t.TempDir(), "waiter")
	s := proc.Spec{Argv: []string{"sh", "-c", script}, Dir: "testdata/waiter", Env: append(os.Environ(), append(env, "OUT="+program)...)}
	s = goclock.For(t.Context(), s).Apply(s)
	cmd := exec.CommandContext(t.Context(), s.Argv[0], s.Argv[1:]...)
	cmd.Dir, cmd.Env = s.Dir, s.Env
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return program
}

// usedClock returns a clock on which an earlier trial has skipped time.
func usedClock(t *testing.T) *clock.Clock {
	t.Helper()
	library, err := clock.Install(t.Context(), t.TempDir())
	check(t, err)
	c, err := library.NewClock()
	check(t, err)
	t.Cleanup(func() { check(t, c.Close()) })
	c.Advance(24 * time.Hour)
	check(t, c.Reset())
	return c
}

func start(t *testing.T, program string, env []string) (pid int, output io.Reader) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 45*time.Second) // after a minute, the runtime would wake by itself
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = env
	output, err := cmd.StderrPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { cancel(); _ = cmd.Wait() })
	return cmd.Process.Pid, output
}

func wantTime(t *testing.T, output io.Reader, want time.Time) {
	t.Helper()
	var seconds int64
	_, err := fmt.Fscanln(output, &seconds)
	if got := time.Unix(seconds, 0); err != nil || got.Sub(want).Abs() > 10*time.Minute {
		t.Fatalf("the program's time is %v, want %v: %v", got, want, err)
	}
}

// whyNotOnClock waits until the process sleeps.
func whyNotOnClock(c *clock.Clock, pid int) string {
	for ; ; time.Sleep(time.Millisecond) {
		_, isAsleep := proc.SleepingFamilies([]int{pid})
		if why, isKnown := c.NewInspector().WhyNotOnClock(pid); isKnown && isAsleep && c.Alert() {
			return why
		}
	}
}

// waitsInRealTime also waits until the process sleeps.
func waitsInRealTime(pid int) bool {
	var watch proc.FamilyWatch
	defer watch.Close()
	for ; ; time.Sleep(time.Millisecond) {
		if _, isAsleep := watch.Sleeping([]int{pid}); isAsleep {
			return clock.WaitsInRealTime(&watch)
		}
	}
}

func wantToFollow(t *testing.T, program string) {
	t.Helper()
	c := usedClock(t)
	pid, output := start(t, program, c.Env(nil))
	wantTime(t, output, time.Now())
	if why := whyNotOnClock(c, pid); why != "" || waitsInRealTime(pid) {
		t.Fatalf("the harness would not skip: %q", why)
	}
	c.Advance(time.Hour)
	wantTime(t, output, c.Now())
}

func TestAProgramFollowsTheClock(t *testing.T) {
	for _, flags := range []string{"", "-tags=withc"} {
		wantToFollow(t, build(t, "go build -o $OUT "+flags))
	}
}

func TestAProgramBeginsAtAnotherTime(t *testing.T) {
	program := build(t, "go build -o $OUT")
	for _, ahead := range []time.Duration{-3 * time.Hour, 3 * time.Hour} {
		c := usedClock(t)
		c.BeginAt(time.Now().Add(ahead))
		pid, output := start(t, program, c.Env(nil))
		wantTime(t, output, time.Now().Add(ahead))
		if why := whyNotOnClock(c, pid); why != "" {
			t.Fatal(why)
		}
		c.Advance(time.Hour)
		wantTime(t, output, time.Now().Add(ahead+time.Hour))
	}
}

func TestAProgramThatWouldNotFollowIsNamed(t *testing.T) {
	for flags, want := range map[string]string{
		"&& go build -o $OUT -toolexec=":           "no build step has put on the clock",
		"-toolexec= -tags=withc":                   "no build step has put on the clock", // the library has mapped the page
		"-tags=withc -ldflags=-extldflags=-static": "static binary",
	} {
		program, c := build(t, "go build -o $OUT "+flags), usedClock(t)
		pid, output := start(t, program, c.Env(nil))
		wantTime(t, output, time.Now())
		if why := whyNotOnClock(c, pid); !strings.Contains(why, want) {
			t.Errorf("with %s the reason is %q", flags, why)
		}
	}
}

func TestWithoutTheVariableAProgramIsAPlainOne(t *testing.T) {
	pid, output := start(t, build(t, "go build -o $OUT"), []string{})
	wantTime(t, output, time.Now())
	for begin := time.Now(); !waitsInRealTime(pid); time.Sleep(time.Millisecond) {
		if time.Since(begin) > time.Minute {
			t.Fatal("it waits in slices")
		}
	}
}

func TestABuiltProgramIsOnlyLinkedAgain(t *testing.T) {
	const script = `go build -toolexec= -o $OUT && go build -x -o $OUT 2>$OUT.log && grep '/link ' $OUT.log && ! grep '/compile ' $OUT.log`
	wantToFollow(t, build(t, script))
}

func TestAProgramThatStartsAfterASkipNeverSeesTheRealTime(t *testing.T) {
	program, c := build(t, "go build -o $OUT"), usedClock(t)
	c.Advance(time.Hour)
	_, output := start(t, program, c.Env(nil))
	wantTime(t, output, c.Now())
}
