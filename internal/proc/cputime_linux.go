package proc

import (
	"bytes"
	"strconv"
	"time"
)

// Starved returns the longest time that any thread of the process or of its descendants has been runnable and
// waiting for a processor. It returns 0 if the system does not report that.
func (p *Process) Starved() time.Duration {
	longest := time.Duration(0)
	var r procReader
	for thread := range p.threads {
		line, err := r.read(thread + "/schedstat")
		if err != nil {
			continue // the thread has exited
		}
		_, waited := parseSchedstat(line)
		longest = max(longest, waited)
	}
	return longest
}

// threads yields the /proc folder of each thread of the process and of its descendants. It lists the threads of a
// process only when it reaches that process.
func (p *Process) threads(yield func(folder string) bool) {
	for _, member := range append(descendants(p.pid), identity{pid: p.pid}) {
		tasks := "/proc/" + strconv.Itoa(member.pid) + "/task"
		for _, thread := range listPIDs(tasks, 0) {
			if !yield(tasks + "/" + strconv.Itoa(thread)) {
				return
			}
		}
	}
}

// parseSchedstat parses a line of schedstat (see Documentation/scheduler/sched-stats.rst in Linux). The fields are
// nanoseconds on a processor, nanoseconds spent waiting for one, and the number of time slices.
func parseSchedstat(line []byte) (ran, waited time.Duration) {
	fields := bytes.Fields(line)
	if len(fields) < 2 {
		return 0, 0
	}
	runNanos, err := strconv.ParseInt(string(fields[0]), 10, 64)
	if err != nil {
		return 0, 0
	}
	waitNanos, err := strconv.ParseInt(string(fields[1]), 10, 64)
	if err != nil {
		return 0, 0
	}
	return time.Duration(runNanos), time.Duration(waitNanos)
}

// Toil returns the total time that the threads of the process and of its descendants have been running or
// waiting for a processor. It returns false if the system does not report that. It also returns false while a
// thread waits for a disk, because the length of that wait is unknown.
func (p *Process) Toil() (time.Duration, bool) {
	total := time.Duration(0)
	var r procReader
	for thread := range p.threads {
		line, err := r.read(thread + "/schedstat")
		if err != nil {
			return 0, false // the thread has exited, or the kernel has no schedstat
		}
		ran, waited := parseSchedstat(line)
		total += ran + waited
		// The state follows the name, which is in parentheses and may contain more of them.
		if line, err = r.read(thread + "/stat"); err != nil || bytes.HasPrefix(line[bytes.LastIndexByte(line, ')')+1:], []byte(" D")) {
			return 0, false
		}
	}
	return total, true
}
