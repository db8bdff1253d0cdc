// Package crashloop finds a process that keeps exiting in a history. The supervisor, the wait and the checker all use it,
// so that they agree on when a loop has begun.
package crashloop

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// Loop is a series of runs of one instance in which the process exited by itself each time.
type Loop struct {
	ExitCount int
	// Duration is the duration from the first exit to the last exit. LastExitStatus says how the last run ended.
	Duration       time.Duration
	LastExitStatus string
}

// Of returns the instance's current series of exits. The count restarts at every event that may end the
// loop or that shows progress. These events are a fault, the end of a fault, an answered order, an effect, and a
// stall of the harness.
func Of(h []history.Event, instance string) (loop Loop) {
	var first time.Duration
	for _, e := range h {
		switch {
		case e.Fault != nil, e.Answer != nil, e.Stall != nil, e.Ledger != nil && (e.Ledger.Name == history.LedgerApplied || e.Ledger.Name == history.LedgerState):
			loop = Loop{}
		case e.Process != nil && e.Process.Instance == instance && e.Process.What == history.ProcessExited:
			if loop.ExitCount == 0 {
				first = e.At
			}
			loop = Loop{ExitCount: loop.ExitCount + 1, Duration: e.At - first, LastExitStatus: e.Process.Status}
		}
	}
	return loop
}
