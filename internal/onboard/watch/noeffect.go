package watch

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
)

// This file shortens the trial of a process that subscribes and has no effect, such as one that only logs its events.

// maySkipForTriedConsumer reports whether the wait is only for a late effect of a process that has settled all its messages.
func (w *Watcher) maySkipForTriedConsumer(work outlook.ConsumerWork, waited time.Duration) (may bool) {
	// A quicker effect is learned without a second start.
	const usualTaskTime = 5 * time.Second
	if !w.MaySkipForEffect || !w.learning.MaySkip || len(w.laterRequests) > 0 {
		return false
	}
	if !work.LacksEffects || work.Unsettled > 0 || waited < usualTaskTime {
		return false
	}
	if w.consumerWithoutEffects() != w.TriedConsumer || len(w.Live.ReasonsToLearn(&w.learning)) == 0 {
		return false
	}
	process := w.InstanceOf(w.TriedConsumer).ID.Role
	w.traffic.withLock(func() { may = len(w.traffic.deliveriesByProgram[process]) > 0 })
	return may
}
