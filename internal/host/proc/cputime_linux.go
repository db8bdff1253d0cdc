package proc

import (
	"bytes"
	"strconv"
	"time"
)

// Starved returns the longest time that a single thread has waited for a CPU while it was ready to run. Starved
// checks all threads of the process and of its descendants. The result is 0 if the operating system does not
// report this time.
func (p *Process) Starved() time.Duration {
	longest := time.Duration(0)
	var r procReader
	for thread := range p.threadDirs {
		line, err := r.read(thread + "/schedstat")
		if err != nil {
			continue // the thread has exited
		}
		_, waited := parseSchedstat(line)
		longest = max(longest, waited)
	}
	return longest
}

// threadDirs yields the /proc folder of each thread of the process and of its descendants. The threads of each
// process are listed only when the iteration reaches that process.
func (p *Process) threadDirs(yield func(folder string) bool) {
	for _, member := range append(descendants(p.pid), processIdentity{pid: p.pid}) {
		tasks := "/proc/" + strconv.Itoa(member.pid) + "/task"
		for _, thread := range listPIDs(tasks, 0) {
			if !yield(tasks + "/" + strconv.Itoa(thread)) {
				return
			}
		}
	}
}

// parseSchedstat parses the content of a thread's schedstat file (see Documentation/scheduler/sched-stats.rst in
// Linux). The file has three fields: the nanoseconds on a CPU, the nanoseconds spent waiting for a CPU, and the
// number of time slices.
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
