package routes

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// This file decides in which order, and in which processes, the lessons are taken.

// takeLessons begins in the processes of the pass, if they still run. It begins again on a boot if their memory may have hidden a step.
func (f *finder) takeLessons(ctx context.Context) error {
	first := f.lessonJob(nil)
	// Only a new app shows whether a login or a basket is in the state, or in its memory.
	first.needsNewApp = f.isRemembered && slices.ContainsFunc(f.samples, func(s *sample) bool { return len(sessionOf(s.request, s.earlierRequests).earlier) > 0 })
	if err := f.takeAll(ctx, first); err != nil || !f.isRemembered {
		return err
	}
	missed := f.missedStep()
	if missed == "" {
		return nil
	}
	f.run.Options.Log.Debug("the lessons begin again on a boot", "missed", missed)
	return f.takeAll(ctx, first.onBoot())
}

// missedStep returns a kind of step that the pass has had more often than the lessons explain, or "".
func (f *finder) missedStep() string {
	var repeats []route.Repeat
	for _, l := range lists.Keep(f.lessons, (*lesson).hasWorked) {
		repeats = append(repeats, route.Repeat{Of: l.PlayedRequest, Call: l.Calls[0], Activity: l.Activity, MayBeRemembered: l.isInStandingSystem})
	}
	return f.background.MissedStep(f.whole, repeats)
}

// takeAll stays on one job while a lesson there is quicker than the boot of another. The first lesson gets the options of first.
func (f *finder) takeAll(ctx context.Context, first lessonJob) error {
	const lessonsToMeasure, shortestBoot = 2, 2 * time.Second // a further job needs servers too
	f.lessons = make([]*lesson, len(f.samples))
	f.run.ReportProgress("routes", 0, len(f.samples))
	var done atomic.Int32
	take := func(ctx context.Context, job sweep.RequestObserver, i int, how lessonJob) (err error) {
		how.RequestObserver = job
		f.lessons[i], err = f.takeLesson(ctx, how, *f.samples[i])
		f.run.ReportProgress("routes", int(done.Add(1)), len(f.samples))
		return err
	}
	turns, usual := f.turns(), f.lessonJob(nil)
	for how, isQuick := first, false; len(turns) > 0 && usual.use == trial.ReuseSystem; how, turns = usual, turns[1:] {
		if !isQuick && done.Load() >= lessonsToMeasure {
			break
		}
		begin := time.Now()
		if err := f.run.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) error {
			return take(ctx, job, turns[0], how)
		}); err != nil {
			return err
		}
		isQuick = isQuick || time.Since(begin) < max(f.bootTime, shortestBoot)
	}
	return f.run.OnJobs(ctx, len(turns), func(ctx context.Context, job sweep.RequestObserver, n int) error {
		return take(ctx, job, turns[n], usual)
	})
}

// turns returns the indexes of the samples. A request that stores nothing comes last, because it may leave something in the app's
// memory, on which another must not come to rely.
func (f *finder) turns() []int {
	var durable, others []int
	for i, s := range f.samples {
		if s.isDurable {
			durable = append(durable, i)
		} else {
			others = append(others, i)
		}
	}
	return slices.Concat(durable, others)
}

func (f *finder) lessonJob(job sweep.RequestObserver) lessonJob {
	return lessonJob{RequestObserver: job, use: f.run.SystemUse(), log: f.run.Options.Log}
}
