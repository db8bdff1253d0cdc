package proc

import (
	"bytes"
	"encoding/binary"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// timeoutArgument says where a system call has its timeout.
type timeoutArgument struct {
	index int
	// isPointer means that the argument is the address of a timespec. Otherwise it is a number of milliseconds.
	isPointer bool
}

// timeoutArgumentOf knows the calls that wait for files or only for time.
func timeoutArgumentOf(call uint64) (_ timeoutArgument, isKnown bool) {
	const pollOnAMD64, epollWaitOnAMD64 = 7, 232 // newer processors lack these two
	switch isAMD64 := runtime.GOARCH == "amd64"; {
	case isAMD64 && call == pollOnAMD64:
		return timeoutArgument{index: 2}, true
	case isAMD64 && call == epollWaitOnAMD64, call == unix.SYS_EPOLL_PWAIT:
		return timeoutArgument{index: 3}, true
	case call == unix.SYS_PPOLL, call == unix.SYS_CLOCK_NANOSLEEP:
		return timeoutArgument{index: 2, isPointer: true}, true
	case call == unix.SYS_EPOLL_PWAIT2:
		return timeoutArgument{index: 3, isPointer: true}, true
	case call == unix.SYS_PSELECT6:
		return timeoutArgument{index: 4, isPointer: true}, true
	}
	return timeoutArgument{}, false
}

// AnyTimeoutBetween reports whether a thread waits in the kernel with a timeout in the given range. [FamilyWatch.Sleeping] must just
// have found the family asleep. The watch knows nothing of a process that this user may not trace.
func (w *FamilyWatch) AnyTimeoutBetween(shortest, longest time.Duration) bool {
	for _, threads := range w.threadsByPID {
		for _, t := range threads {
			if d := t.timeout(); d > shortest && d < longest {
				return true
			}
		}
	}
	return false
}

// timeout returns the timeout of the system call in which a thread waits. The result is not positive if there is none.
func (t *thread) timeout() time.Duration {
	const numberAndArguments = 7
	line, _ := t.files.read(&t.syscall)
	fields := bytes.Fields(line)
	if len(fields) < numberAndArguments {
		return 0
	}
	number := func(i int) uint64 {
		n, _ := strconv.ParseUint(string(fields[i]), 0, 64)
		return n
	}
	argument, isKnown := timeoutArgumentOf(number(0))
	value := number(1 + argument.index)
	switch {
	case !isKnown || value == 0:
		return 0
	case !argument.isPointer:
		return time.Duration(int32(value)) * time.Millisecond
	}
	timeout := readTimespec(t.dir, value)
	// A thread that has gone on meanwhile may have put something else at that address.
	before := string(line)
	if again, _ := t.files.read(&t.syscall); string(again) != before {
		return 0
	}
	return timeout
}

func readTimespec(thread string, address uint64) time.Duration {
	memory, err := openForReading(thread + "/mem") // it cannot stay open, because an exec replaces the memory
	if err != nil {
		return 0
	}
	defer func() { _ = unix.Close(memory) }()
	var b [16]byte
	if n, _ := unix.Pread(memory, b[:], int64(address)); n != len(b) {
		return 0
	}
	const maxSeconds = 1 << 32 // more would overflow
	return time.Duration(min(binary.NativeEndian.Uint64(b[:]), maxSeconds))*time.Second + time.Duration(binary.NativeEndian.Uint64(b[8:]))
}
