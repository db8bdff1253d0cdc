package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// WaitProgress is the state of a wait for the outbox at one point in time. A trial uses this state to decide whether to
// keep waiting. The rules later use the same calculation, so a trial never stops waiting earlier than the rules
// require.
type WaitProgress struct {
	// Events holds the history up to the time At.
	Events []Event
	Stalls []Stall
	At     time.Duration
	// Publisher is the role that publishes the events, and DeliveryDeadline is its delivery deadline.
	Publisher        faults.Role
	DeliveryDeadline Promise
	// HealthyTime is the time for which everything has been healthy. IdlePollCount is the number of polls that found nothing
	// while everything was healthy.
	HealthyTime   time.Duration
	IdlePollCount int
	// StartTimeMargin is a safety margin for the start time of the wait. The rules calculate that start backwards from the
	// end of the wait, so their result may be later by up to StartTimeMargin.
	StartTimeMargin time.Duration
}

// ShortWaitReason is a reason why a missing event cannot be called lost yet.
type ShortWaitReason int

// Each reason names a period that is still shorter than ten times the delivery deadline.
const (
	WaitIsLongEnough      ShortWaitReason = iota
	TooSoonAfterRecovery                  // since everything became healthy
	TooSoonAfterStart                     // since the publishers started and connected
	TooSoonAfterReconnect                 // since the publishers reconnected after a fault
)

// WhyWaitIsTooShort tells which period is still shorter than ten times the delivery deadline.
func (o WaitProgress) WhyWaitIsTooShort() ShortWaitReason {
	switch p := o.DeliveryDeadline; {
	case o.HealthyTime/10 < p.Time, o.IdlePollCount/10 < p.Polls && !o.hasStoppedPolling() && !o.hasPolledEnough():
		return TooSoonAfterRecovery
	case o.TimeAtWork()/10 < p.Time:
		return TooSoonAfterStart
	case timeSinceReconnect(o.Events, o.Stalls, o.Publisher, o.At)/10 < p.Time:
		return TooSoonAfterReconnect
	}
	return WaitIsLongEnough
}

// TimeAtWork returns how long all publishers have been at work since they were started.
func (o WaitProgress) TimeAtWork() time.Duration {
	return TimeAtWork(o.Events, o.Stalls, o.Publisher, o.At)
}

func (o WaitProgress) hasStoppedPolling() bool {
	return o.HealthyTime >= MinTimeWithoutTraffic && hasStoppedPolling(o.Events, o.Stalls, o.Publisher, o.DeliveryDeadline, o.At)
}

func (o WaitProgress) hasPolledEnough() bool {
	since := func(from time.Duration) bool {
		return hasPolledEnough(o.Events, o.Publisher, o.DeliveryDeadline, from, o.At)
	}
	return since(o.At-o.HealthyTime) && (o.StartTimeMargin == 0 || since(o.At-o.HealthyTime+o.StartTimeMargin))
}
