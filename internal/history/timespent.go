package history

import (
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// These constants name the activities on which a trial spends its time. The texts are keys in the JSON result, so
// they must not change.
const (
	activityProcessStarts = "processes that start"
	activityFaults        = "faults that last"
	activityRecovery      = "waits after a fault (leases, retries, drain.seconds)"
	activityOrders        = "orders and their events"
	activityFinalReadings = "the last reading of the ledgers"
)

// TimeByActivity returns how long a trial spent on each activity.
func TimeByActivity(h []Event) map[string]time.Duration {
	spent, phase := map[string]time.Duration{}, activityOrders
	starting, activeFaults := map[string]bool{}, map[int]bool{}
	reportsReady := map[string]bool{} // an instance that never reports ready counts as started at its first connection
	for _, e := range h {
		if e.Process != nil && e.Process.What == ProcessReady {
			reportsReady[e.Process.Instance] = true
		}
	}
	var last time.Duration
	for _, e := range h {
		activity := phase
		if len(starting) > 0 {
			activity = activityProcessStarts
		} else if len(activeFaults) > 0 {
			activity = activityFaults
		}
		spent[activity], last = spent[activity]+max(0, e.At-last-e.skippedTime()), max(last, e.At)
		switch {
		case e.Process != nil && e.Process.What == ProcessStarted:
			starting[e.Process.Instance] = true
		case e.Answer != nil: // a second replica of the app may connect only when it gets a call
			maps.DeleteFunc(starting, func(instance string, _ bool) bool { return RoleOf(instance) == faults.App })
		case e.Process != nil && e.Process.What == ProcessReady:
			delete(starting, e.Process.Instance)
		case e.Wire != nil && !reportsReady[InstanceOf(e.Wire.Link)]:
			delete(starting, InstanceOf(e.Wire.Link))
		case e.Fault != nil && e.Fault.What == FaultFired:
			activeFaults[e.Fault.Index], phase = true, activityRecovery
		case e.Fault != nil:
			delete(activeFaults, e.Fault.Index)
		case e.Kind == KindSegment:
			phase = activityOrders
			clear(starting)
		case e.Drain != nil:
			phase = activityFinalReadings
			clear(starting)
		}
	}
	return spent
}

// WasShortened reports whether the trial has begun with the full waits, and has given them up on its way.
func WasShortened(h []Event) bool {
	return slices.ContainsFunc(h, func(e Event) bool { return e.Kind == KindShortened })
}
