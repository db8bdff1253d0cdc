package history

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// ClockSkip is one step of the clock that the target and the database share. The times in a history are the target's, so
// the event's own time is the end of the step.
type ClockSkip struct {
	By time.Duration `json:"by_ns"`
	// IsUncounted is true for the steps of a time probe or an elapse. The history's time leaves them out, as it does when
	// those move the rows.
	IsUncounted bool `json:"uncounted,omitempty"`
	// MayEndLease is true if the step was too long for the holder of a lease to renew it. What arrives afterwards might never have come.
	MayEndLease bool `json:"may_end_lease,omitempty"`
}

// SkippedTime returns how much of a history's time did not pass in real time. The result hasSkipped is also true if the
// clock took only uncounted steps.
func SkippedTime(h []Event) (total time.Duration, hasSkipped bool) {
	for i := range h {
		total, hasSkipped = total+h[i].skippedTime(), hasSkipped || h[i].Clock != nil
	}
	return total, hasSkipped
}

func (e *Event) skippedTime() time.Duration {
	if e.Clock == nil || e.Clock.IsUncounted {
		return 0
	}
	return e.Clock.By
}

// HasOnlyWaitedSinceSkip reports whether the clock has skipped in the life of an instance's latest process, and that process has got no
// message since.
func HasOnlyWaitedSinceSkip(h []Event, instance string) bool {
	for _, e := range slices.Backward(h) {
		isStart := e.Process != nil && e.Process.Instance == instance && e.Process.What == ProcessStarted
		isDelivery := e.Wire != nil && InstanceOf(e.Wire.Link) == instance && label.KindOf(e.Wire.Label) == label.KindDeliver
		if isStart || isDelivery || e.Clock != nil {
			return e.Clock != nil
		}
	}
	return false
}
