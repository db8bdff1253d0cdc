package history

import (
	"time"
)

// CrashLoop is a series of runs of one instance in which the process exited by itself each time. The supervisor,
// the wait and the checker all use it, so that they agree on when a loop has begun.
type CrashLoop struct {
	ExitCount int
	// Duration is the duration from the first exit to the last exit. LastExitStatus says how the last run ended.
	Duration       time.Duration
	LastExitStatus string
}

// CrashLoopOf returns the instance's current series of exits. The count restarts at every event that may end the
// loop or that shows progress. These events are a fault, the end of a fault, an answered order, an effect, and a
// stall of the harness.
func CrashLoopOf(h []Event, instance string) (loop CrashLoop) {
	var first time.Duration
	for _, e := range h {
		switch {
		case e.Fault != nil, e.Answer != nil, e.Stall != nil, e.Ledger != nil && (e.Ledger.Name == LedgerApplied || e.Ledger.Name == LedgerState):
			loop = CrashLoop{}
		case e.Process != nil && e.Process.Instance == instance && e.Process.What == ProcessExited:
			if loop.ExitCount == 0 {
				first = e.At
			}
			loop = CrashLoop{ExitCount: loop.ExitCount + 1, Duration: e.At - first, LastExitStatus: e.Process.Status}
		}
	}
	return loop
}
