package proc

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// clockTick is the unit of the times in /proc/PID/stat. Linux reports hundredths of a second on every architecture
// that Go supports.
const clockTick = 10 * time.Millisecond

// ProcessorTime returns the processor time that a running process and its descendants have used, including the
// descendants that have ended. The result is 0 if the operating system does not report this time.
func ProcessorTime(pid int) time.Duration {
	var r procReader
	return r.timeOfEndedChildren(pid) + r.timeOfLivingFamily(pid)
}

// OwnProcessorTime is like [ProcessorTime] for the current process, but leaves out its own children that have ended.
// While no trial is running, the result is therefore the time of the harness and its servers.
func OwnProcessorTime() time.Duration {
	var r procReader
	return r.timeOfLivingFamily(os.Getpid())
}

func (r *procReader) timeOfLivingFamily(pid int) time.Duration {
	sum := timeOfThreads(pid)
	for _, member := range descendants(pid) {
		sum += timeOfThreads(member.pid) + r.timeOfEndedChildren(member.pid)
	}
	return sum
}

// timeOfThreads reads the clock that clock_getcpuclockid(3) names. The ticks in /proc are too coarse for a process
// that starts in a few milliseconds.
func timeOfThreads(pid int) time.Duration {
	const schedulerClock = 2 // CPUCLOCK_SCHED of include/linux/posix-timers.h
	var now unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|schedulerClock), &now) != nil {
		return 0 // the process has ended
	}
	return time.Duration(now.Nano())
}

func (r *procReader) timeOfEndedChildren(pid int) time.Duration {
	s, _ := r.readProcStat(pid)
	return time.Duration(s.endedChildrenTicks) * clockTick
}

// ProgramsWithLibrary looks at a process and its descendants, and returns those that have loaded the named shared
// library. The result isKnown is false if the operating system does not show the libraries of the process.
func ProgramsWithLibrary(pid int, library string) (found []Program, isKnown bool) {
	var r procReader
	for _, member := range append(descendants(pid), processIdentity{pid: pid}) {
		dir := "/proc/" + strconv.Itoa(member.pid)
		mappings, err := r.read(dir + "/maps")
		isKnown = isKnown || err == nil
		if bytes.Contains(mappings, []byte("/"+library)) {
			found = append(found, Program{Argv: r.readList(dir + "/cmdline"), Env: r.readList(dir + "/environ")})
		}
	}
	return found, isKnown
}

// readList returns the entries of a file in which a zero byte ends each entry.
func (r *procReader) readList(name string) []string {
	text, _ := r.read(name) // a process that has just ended has no entries
	return strings.FieldsFunc(string(text), func(c rune) bool { return c == 0 })
}
