//go:build ignore

// The overlay adds this file to Go's runtime. It does for a Go program what clock/library/clock.c does for the others.

package runtime

import "unsafe"

// These values also stand in package clock.
const (
	sharedClockShortestSlice     = 2e6
	sharedClockLongestSlice      = 50e6
	sharedClockLongestAlertSlice = 10e6
	sharedClockMaxSpeed          = 512
)

// sharedClockPage is the start of the mapped file. Both supported processors read such a field in one piece.
type sharedClockPage struct{ skipped, skippedBefore, alertUntil int64 }

var sharedClock struct {
	page *sharedClockPage // nil in a process that the harness has not put on the clock
	// leftOut is what earlier trials had skipped when the process started.
	leftOut int64
}

// sharedClockMap runs once, before the runtime starts a second thread.
func sharedClockMap() {
	const readOnly, mapShared = 0, 1
	path := gogetenv("OUTBOXTEST_CLOCK")
	if path == "" {
		return
	}
	file := open(&[]byte(path + "\x00")[0], readOnly, 0)
	if file < 0 {
		return
	}
	if address, errno := mmap(nil, unsafe.Sizeof(sharedClockPage{}), _PROT_READ, mapShared, file, 0); errno == 0 {
		sharedClock.page = (*sharedClockPage)(address)
		sharedClock.leftOut = sharedClock.page.skippedBefore
	}
	closefd(file)
}

//go:nosplit
func sharedClockOffset() int64 {
	if sharedClock.page == nil {
		return 0
	}
	return sharedClock.page.skipped - sharedClock.leftOut
}

//go:linkname time_now time.now
func time_now() (sec int64, nsec int32, mono int64) {
	sec, nsec, mono = sharedClockRealNow()
	offset := sharedClockOffset()
	nanos := int64(nsec) + offset
	return sec + nanos/1e9, int32(nanos % 1e9), mono + offset
}

// sharedClockSlice returns how long to wait in real time for the next timer. One thread waits for all timers of a process, and
// the scheduler sends it back if it returns early. A negative time means that there is no timer.
func sharedClockSlice(left int64) int64 {
	if sharedClock.page == nil {
		return left
	}
	slice := int64(sharedClockLongestSlice)
	if nanotime1() < sharedClock.page.alertUntil {
		slice = min(sharedClockLongestAlertSlice, max(left/sharedClockMaxSpeed, sharedClockShortestSlice))
	}
	return min(left, slice)
}

// sharedClockWakeSysmon ends the sleep of the thread that preempts goroutines, if the timer is due. That thread sleeps in real
// time until the same timer, and slices for it too would double their cost.
func sharedClockWakeSysmon(timerAt int64) {
	if sharedClockOffset() == 0 || timerAt == 0 || nanotime() < timerAt {
		return
	}
	lock(&sched.lock)
	if sched.sysmonwait.Load() {
		sched.sysmonwait.Store(false)
		notewakeup(&sched.sysmonnote)
	}
	unlock(&sched.lock)
}
