package drain

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// verdictCheck is the time and the result of the last call of [Config.CannotBeJudged].
type verdictCheck struct {
	checkedAt        time.Time
	seemedImpossible bool
}

// trialCannotBeJudged reports whether a fault-free trial has already shown that it cannot be judged.
func (w *Wait) trialCannotBeJudged(healthy bool) bool {
	const minInterval = 100 * time.Millisecond // each check reads the whole history
	check := &w.lastVerdictCheck
	if w.drain.IsVerdictImpossible || w.CannotBeJudged == nil || min(w.stopwatch.Elapsed(), w.stopwatch.RoundStart.Sub(check.checkedAt)) < minInterval {
		return w.drain.IsVerdictImpossible
	}
	idle, resting := healthy && w.haveRelaysFinishedWork(), w.relays.idleTimeBeforeConnecting() >= max(history.MinTimeWithoutTraffic, w.Policy.DeliveryDeadline.Time)
	suspected := w.CannotBeJudged(w.Ledgers.HistoryWithOrderTokens(), idle, resting)
	// Two consecutive checks must agree. The ledgers are read one after another, so an entry that seems to be
	// missing may appear in the next read.
	w.drain.IsVerdictImpossible = check.seemedImpossible && suspected
	check.checkedAt, check.seemedImpossible = w.stopwatch.RoundStart, suspected
	return w.drain.IsVerdictImpossible
}

// haveRelaysFinishedWork reports whether the relays have done all the work that they found. The relays must have no
// request in flight. After their last work, they must also have made only idle polls, or had no traffic, for a
// whole delivery deadline.
func (w *Wait) haveRelaysFinishedWork() bool {
	tally, deadline := w.Recorder.Activity.RelayStats(), w.Policy.DeliveryDeadline
	silence := min(w.stopwatch.Since(tally.LastExchangeAt), w.stopwatch.HealthyTime())
	return tally.HasAnyExchange && w.relays.requestsInFlight() == 0 &&
		(tally.IdlePollsSinceWork >= deadline.Polls || silence > max(minStepDrainTimeout, deadline.Time))
}
