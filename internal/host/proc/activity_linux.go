package proc

import (
	"bytes"
	"strconv"
)

// SleepingFamilies returns the given processes and their descendants, if none of their threads can run. A thread that waits
// for a disk counts as running.
func SleepingFamilies(pids []int) (family []int, isAsleep bool) {
	var r procReader
	family = append(family, pids...)
	hasChildLists := true
	for i := 0; i < len(family); i++ {
		tasks := "/proc/" + strconv.Itoa(family[i]) + "/task/"
		for _, thread := range listPIDs(tasks, 0) {
			dir := tasks + strconv.Itoa(thread)
			line, err := r.read(dir + "/stat")
			if err != nil {
				return nil, false // the thread has just ended, which may wake another
			}
			if _, state, _ := bytes.Cut(line[bytes.LastIndexByte(line, ')')+1:], []byte(" ")); bytes.HasPrefix(state, []byte("R")) || bytes.HasPrefix(state, []byte("D")) {
				return nil, false
			}
			if !hasChildLists {
				continue
			}
			children, err := r.read(dir + "/children")
			for field := range bytes.FieldsSeq(children) {
				child, _ := strconv.Atoi(string(field))
				family = append(family, child)
			}
			if err != nil { // some kernels lack the file, and a search through all processes takes much longer
				hasChildLists = false
				for _, member := range descendants(pids...) {
					family = append(family, member.pid)
				}
			}
		}
	}
	return family, true
}
