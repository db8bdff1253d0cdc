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

// patience is how much real time the target gets to become idle.
const patience = 5 * time.Second

// CanElapse waits until the target is idle, and reports whether the clock can then let so much time pass. If it cannot, the
// caller has to move the times in the rows.
func (s *Skipper) CanElapse(ctx context.Context, d time.Duration) bool {
	return s.canPass(ctx, d, func(room outlook.ClockRoom) bool { return room.CanElapse(d) })
}

// CanProbe is [Skipper.CanElapse] for a time probe.
func (s *Skipper) CanProbe(ctx context.Context, d time.Duration) bool {
	return s.canPass(ctx, d, func(room outlook.ClockRoom) bool {
		step := recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) time.Duration { return f.Pace().ShortestUsualStep(d) })
		return s.Leases.BearsSteps(step) && recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.Pace().CanProbeOnClock(d, room) })
	})
}

// IsBusy reports whether the skipper has waited in vain for an idle moment, and has seen none since.
func (s *Skipper) IsBusy() bool {
	if s == nil {
		return false
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	return s.isBusy
}

func (s *Skipper) canPass(ctx context.Context, d time.Duration, fits func(outlook.ClockRoom) bool) bool {
	if s == nil {
		return false
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	s.learnIdleTimeout(ctx, d)
	if s.isBusy || !s.Stack.Clock.CanAdvance(d) {
		return false
	}
	// A worker that was seen earlier may have ended, as the subshell of a start script does. Only the wait shows that.
	if !s.hasForkedWorker && !fits(s.usualRoom()) {
		return false
	}
	s.isBusy = s.awaitRoom(ctx) == 0
	return !s.isBusy && fits(s.usualRoom()) // the wait may have found a worker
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

// Pass lets d pass, once the skipper has said that it can. It asks isOver after each step, unless that function is nil.
func (s *Skipper) Pass(ctx context.Context, d time.Duration, isOver func() (bool, error)) error {
	s.turn.Lock()
	defer s.turn.Unlock()
	for left := d; left > 0 && !s.HasLostWorker(); {
		step := s.awaitNextStep(ctx, left, d)
		if isOver != nil {
			if over, err := isOver(); over || err != nil {
				return err
			}
		}
		if err := s.Leases.Read(ctx); err != nil {
			return err
		}
		skip := s.Leases.Fit(history.ClockSkip{By: step, IsUncounted: true}, outlook.ShortestStep(d))
		if err := s.step(ctx, skip); err != nil {
			return err
		}
		left -= skip.By
	}
	return nil
}

// awaitNextStep waits until the target is idle, and returns the next step of a passage.
func (s *Skipper) awaitNextStep(ctx context.Context, left, total time.Duration) time.Duration {
	step := left
	if !s.isBusy { // a busy target only sees long pauses
		room := s.awaitRoom(ctx)
		if s.isBusy = room == 0; !s.isBusy {
			step = min(step, room)
		}
	}
	usual := s.usualRoom()
	return min(step, recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) time.Duration {
		return s.passage.NextStep(f.Pace(), total, usual)
	}))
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
