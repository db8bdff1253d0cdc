package proc

import (
	"bytes"
	"strconv"
	"time"
)

// Starved is how long the process and those that it started have waited for a
// processor, though they had something to do: the longest time that one of their
// threads has. It is 0 where the system does not tell.
func (p *Process) Starved() time.Duration {
	longest := time.Duration(0)
	var r reader
	for thread := range p.threads {
		line, err := r.read(thread + "/schedstat")
		if err != nil {
			continue // gone since
		}
		_, waited := timesOf(line)
		longest = max(longest, waited)
	}
	return longest
}

// threads yields the folders in /proc of the threads of the process, and of those that it started.
// The threads of each are listed when its turn comes.
func (p *Process) threads(yield func(folder string) bool) {
	for _, member := range append(descendants(p.pid), identity{pid: p.pid}) {
		tasks := "/proc/" + strconv.Itoa(member.pid) + "/task"
		for _, thread := range numbersIn(tasks, 0) {
			if !yield(tasks + "/" + strconv.Itoa(thread)) {
				return
			}
		}
	}
}

// timesOf reads a line of schedstat, see Documentation/scheduler/sched-stats.rst of Linux:
// nanoseconds on a processor, nanoseconds waited for one, and how often it had one.
func timesOf(line []byte) (ran, waited time.Duration) {
	fields := bytes.Fields(line)
	if len(fields) < 2 {
		return 0, 0
	}
	on, err := strconv.ParseInt(string(fields[0]), 10, 64)
	if err != nil {
		return 0, 0
	}
	behind, err := strconv.ParseInt(string(fields[1]), 10, 64)
	if err != nil {
		return 0, 0
	}
	return time.Duration(on), time.Duration(behind)
}

// Toil is how long the threads of the process, and of those that it started, have been on a
// processor or have waited for one, all together. It reports false where the system does
// not tell, and while one of them waits for a disk: nobody knows for how long.
func (p *Process) Toil() (time.Duration, bool) {
	toil := time.Duration(0)
	var r reader
	for thread := range p.threads {
		line, err := r.read(thread + "/schedstat")
		if err != nil {
			return 0, false // gone since, or not told
		}
		ran, waited := timesOf(line)
		toil += ran + waited
		// The state follows the name, which is in parentheses and may hold some.
		if line, err = r.read(thread + "/stat"); err != nil || bytes.HasPrefix(line[bytes.LastIndexByte(line, ')')+1:], []byte(" D")) {
			return 0, false
		}
	}
	return toil, true
}
