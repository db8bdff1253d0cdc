package proc

import (
	"bytes"
	"strconv"
)

// minForksBeforePIDWrap is a safe lower bound for the number of forks before pids wrap around. By default Linux has at
// least 32,768 pids, and it skips those in use.
const minForksBeforePIDWrap = 10_000

// forkCount returns how many processes and threads the machine has created since boot, or 0 if that is unknown.
func forkCount() int {
	text, _ := new(procReader).read(machineStatPath)
	return parseForkCount(text)
}

const machineStatPath = "/proc/stat"

func parseForkCount(text []byte) int {
	_, text, _ = bytes.Cut(text, []byte("\nprocesses "))
	text, _, _ = bytes.Cut(text, []byte("\n"))
	n, _ := strconv.Atoi(string(text))
	return n
}

// pidsStillAscending reports whether all processes that started after the given process have a higher pid.
// forksBefore is the value that [forkCount] returned before the given process started.
func pidsStillAscending(pid, forksBefore int) bool {
	var r procReader
	text, _ := r.read("/proc/loadavg") // the last field is the most recently assigned pid
	last, _ := strconv.Atoi(string(bytes.TrimSpace(text[bytes.LastIndexByte(text, ' ')+1:])))
	return forksBefore > 0 && last >= pid && forkCount()-forksBefore < minForksBeforePIDWrap
}
