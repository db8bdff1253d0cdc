package proc

import (
	"bytes"
	"strconv"
	"time"
)

// Toil is how long the threads of the process, and of those that it started, have been on a
// processor or have waited for one, all together. It reports false where the system does
// not tell, and while one of them waits for a disk: nobody knows for how long.
func (p *Process) Toil() (time.Duration, bool) {
	toil := time.Duration(0)
	for _, member := range append(descendants(p.pid), identity{pid: p.pid}) {
		tasks := "/proc/" + strconv.Itoa(member.pid) + "/task"
		var r reader
		for _, thread := range numbersIn(tasks, 0) {
			task := tasks + "/" + strconv.Itoa(thread)
			line, err := r.read(task + "/schedstat")
			if err != nil {
				return 0, false // gone since, or not told
			}
			ran, waited := timesOf(line)
			toil += ran + waited
			// The state follows the name, which is in parentheses and may hold some.
			if line, err = r.read(task + "/stat"); err != nil || bytes.HasPrefix(line[bytes.LastIndexByte(line, ')')+1:], []byte(" D")) {
				return 0, false
			}
		}
	}
	return toil, true
}
