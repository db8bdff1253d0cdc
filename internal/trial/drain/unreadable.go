package drain

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// unreadableCheck is the time and the result of the last call of [Config.CannotBeJudged].
type unreadableCheck struct {
	at        time.Time
	suspected bool
}

// isUnreadable reports whether a fault-free trial has already shown that it cannot be judged.
func (w *Wait) isUnreadable(healthy bool) bool {
	const minInterval = 100 * time.Millisecond // each check reads the whole history
	check := &w.unreadable
	if w.drain.Unreadable || w.IsUnreadable == nil || min(w.clock.Elapsed(), w.clock.Now.Sub(check.at)) < minInterval {
		return w.drain.Unreadable
	}
	idle, resting := healthy && w.relaysFinished(), w.relays.restingTime() >= max(history.MinSilence, w.Policy.Deadline.Time)
	suspected := w.IsUnreadable(w.Ledgers.HistoryWithTokens(), idle, resting)
	// Two consecutive checks must agree. The ledgers are read one after another, so an entry that seems to be
	// missing may appear in the next read.
	w.drain.Unreadable = check.suspected && suspected
	check.at, check.suspected = w.clock.Now, suspected
	return w.drain.Unreadable
}

// relaysFinished reports whether the relays have done all the work that they found. The relays must have no
// request in flight. After their last work, they must also have made only idle polls, or had no traffic, for a
// whole delivery deadline.
func (w *Wait) relaysFinished() bool {
	tally, deadline := w.Recorder.Activity.Tally(), w.Policy.Deadline
	silence := min(w.clock.Since(tally.LastExchange), w.clock.HealthyTime())
	return tally.Seen && w.relays.inFlight() == 0 &&
		(tally.IdlePollsSinceWork >= deadline.Polls || silence > max(minStepWait, deadline.Time))
}
