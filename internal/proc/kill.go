package proc

import "time"

// killAllTimeout limits how long killMatching waits for the killed processes to disappear.
const killAllTimeout = 10 * time.Second

// processIdentity is a pid together with a start time. The start time distinguishes a process from a later process
// that reuses the pid.
type identity struct {
	pid     int
	started uint64 // start time in kernel ticks
}

// killSelector describes which processes to kill: the members of some process groups, the processes with a given
// environment variable, and known descendants.
type selector struct {
	groups      map[int]uint64 // the keys are the process groups to kill
	descendants []identity     // descendants that were listed while their parents were alive
	marker      string         // selects each process that has this NAME=value in its environment
	since       uint64         // no process with envMarker started before this time
	minPID      int            // no selected process has a lower pid
}
