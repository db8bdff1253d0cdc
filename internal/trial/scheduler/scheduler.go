// Package scheduler takes the place of cron for a relay that works once and ends. It begins each run when package outlook says
// that one is due, and records it.
package scheduler

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// Config holds the settings and dependencies of a [Scheduler].
type Config struct {
	// Request is nil if a run is the instance's command.
	Request   *targets.Request
	Instances []*target.Instance
	// MayRunFail is true if the trial itself gives a run a reason to fail. Otherwise a failed run ends the trial.
	MayRunFail bool
	// IsBusy reports whether the relay is at work although its run has ended.
	IsBusy   func() bool
	Health   *nemesis.Health
	Recorder *recorder.Recorder
}

// Scheduler runs the scheduled relay of one trial. The zero value is ready to use, and does nothing until [Scheduler.Start].
type Scheduler struct {
	isSuspended atomic.Bool
	// unfinishedCount keeps counting a run that ends after the context, because an app may still work on its request.
	unfinishedCount atomic.Int32
	goroutines      sync.WaitGroup
}

// Start begins runs in the background until the context ends. Their numbers follow those that the history has inherited.
func (s *Scheduler) Start(ctx context.Context, c Config) {
	countByInstance := map[string]int{}
	for _, e := range c.Recorder.History() {
		if e.Run != nil {
			countByInstance[e.Run.Instance] = e.Run.N
		}
	}
	beginDueRuns := func() (isDone bool, _ error) {
		for _, in := range c.Instances {
			if s.isSuspended.Load() || !c.isDue(in) {
				continue
			}
			if s.unfinishedCount.Add(1); ctx.Err() != nil { // in this order, no run escapes [Scheduler.HasUnfinishedRun]
				return true, nil
			}
			countByInstance[in.ID.String()]++
			run := history.Run{Instance: in.ID.String(), N: countByInstance[in.ID.String()], What: history.RunBegan}
			c.record(run)
			s.goroutines.Go(func() { s.carryOut(ctx, c, in, run) })
		}
		return false, nil
	}
	s.goroutines.Go(func() { _ = c.Recorder.PollUntil(ctx, beginDueRuns) }) // only the context ends it
}

func (s *Scheduler) carryOut(ctx context.Context, c Config, in *target.Instance, run history.Run) {
	err := in.RunOnce(ctx, c.Request)
	if ctx.Err() == nil {
		s.unfinishedCount.Add(-1)
	}
	c.finish(run, err)
}

// HasUnfinishedRun reports whether the end of the context has met a run.
func (s *Scheduler) HasUnfinishedRun() bool { return s.unfinishedCount.Load() > 0 }

// Suspend keeps new runs from beginning until [Scheduler.Resume].
func (s *Scheduler) Suspend() { s.isSuspended.Store(true) }

// Resume lets runs begin again.
func (s *Scheduler) Resume() { s.isSuspended.Store(false) }

// Wait returns once the context has ended and the instances have been killed.
func (s *Scheduler) Wait() { s.goroutines.Wait() }

func (c Config) isDue(in *target.Instance) bool {
	if c.Health.IsPaused(in.ID) || c.IsBusy() {
		return false
	}
	return recorder.Ask(c.Recorder, func(f *outlook.Fold, now time.Duration) bool { return f.IsRunDue(in.ID.String(), now) })
}

// finish records the end of a run. An error comes first, so that no wait ends without it.
func (c Config) finish(run history.Run, err error) {
	switch failed, hasFailed := errors.AsType[*target.TargetError](err); {
	case hasFailed:
		if run.What, run.Error = history.RunFailed, failed.What; !c.MayRunFail || failed.Stage == target.StageStart {
			c.Health.Fail(failed)
		}
	case errors.Is(err, target.ErrRunKilled):
		run.What = history.RunKilled
	default:
		run.What = history.RunSucceeded
	}
	c.record(run)
}

func (c Config) record(run history.Run) {
	c.Recorder.Add(history.Event{Kind: history.KindRun, Run: &run})
}
