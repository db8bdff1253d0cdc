package watch

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
)

// This file shortens the trial of a process that subscribes and has no effect, such as one that only logs its events.

// maySkipForTriedConsumer reports whether the wait is only for a late effect of a process that has settled all its messages.
func (w *watcher) maySkipForTriedConsumer(work outlook.ConsumerWork, waited time.Duration) (may bool) {
	// A quicker effect is learned without a second start.
	const usualTaskTime = 5 * time.Second
	if !w.MaySkipForEffect || !w.learning.MaySkip || len(w.laterRequests) > 0 {
		return false
	}
	if !work.LacksEffects || work.Unsettled > 0 || waited < usualTaskTime {
		return false
	}
	if w.consumerWithoutEffects() != w.TriedConsumer || len(w.live.ReasonsToLearn(&w.learning)) == 0 {
		return false
	}
	process := w.instanceOf(w.TriedConsumer).ID.Role
	w.traffic.withLock(func() { may = len(w.traffic.deliveriesByProgram[process]) > 0 })
	return may
}

// distrustSkippedWait accepts from such a start only that there is no effect. The skips may have ended the timeout of a client that
// waited for the broker, so a crash or a row may be their work.
func (in *Init) distrustSkippedWait(f *Findings) (why string) {
	if !f.hasSkippedForEffect || in.showsNoEffect(f) {
		return ""
	}
	in.slowConsumer = in.triedConsumer
	return in.triedConsumer + " did something while the clock skipped, so it is watched in real time."
}

func (in *Init) showsNoEffect(f *Findings) bool {
	return in.triedConsumer != "" && f.isComplete && !f.EffectsByProgram[in.triedConsumer].AreKnown()
}

// hasNoEffectAsDeployed reports whether the tried process has run with the variables of its compose service, and so lacks none.
func (in *Init) hasNoEffectAsDeployed(f *Findings) bool {
	settings := in.proposedConsumers[in.triedConsumer].Settings
	isOfCompose := slices.ContainsFunc(settings, func(s hints.Setting) bool { return s.Origin.Service != "" })
	return in.showsNoEffect(f) && isOfCompose && !slices.ContainsFunc(settings, func(s hints.Setting) bool { return s.Value == "" })
}
