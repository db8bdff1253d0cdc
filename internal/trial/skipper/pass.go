package skipper

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
)

// This file lets minutes or days pass, for a time probe or an elapse.

const (
	// minSteps gives the periodic jobs some runs while the time passes. maxSteps is as many as a trial can afford, if a
	// connection allows only short ones.
	minSteps, maxSteps = 2, 50
	// patience is how much real time the target gets to become idle.
	patience = 5 * time.Second
)

// CanPass waits until the target is idle, and reports whether the clock can then let so much time pass. If it cannot, the
// caller has to move the times in the rows.
func (s *Skipper) CanPass(ctx context.Context, d time.Duration) bool {
	if s == nil {
		return false
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	if s.isNeverIdle || !s.Stack.Clock.CanAdvance(d) || s.longestStep() < d/maxSteps {
		return false
	}
	s.isNeverIdle = s.awaitRoom(ctx) == 0
	return !s.isNeverIdle && s.longestStep() >= d/maxSteps // the wait may have found a worker
}

// awaitRoom returns the longest step that is possible, or 0 if the target did not become idle in time.
func (s *Skipper) awaitRoom(ctx context.Context) time.Duration {
	const interval = 3 * time.Millisecond
	for begin := time.Now(); s.Choice.WhyReal() == "" && time.Since(begin) < patience; {
		if room := s.room(); room.Now > 0 {
			return room.Now
		}
		if wait.Sleep(ctx, interval) != nil {
			break
		}
	}
	return 0
}

// Pass lets d pass, after [Skipper.CanPass] has allowed it. It asks isOver after each step, unless that function is nil.
func (s *Skipper) Pass(ctx context.Context, d time.Duration, isOver func() (bool, error)) error {
	s.turn.Lock()
	defer s.turn.Unlock()
	for left := d; left > 0; {
		step := min(left, d/minSteps+1, max(s.longestStep(), d/maxSteps))
		if !s.isNeverIdle { // a target that has become busy for good only sees long pauses
			room := s.awaitRoom(ctx)
			if s.isNeverIdle = room == 0; !s.isNeverIdle {
				workedAt := recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) time.Duration { return f.Pace().LastWorkAt() })
				step = s.ramp.limit(min(step, room), workedAt)
			}
		}
		if isOver != nil {
			if over, err := isOver(); over || err != nil {
				return err
			}
		}
		if err := s.step(ctx, history.ClockSkip{By: step, IsUncounted: true}); err != nil {
			return err
		}
		left -= step
	}
	return nil
}

// ramp puts a few short steps before a long one if the publisher has just worked. A client sleeps briefly within a publish, to
// collect a batch or before it reconnects. A long step would turn that sleep into a timeout, and use up one of the row's attempts.
type ramp struct {
	// workedAt is the publisher's last work before the last long step.
	workedAt   time.Duration
	shortSteps int
}

func (r *ramp) limit(step, workedAt time.Duration) time.Duration {
	const shortSteps, shortStep = 4, 500 * time.Millisecond
	if workedAt != r.workedAt && r.shortSteps < shortSteps {
		r.shortSteps++
		return min(step, shortStep)
	}
	*r = ramp{workedAt: workedAt}
	return step
}

// duplicateWindow follows how much time has passed on the target's clock since the last event.
type duplicateWindow struct {
	lastEventAt time.Duration
	// uncounted is the time since then that the history's time leaves out. checkedAt is the age at the last check.
	uncounted, checkedAt time.Duration
	hasEnded             bool
}

// endDuplicateWindow makes the broker forget the ids of its messages before a step that takes the target beyond the broker's
// window. In real time the broker would then deliver a duplicate, and so it must here.
func (s *Skipper) endDuplicateWindow(ctx context.Context, step history.ClockSkip) error {
	const checkInterval = 10 * time.Second
	stream, ok := s.Stream.(broker.Deduplicator)
	if !ok {
		return nil
	}
	w := &s.window
	if at := recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) time.Duration { return f.Pace().LastEventAt() }); at != w.lastEventAt {
		*w = duplicateWindow{lastEventAt: at}
	}
	age := s.Recorder.Elapsed() - w.lastEventAt + w.uncounted + step.By
	if step.IsUncounted {
		w.uncounted += step.By
	}
	if w.hasEnded || age < w.checkedAt+checkInterval {
		return nil
	}
	w.checkedAt = age
	_, err := s.Uptime.TryUse(ctx, func(ctx context.Context) (err error) {
		w.hasEnded, err = stream.ForgetIDsAfter(ctx, age)
		return err
	}, faults.Broker)
	return err
}
