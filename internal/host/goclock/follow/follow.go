//go:build linux && (amd64 || arm64) && !go1.28

package follow

import (
	"runtime"
	"syscall"
	"time"
	"unsafe"
)

// IsSupported says whether this build of the package does anything.
const IsSupported = true

// longestSlice also stands in package clock.
const longestSlice = 50 * time.Millisecond

// page is the start of the clock's file. Both supported processors read such a field in one piece.
type page struct{ skipped, skippedBefore int64 }

// Start does nothing in a process that the harness has not started on a clock, or that follows already.
func Start() {
	path, _ := syscall.Getenv("OUTBOXTEST_CLOCK")
	if path == "" || !readsKernelClock() || !wakeAtEachStep(path+".steps") {
		return
	}
	// The page is mapped last, because the harness takes that mapping for the proof that a process follows.
	if p := mapPage(path); p != nil {
		// A trial may begin in the past. The runtime has read the monotonic clock already, so that one must not go back.
		leftOutOfMonotonic := p.skippedBefore
		if p.skipped < leftOutOfMonotonic {
			leftOutOfMonotonic = p.skipped
		}
		shiftClockFunction(&p.skipped, p.skippedBefore, leftOutOfMonotonic)
		go keepWaitsShort()
	}
}

func readsKernelClock() bool {
	return clockFunction() != 0 && runtime.FuncForPC(clockFunction()) == nil
}

func mapPage(path string) *page {
	file, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer syscall.Close(file)
	mapping, err := syscall.Mmap(file, 0, int(unsafe.Sizeof(page{})), syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return nil
	}
	return (*page)(unsafe.Pointer(&mapping[0]))
}

// wakeAtEachStep gives the pipe of a goclock.Waker to the runtime's poller. One thread waits there for all timers of the process,
// and it looks at the clock again after any event. So nobody has to read the pipe.
func wakeAtEachStep(path string) bool {
	pipe, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	startPoller()
	_, errno := addToPoller(uintptr(pipe))
	return errno == 0
}

// keepWaitsShort keeps one timer near. The thread that preempts goroutines sleeps in real time until the next timer, and the
// harness takes a longer wait in the poller for one that bypasses the clock.
func keepWaitsShort() {
	for {
		time.Sleep(longestSlice)
	}
}

// clockFunction returns the address of the kernel's clock_gettime in the vDSO, or 0 without a vDSO. The runtime reads both of
// its clocks through a variable with this address.
func clockFunction() uintptr

// shiftClockFunction points that variable to a function which adds *skipped nanoseconds, less those left out, to the kernel's answer.
func shiftClockFunction(skipped *int64, leftOutOfWall, leftOutOfMonotonic int64)

//go:linkname startPoller internal/poll.runtime_pollServerInit
func startPoller()

//go:linkname addToPoller internal/poll.runtime_pollOpen
func addToPoller(fd uintptr) (descriptor uintptr, errno int)
