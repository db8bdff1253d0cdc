package proc

import (
	"bytes"
	"time"
)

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
