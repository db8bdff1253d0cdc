package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Outlook is the state of a wait for the outbox at one point in time. A trial uses this state to decide whether to
// keep waiting. The rules later use the same calculation, so a trial never stops waiting earlier than the rules
// require.
type Outlook struct {
	// Events holds the history up to the time At.
	Events []Event
	Stalls []Stall
	At     time.Duration
	// Publisher is the role that publishes the events, and DeliveryDeadline is its delivery deadline.
	Publisher faults.Role
	Promise   Promise
	// Waited is the time for which everything has been healthy. IdlePollCount is the number of polls that found nothing
	// while everything was healthy.
	Waited time.Duration
	Polls  int
	// Margin is a safety margin for the start time of the wait. The rules calculate that start backwards from the
	// end of the wait, so their result may be later by up to StartTimeMargin.
	Margin time.Duration
}

// Shortfall is a reason why a missing event cannot be called lost yet.
type Shortfall int

// Each reason names a period that is still shorter than ten times the delivery deadline.
const (
	NoShortfall         Shortfall = iota
	ShortSinceHealthy             // since everything became healthy
	ShortSinceStart               // since the publishers started and connected
	ShortSinceReconnect           // since the publishers reconnected after a fault
)

// Shortfall tells which period is still shorter than ten times the delivery deadline.
func (o Outlook) Shortfall() Shortfall {
	switch p := o.Promise; {
	case o.Waited/10 < p.Time, o.Polls/10 < p.Polls && !o.hasStoppedPolling() && !o.hasPolledEnough():
		return ShortSinceHealthy
	case o.TimeAtWork()/10 < p.Time:
		return ShortSinceStart
	case timeSinceReconnect(o.Events, o.Stalls, o.Publisher, o.At)/10 < p.Time:
		return ShortSinceReconnect
	}
	return NoShortfall
}

// TimeAtWork returns how long all publishers have been at work since they were started.
func (o Outlook) TimeAtWork() time.Duration {
	return TimeAtWork(o.Events, o.Stalls, o.Publisher, o.At)
}

func (o Outlook) hasStoppedPolling() bool {
	return o.Waited >= MinSilence && hasStoppedPolling(o.Events, o.Stalls, o.Publisher, o.Promise, o.At)
}

func (o Outlook) hasPolledEnough() bool {
	since := func(from time.Duration) bool {
		return hasPolledEnough(o.Events, o.Publisher, o.Promise, from, o.At)
	}
	return since(o.At-o.Waited) && (o.Margin == 0 || since(o.At-o.Waited+o.Margin))
}
