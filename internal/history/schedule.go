package history

import "time"

// Schedule describes a relay that works only when the harness runs it. If the publisher is the app, a run is a request to it.
// Otherwise a run is a process, and the events of kind process stand for its scheduler: a kill ends all runs of the instance.
type Schedule struct {
	// Every is the period in production.
	Every time.Duration `json:"every_ns"`
	// Instances are those that get runs.
	Instances []string `json:"instances"`
	// MayOverlap means that a run may begin while another one is still going.
	MayOverlap bool `json:"may_overlap,omitempty"`
}

// RunChange says what has happened to a [Run].
type RunChange string

// These constants are the values of [RunChange].
const (
	RunBegan     RunChange = "began"
	RunSucceeded RunChange = "succeeded"
	RunFailed    RunChange = "failed" // its exit status or its answer was an error
	RunKilled    RunChange = "killed" // its instance has ended
)

// Run records that a run of a scheduled relay began or ended.
type Run struct {
	Instance string `json:"instance"`
	// N counts the instance's runs, from 1.
	N    int       `json:"n"`
	What RunChange `json:"what"`
	// Error says how a run failed.
	Error string `json:"error,omitempty"`
}
