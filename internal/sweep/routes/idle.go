package routes

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// idleStep is the most that the clock skips at once.
const idleStep = 5 * time.Second

// idleTime is the time after the last request. It lets the slowest relay run, and shows what the service does by itself.
type idleTime struct {
	live         *trial.Observed
	begin        time.Time
	beginOnClock time.Duration
	endPolls     func() map[string][]time.Duration
}

func beginIdleTime(live *trial.Observed) idleTime {
	return idleTime{live, time.Now(), live.Elapsed(), live.WatchPolls()}
}

// end returns [route.Pass.Polls].
func (t idleTime) end() map[string][]time.Duration {
	if polls := t.endPolls(); !t.hasSkipped() {
		return polls
	}
	return nil
}

func (t idleTime) hasSkipped() bool {
	return t.live.Elapsed()-t.beginOnClock > time.Since(t.begin)+idleStep
}

// passUntil returns at a time on the service's clock. A slow machine skips slowly, and must still see the same timers, so isEnough
// is asked only while the clock is real.
func (t idleTime) passUntil(ctx context.Context, onClock time.Duration, isEnough func() bool) (err error) {
	for err == nil && t.live.Elapsed()-t.beginOnClock < onClock {
		if !t.hasSkipped() && isEnough() {
			break
		}
		err = t.live.Pause(ctx, idleStep)
	}
	return err
}

// awaitFirstWork gives a usual relay its turn, and is short enough for somebody who watches.
func (t idleTime) awaitFirstWork(ctx context.Context) error {
	return t.passUntil(ctx, route.MinRestTime, func() bool { return time.Since(t.begin) > 2*outlook.RestTime })
}

// watch takes the time of the first request.
func (t idleTime) watch(ctx context.Context, since time.Duration) error {
	// usualTime lets a timer of a minute run twice. The real clock gets a shorter one, which is over early if no timer has written.
	const usualTime, usualRealTime = 150 * time.Second, 20 * time.Second
	var lookedAt time.Time
	isEnough := func() bool {
		if time.Since(t.begin) < route.EnoughIdleTime || time.Since(lookedAt) < outlook.RestTime/4 {
			return false
		}
		a, err := t.live.Activity(ctx, t.beginOnClock, false)
		lookedAt = time.Now()
		return err != nil || time.Since(t.begin) > usualRealTime || t.live.Elapsed()-a.LastStepAt() > route.EnoughIdleTime
	}
	if err := t.passUntil(ctx, usualTime, isEnough); err != nil {
		return err
	}
	activity, err := t.live.Activity(ctx, since, false)
	if err != nil || !activity.MayAwaitRelay() {
		return err
	}
	return t.passUntil(ctx, outlook.SlowestPollTime, func() bool { return time.Since(t.begin) > outlook.FirstEventTime })
}
