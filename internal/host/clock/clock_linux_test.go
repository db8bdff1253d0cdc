package clock

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func newClock(t *testing.T) *Clock {
	t.Helper()
	library, err := Install(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	c, err := library.NewClock()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

func compileWaits(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "waits")
	if output, err := exec.CommandContext(t.Context(), "cc", "-pthread", "-o", program, "testdata/waits.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return program
}

// runOnClock runs a program, advances the clock by step again and again until the program ends, and returns its output.
func runOnClock(t *testing.T, c *Clock, step time.Duration, argv ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	advancing := make(chan struct{})
	go func() {
		defer close(advancing)
		for ; ctx.Err() == nil; time.Sleep(shortestSlice) {
			c.Alert()
			c.Advance(step)
		}
	}()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = c.Env(os.Environ())
	output, err := cmd.CombinedOutput()
	cancel()
	if <-advancing; err != nil {
		t.Errorf("%s: %v: %s", argv[1:], err, output)
	}
	return string(output)
}

func TestEachWaitEndsWhenItsTimeHasBeenSkipped(t *testing.T) {
	c, program := newClock(t), compileWaits(t)
	for _, name := range []string{
		"sleep", "nanosleep", "clock_nanosleep", "poll", "select", "epoll_wait", "sigtimedwait", "sem_timedwait", "mutex", "condition",
		"monotonic condition", "C11 condition", "futex", "futex until",
	} {
		var monotonic, wall int
		_, err := fmt.Sscan(runOnClock(t, c, 5*time.Minute, program, name), &monotonic, &wall)
		if hour := int(time.Hour.Seconds()); err != nil || monotonic < hour || wall < hour {
			t.Errorf("%s ended after %d s on the monotonic clock and %d s on the wall clock, want an hour: %v", name, monotonic, wall, err)
		}
		if timer, err := c.RealTimer(), c.Reset(); err != nil || timer != "" {
			t.Errorf("%s: %v, and the timer %q", name, err, timer)
		}
	}
}

// The clock does not move here, so a wait that misses its event lasts until the test's timeout.
func TestASlicedWaitMissesNoEvent(t *testing.T) {
	c, program := newClock(t), compileWaits(t)
	for _, name := range []string{"signalled condition", "readable file", "interrupted sleep"} {
		if output := runOnClock(t, c, 0, program, name); output == "" {
			t.Errorf("%s printed nothing", name)
		}
	}
}

func TestATimerThatCannotSkipIsReported(t *testing.T) {
	c := newClock(t)
	runOnClock(t, c, 0, compileWaits(t), "timerfd")
	if got := c.RealTimer(); got != "timerfd_settime" {
		t.Errorf("the timer is %q", got)
	}
}

func TestAWaitThatBypassesTheLibraryIsSeen(t *testing.T) {
	c, program := newClock(t), compileWaits(t)
	for _, name := range []string{"poll", "select", "epoll_wait", "epoll_pwait2", "nanosleep"} {
		for want, env := range map[bool][]string{false: c.Env(nil), true: {}} {
			cmd := exec.CommandContext(t.Context(), program, name)
			cmd.Env = env
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			pids, got := []int{cmd.Process.Pid}, false
			var watch proc.FamilyWatch
			for looks := 0; looks < 20 && !got; time.Sleep(time.Millisecond) {
				if _, isAsleep := watch.Sleeping(pids); isAsleep {
					looks, got = looks+1, WaitsInRealTime(&watch)
				}
			}
			if watch.Close(); got != want {
				t.Errorf("%s waits in real time: %v, want %v", name, got, want)
			}
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	}
}

func TestTheNextTrialStartsAtTheRealTime(t *testing.T) {
	c := newClock(t)
	c.Advance(400 * 24 * time.Hour)
	yearOnClock := func() string { return strings.TrimSpace(runOnClock(t, c, 0, "date", "-u", "+%Y")) }
	if got, want := yearOnClock(), c.Now().UTC().Format("2006"); got != want || got == time.Now().UTC().Format("2006") {
		t.Errorf("after the skip the year is %s, want %s", got, want)
	}
	if err := c.Reset(); err != nil || yearOnClock() != time.Now().UTC().Format("2006") {
		t.Errorf("after the reset the year is %s: %v", yearOnClock(), err)
	}
}

func TestAProcessOffTheClockIsNamed(t *testing.T) {
	c := newClock(t)
	if why := c.whyNotOnClock(os.Getpid()); !strings.Contains(why, "is a Go program") {
		t.Errorf("this test: %q", why)
	}
	for want, env := range map[string][]string{"": c.Env(nil), "cat is a static binary, or was started without LD_PRELOAD": {}} {
		cmd := exec.CommandContext(t.Context(), "cat")
		cmd.Env = env
		input, _ := cmd.StdinPipe()
		output, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_, _ = input.Write([]byte("x"))
		_, _ = output.Read(make([]byte, 1)) // the echo shows that the program is past its start
		if why := c.whyNotOnClock(cmd.Process.Pid); why != want {
			t.Errorf("got %q, want %q", why, want)
		}
		_ = input.Close()
		_ = cmd.Wait()
	}
}

// A version manager's shim replaces itself several times before it starts the real program.
func TestAProcessIsJudgedByTheProgramInWhichItSleeps(t *testing.T) {
	const script = `if [ "$1" -gt 0 ]; then exec sh -c "$0" "$0" $(($1 - 1)) "$2"; fi; echo; exec $2`
	c := newClock(t)
	for last, want := range map[string]string{"cat": "", "env -u LD_PRELOAD cat": "cat is a static binary, or was started without LD_PRELOAD"} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script, script, "200", last)
		cmd.Env = append(c.Env(nil), "PATH="+os.Getenv("PATH"))
		input, _ := cmd.StdinPipe()
		output, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		var hasEchoed atomic.Bool
		go func() {
			_, _ = input.Write([]byte("x"))
			_, _ = io.ReadFull(output, make([]byte, 2))
			hasEchoed.Store(true)
		}()
		inspector := c.NewInspector()
		for isOver := false; !isOver; {
			isInLastProgram := hasEchoed.Load()
			why, isKnown := inspector.WhyNotOnClock(cmd.Process.Pid)
			if fresh, _ := c.NewInspector().WhyNotOnClock(cmd.Process.Pid); fresh != "" && fresh != want {
				t.Fatalf("%s: in the middle of an exec: %q", last, fresh)
			}
			if isOver = isInLastProgram && isKnown; isOver && why != want {
				t.Errorf("%s: got %q, want %q", last, why, want)
			}
		}
		_ = input.Close()
		_ = cmd.Wait()
	}
}

func TestAMissingCompilerGetsItsFix(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("CC", "no-such-compiler")
	if _, err := Install(t.Context(), t.TempDir()); err == nil || !strings.Contains(err.Error(), "install gcc") {
		t.Errorf("got %v", err)
	}
}

func TestTheTargetKeepsItsOwnPreload(t *testing.T) {
	env := (&Clock{libraryPath: "/clock.so"}).Env([]string{"LD_PRELOAD=/old.so", "LD_PRELOAD=/allocator.so"})
	if got := env[2]; got != "LD_PRELOAD=/clock.so /allocator.so" {
		t.Errorf("got %q", got)
	}
}

func TestAFileHasTheTimeAtWhichTheProcessWroteIt(t *testing.T) {
	// The program stat calls statx, and date calls stat.
	const script = `cd "$0"; : > old; sleep 36000; before=$(date +%s); : > new; echo $before $(stat -c '%Y %Z' new) $(date -r new +%s) $(stat -c %Y old)`
	var before, modified, changed, byStat, old int
	if _, err := fmt.Sscan(runOnClock(t, newClock(t), 5*time.Minute, "sh", "-c", script, t.TempDir()), &before, &modified, &changed, &byStat, &old); err != nil {
		t.Fatal(err)
	}
	if min(modified, changed, byStat) < before-1 {
		t.Errorf("a file that was written after %d has the times %d, %d and %d", before, modified, changed, byStat)
	}
	if age := time.Duration(before-old) * time.Second; age < 9*time.Hour {
		t.Errorf("a file that was written ten hours ago is %v old", age)
	}
}

func TestAClockKnowsExactlyHowFarItIsAhead(t *testing.T) {
	c := newClock(t)
	want := c.BeginAt(time.Now().Add(time.Hour)) + time.Minute
	if c.Advance(time.Minute); c.Ahead() != want {
		t.Errorf("it is %v ahead, want %v", c.Ahead(), want)
	}
	if err := c.Reset(); err != nil || c.Ahead() != 0 {
		t.Errorf("after a reset it is %v ahead (%v)", c.Ahead(), err)
	}
}
