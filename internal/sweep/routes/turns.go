package routes

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// This file decides in which order, and in which processes, the lessons are taken.

// takeLessons begins in the processes of the pass, if they still run. It begins again on a boot if their memory may have hidden a step.
func (f *finder) takeLessons(ctx context.Context) error {
	first, isAny := f.firstLessonJob(), func(*sample) bool { return true }
	if err := f.takeAll(ctx, first, isAny); err != nil || !f.isRemembered {
		return err
	}
	missed := f.missedStep()
	if missed == "" {
		return nil
	}
	f.run.Options.Log.Debug("the lessons begin again on a boot", "missed", missed)
	clear(f.lessonBySample)
	return f.takeAll(ctx, first.onBoot(), isAny)
}

// firstLessonJob asks for a new app if a request needs an earlier one. Only that shows whether a login or a basket is in the state, or
// in the app's memory.
func (f *finder) firstLessonJob() lessonJob {
	first, needsEarlier := f.lessonJob(nil), func(s *sample) bool { return len(sessionOf(s.request, s.earlierRequests).earlier) > 0 }
	first.needsNewApp = f.isRemembered && len(f.lessons) == 0 && slices.ContainsFunc(f.samples, needsEarlier)
	return first
}

// missedStep returns a kind of step that the pass has had more often than the lessons explain, or "".
func (f *finder) missedStep() string {
	var repeats []route.Repeat
	for _, l := range lists.Keep(f.lessons, func(l *lesson) bool { return l.hasWorked() && !l.isOfJobs && l.while == "" }) {
		repeats = append(repeats, route.Repeat{Of: l.PlayedRequest, Call: l.Calls[0], Activity: l.Activity, MayBeRemembered: l.isInStandingSystem})
	}
	return f.background.MissedStep(f.whole, repeats)
}

// takeAll takes the wanted lessons that are still to come. It stays on one job while a lesson there is quicker than the boot of another.
// The first lesson gets the options of first.
func (f *finder) takeAll(ctx context.Context, first lessonJob, isWanted func(*sample) bool) error {
	const lessonsToMeasure, shortestBoot = 2, 2 * time.Second // a further job needs servers too
	keepLessons := func() {
		f.lessons = nil
		for _, l := range lists.Keep(f.lessonBySample, isTaken) {
			f.lessons = append(f.lessons, lists.Keep([]*lesson{l, f.lessonOfJobs(l)}, isTaken)...)
		}
	}
	keepLessons()
	defer keepLessons()
	var done atomic.Int32
	earlierCount := len(lists.Keep(f.lessonBySample, isTaken))
	f.run.ReportProgress("routes", earlierCount, len(f.samples))
	take := func(ctx context.Context, job sweep.RequestObserver, i int, how lessonJob) (err error) {
		how.RequestObserver = job
		if f.lessonBySample[i], err = f.takeLesson(ctx, how, *f.samples[i]); err == nil {
			err = f.lessonBySample[i].tryRetries(ctx, f.lessonJob(job))
		}
		if err == nil {
			err = f.lessonBySample[i].tryDuplicates(ctx, f.lessonJob(job))
		}
		if err == nil && f.lessonBySample[i].ofJobs != nil {
			err = f.lessonBySample[i].ofJobs.tryRetries(ctx, f.lessonJob(job))
		}
		f.run.ReportProgress("routes", earlierCount+int(done.Add(1)), len(f.samples))
		return err
	}
	turns, usual := lists.Keep(f.turns(), func(i int) bool { return f.lessonBySample[i] == nil && isWanted(f.samples[i]) }), f.lessonJob(nil)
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

// lessonOfJobs returns nil unless the request's jobs have a route of their own.
func (f *finder) lessonOfJobs(l *lesson) *lesson {
	if len(l.leftOutOfJobs()) > 0 && !l.isSilent() && f.listsJobsOf(l) {
		return l.ofSilentJobs
	}
	return l.ofJobs
}

func (f *finder) listsJobsOf(l *lesson) bool {
	for name, entry := range f.run.Target.Routes {
		if baseName(name) == l.Name && manifest.OwesJobs(entry) {
			return true
		}
	}
	return false
}

func isTaken(l *lesson) bool { return l != nil }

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
