package proc

import (
	"bytes"
	"strconv"
)

// roundLeast is fewer forks than it takes the process numbers to come round: Linux has 32,768 or more by
// default, and passes over those in use.
const roundLeast = 10_000

// forks counts the processes and threads that the machine has made; 0 where it does not tell.
func forks() int {
	var r reader
	text, _ := r.read("/proc/stat")
	_, text, _ = bytes.Cut(text, []byte("\nprocesses "))
	text, _, _ = bytes.Cut(text, []byte("\n"))
	n, _ := strconv.Atoi(string(text))
	return n
}

// stillRising reports whether every process that is younger than this one has a higher number.
// Before is what [forks] said before its start.
func stillRising(pid, before int) bool {
	var r reader
	text, _ := r.read("/proc/loadavg") // it ends with the number that was given last
	last, _ := strconv.Atoi(string(bytes.TrimSpace(text[bytes.LastIndexByte(text, ' ')+1:])))
	return before > 0 && last >= pid && forks()-before < roundLeast
}
