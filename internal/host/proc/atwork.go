package proc

import "runtime"

// IsAnyAtWork reports whether one of the processes or of their descendants is seen to run, or to wait for a processor.
func IsAnyAtWork(pids []int) bool {
	if runtime.GOOS != "linux" || len(pids) == 0 {
		return false
	}
	_, isAsleep := SleepingFamilies(pids)
	return !isAsleep
}
