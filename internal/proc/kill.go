package proc

import "time"

// killAllTimeout limits how long killMatching waits for the killed processes to disappear.
const killAllTimeout = 10 * time.Second

// identity distinguishes a process from a later one with the same pid.
type identity struct {
	pid     int
	started uint64 // start time in kernel ticks
}

// selector says which processes to kill: the members of some groups, the processes with a marker in their
// environment, and known descendants.
type selector struct {
	groups      map[int]uint64 // maps each group to its leader's start time
	descendants []identity     // descendants that were listed while their parents were alive
	marker      string         // NAME=value
	since       uint64         // no marked process started before this time
	minPID      int            // no selected process has a lower pid
}
