// Package clock gives the processes of one job a clock that the harness can move forward. A process is on the clock if it
// has loaded the library in library/clock.c. Go programs bypass the C library, and package goclock builds them for the clock.
package clock

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// The library has the same values, and goclock/follow has the longest slice.
const (
	shortestSlice     = 2 * time.Millisecond
	longestSlice      = 50 * time.Millisecond
	longestAlertSlice = 10 * time.Millisecond
	maxSpeed          = 512
	maxSteps          = 65536
)

// alertTime is how long the waits stay in short slices after [Clock.Alert].
const alertTime = 300 * time.Millisecond

// maxSkipped keeps a monotonic clock far from the values of a wall clock, because the library tells the two apart by that.
const maxSkipped = 20 * 365 * 24 * time.Hour

// page is the library's struct of the same name.
type page struct {
	skipped, skippedBefore, alertUntil, stepCount atomic.Int64
	steps                                         [maxSteps]step
}

type step struct{ at, skipped int64 }

// Clock is the real time plus an offset. One goroutine at a time may change it.
type Clock struct {
	libraryPath, path string
	mapping           []byte
	page              *page
	goPrograms        *goclock.Waker
	alertSince        time.Duration
}

// NewClock returns a clock that shows the real time. The caller must close it after its processes have ended.
func (l *Library) NewClock() (_ *Clock, err error) {
	file, err := os.CreateTemp(l.dir, "clock-*.page")
	if err != nil {
		return nil, fmt.Errorf("make the clock's file: %w", err)
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	c, size := &Clock{libraryPath: l.path(), path: file.Name()}, int(unsafe.Sizeof(page{}))
	if err := errors.Join(file.Truncate(int64(size)), file.Chmod(0o644), os.WriteFile(c.reportPath(), nil, 0o600)); err != nil {
		return nil, fmt.Errorf("prepare the clock's file: %w", err)
	}
	if c.mapping, err = unix.Mmap(int(file.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err != nil {
		return nil, fmt.Errorf("map the clock's file: %w", err)
	}
	c.page = (*page)(unsafe.Pointer(&c.mapping[0]))
	if c.goPrograms, err = goclock.NewWaker(c.path); err != nil {
		return nil, fmt.Errorf("make the clock's pipe: %w", err)
	}
	return c, nil
}

func (c *Clock) reportPath() string { return c.path + ".timers" }

// Close removes the clock's files. It does nothing for a nil clock.
func (c *Clock) Close() error {
	if c == nil {
		return nil
	}
	return errors.Join(unix.Munmap(c.mapping), c.goPrograms.Close(), os.Remove(c.path), os.Remove(c.reportPath()))
}

// ServerEnv returns the variables that put a server on the clock. Its other timers, such as statement_timeout, stay real.
// The result is empty for a nil clock.
func (c *Clock) ServerEnv() []string {
	if c == nil {
		return nil
	}
	return []string{"LD_PRELOAD=" + c.libraryPath, "OUTBOXTEST_CLOCK=" + c.path}
}

// ThreadedServerEnv is like [Clock.ServerEnv] for a server whose sessions are threads. Its wall clock follows [Clock.Reset].
func (c *Clock) ThreadedServerEnv() []string {
	if c == nil {
		return nil
	}
	return append(c.ServerEnv(), "OUTBOXTEST_CLOCK_THREADED=1")
}

// bunWaitsInLibc makes Bun's event loop call epoll_pwait in the C library. Otherwise it makes the system call epoll_pwait2 itself.
const bunWaitsInLibc = "BUN_FEATURE_FLAG_DISABLE_EPOLL_PWAIT2=1"

// Env returns the environment with the variables that put a process of the target on the clock. It keeps the libraries
// that the process preloads already. A nil clock changes nothing.
func (c *Clock) Env(env []string) []string {
	if c == nil {
		return env
	}
	added := append(c.ServerEnv(), "OUTBOXTEST_CLOCK_REPORT="+c.reportPath(), bunWaitsInLibc)
	for _, entry := range slices.Backward(env) {
		if others, isPreload := strings.CutPrefix(entry, "LD_PRELOAD="); isPreload {
			added[0] += " " + others
			break
		}
	}
	return slices.Concat(env, added)
}

// Share opens the clock's files to the processes of all users, and returns their folder. [Clock.EnvAt] is for those that see it elsewhere.
func (c *Clock) Share() (dir string, err error) {
	return c.Dir(), os.Chmod(c.reportPath(), 0o622)
}

// Dir returns the folder with the files that the clock's processes use.
func (c *Clock) Dir() string { return filepath.Dir(c.path) }

// EnvAt is [Clock.Env] for a process that sees the clock's folder at dir.
func (c *Clock) EnvAt(dir string, env []string) []string {
	moved := Clock{libraryPath: filepath.Join(dir, filepath.Base(c.libraryPath)), path: filepath.Join(dir, filepath.Base(c.path))}
	return moved.Env(env)
}

// Now returns the time that the current trial's processes see. It is the real time for a nil clock.
func (c *Clock) Now() time.Time { return time.Now().Add(c.Ahead()) }

// Ahead returns how far [Clock.Now] is ahead of the real time. Unlike the difference of two readings, it is exact even if the thread
// loses its processor in between.
func (c *Clock) Ahead() time.Duration {
	if c == nil {
		return 0
	}
	return time.Duration(c.page.skipped.Load() - c.page.skippedBefore.Load())
}

// Reset makes the processes of the next trial start at the real time. Those that are running keep their time.
func (c *Clock) Reset() error {
	c.page.skippedBefore.Store(c.page.skipped.Load())
	c.page.stepCount.Store(0)
	return os.Truncate(c.reportPath(), 0)
}

// BeginAt makes the processes of the next trial start at a time that a clock of this machine has shown, and returns how far that
// is ahead of the real time. The result may be negative. A time before the machine's start would make monotonic clocks negative.
func (c *Clock) BeginAt(t time.Time) time.Duration {
	ahead := time.Until(t)
	c.page.skippedBefore.Store(c.page.skipped.Load() - int64(ahead))
	c.Advance(0) // the times of files follow the clock from its first step
	return ahead
}

// SetBackBy returns how much time all calls of [Clock.Reset] and [Clock.BeginAt] have taken back. It is 0 for a nil clock.
func (c *Clock) SetBackBy() time.Duration {
	if c == nil {
		return 0
	}
	return time.Duration(c.page.skippedBefore.Load())
}

// CanAdvance reports whether the clock has room for so much more time.
func (c *Clock) CanAdvance(d time.Duration) bool {
	return time.Duration(c.page.skipped.Load())+d <= maxSkipped
}

// Advance moves the clock forward. Each timer that is due then has woken its thread after [SettleTime], provided that
// [Clock.Alert] has returned true.
func (c *Clock) Advance(d time.Duration) {
	const fileClock = 5 // Linux's CLOCK_REALTIME_COARSE, by which the kernel sets the times of files
	var now unix.Timespec
	_ = unix.ClockGettime(fileClock, &now) // it fails only for an unknown clock
	p := c.page
	p.steps[p.stepCount.Load()%maxSteps] = step{at: now.Nano(), skipped: p.skipped.Load() + int64(d)}
	p.stepCount.Add(1)
	p.skipped.Add(int64(d))
	c.goPrograms.Wake()
}

// SettleTime returns the real time that has to pass after a step of the clock.
func SettleTime(step time.Duration) time.Duration {
	return min(step/maxSpeed, longestAlertSlice) + shortestSlice
}

// Alert tells the waiting threads that a step may come soon. It reports whether all of them have had the time to notice.
func (c *Clock) Alert() (isNoticed bool) {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // it fails only for an unknown clock
	now := time.Duration(t.Nano())
	if now >= time.Duration(c.page.alertUntil.Swap(int64(now+alertTime))) {
		c.alertSince = now
	}
	return now-c.alertSince > longestSlice
}

// LongestSlice returns the real time within which each waiting thread looks at the clock. It implies [Clock.Alert].
func (c *Clock) LongestSlice() time.Duration {
	if c.Alert() {
		return longestAlertSlice + shortestSlice
	}
	return longestSlice + shortestSlice
}

// RealTimer returns the name of a timer that a process of the target has used and that stays on the real clock, or "".
func (c *Clock) RealTimer() string {
	for line := range strings.Lines(c.readReport()) {
		if !strings.HasPrefix(line, "alarm ") { // see [Clock.Alarms]
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// WaitsInRealTime reports whether a thread of a sleeping family has a timeout that a skip would not shorten. The library leaves no
// wait longer than a slice, so such a call has bypassed it, as those of PHP's extensions do.
func WaitsInRealTime(family *proc.FamilyWatch) bool {
	const rounding, asGoodAsNever = time.Millisecond, 24 * time.Hour
	return family.AnyTimeoutBetween(longestSlice+rounding, asGoodAsNever)
}
