// Package timespent divides the duration of a trial among its activities, so that a report can say where the time went.
package timespent

import (
	"maps"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// These constants name the activities on which a trial spends its time. The texts are keys in the JSON result, so
// they must not change.
const (
	ProcessStarts = "processes that start"
	Faults        = "faults that last"
	Recovery      = "waits after a fault (leases, retries, drain.seconds)"
	Orders        = "orders and their events"
	FinalReadings = "the last reading of the ledgers"
)

// ByActivity returns how long a trial spent on each activity.
func ByActivity(h []history.Event) map[string]time.Duration {
	spent, phase := map[string]time.Duration{}, Orders
	starting, activeFaults := map[string]bool{}, map[int]bool{}
	reportsReady := map[string]bool{} // an instance that never reports ready counts as started at its first connection
	for _, e := range h {
		if e.Process != nil && e.Process.What == history.ProcessReady {
			reportsReady[e.Process.Instance] = true
		}
	}
	var last time.Duration
	for _, e := range h {
		activity := phase
		if len(starting) > 0 {
			activity = ProcessStarts
		} else if len(activeFaults) > 0 {
			activity = Faults
		}
		spent[activity], last = spent[activity]+max(0, e.At-last), max(last, e.At)
		switch {
		case e.Process != nil && e.Process.What == history.ProcessStarted:
			starting[e.Process.Instance] = true
		case e.Answer != nil: // a second replica of the app may connect only when it gets a call
			maps.DeleteFunc(starting, func(instance string, _ bool) bool { return history.RoleOf(instance) == faults.App })
		case e.Process != nil && e.Process.What == history.ProcessReady:
			delete(starting, e.Process.Instance)
		case e.Wire != nil && !reportsReady[history.InstanceOf(e.Wire.Link)]:
			delete(starting, history.InstanceOf(e.Wire.Link))
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			activeFaults[e.Fault.Index], phase = true, Recovery
		case e.Fault != nil:
			delete(activeFaults, e.Fault.Index)
		case e.Kind == history.KindSegment:
			phase = Orders
			clear(starting)
		case e.Drain != nil:
			phase = FinalReadings
			clear(starting)
		}
	}
	return spent
}
