package proc

import "time"

// killAllTimeout limits how long killMatching waits for the killed processes to disappear.
const killAllTimeout = 10 * time.Second

// processIdentity is a pid together with a start time. The start time distinguishes a process from a later process
// that reuses the pid.
type processIdentity struct {
	pid        int
	startTicks uint64 // start time in kernel ticks
}

// killSelector describes which processes to kill: the members of some process groups, the processes with a given
// environment variable, and known descendants.
type killSelector struct {
	leaderStartTicksByGroup map[int]uint64    // the keys are the process groups to kill
	descendants             []processIdentity // descendants that were listed while their parents were alive
	envMarker               string            // selects each process that has this NAME=value in its environment
	minStartTicks           uint64            // no process with envMarker started before this time
	minPID                  int               // no selected process has a lower pid
}
