package routes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// repeatCount is about as many orders as a fault-free run places, so that a rate limit or a small stock shows in time.
const repeatCount = 12

// obstacle says why a request could not be repeated. It is zero if it could.
type obstacle struct {
	why string
	// acceptedCount is the number of calls that have worked. isExit means that a process has ended by itself.
	acceptedCount int
	isExit        bool
}

// tryToRepeat sets [trial.Route.Repeated], or returns the first obstacle. The end of a process counts most.
func (l *lesson) tryToRepeat(ctx context.Context, job lessonJob) (first obstacle, _ error) {
	requests, mayHaveExpired := l.judged.FreshRequests(l.Lesson), true
	for _, request := range requests {
		o, err := l.repeatWith(ctx, job, request)
		if err != nil || o.why == "" || o.isExit {
			return o, err
		}
		first, mayHaveExpired = cmp.Or(first, o), mayHaveExpired && o.acceptedCount == 0 && l.isInStandingSystem
		if wereValuesGood := o.acceptedCount > 1 && o.acceptedCount < repeatCount; wereValuesGood {
			break
		}
	}
	if !mayHaveExpired {
		return first, nil
	}
	return l.repeatWith(ctx, job.onBoot(), requests[0]) // only a boot sets the clock back for its login
}

func (l *lesson) repeatWith(ctx context.Context, job lessonJob, request manifest.Request) (found obstacle, _ error) {
	var seen route.Lesson
	err := job.observe(ctx, l.stateAtRest, l, func(ctx context.Context, o *trial.Observed) (err error) {
		seen, err = l.send(ctx, o, request, repeatCount)
		found.acceptedCount = len(o.Calls())
		if err != nil {
			found.acceptedCount = max(0, found.acceptedCount-1)
		}
		return err
	})
	found.why = describeTargetError(ctx, err)
	if failure, isOfTarget := errors.AsType[*trial.TargetError](err); isOfTarget && found.why != "" {
		found.isExit = failure.Stage == target.StageExit
		return found, nil
	}
	if err == nil {
		seen.DuplicatedByProgram = l.DuplicatedByProgram
		l.judged.Repeated, found.why = l.judged.Repeat(request, seen)
		l.judged.NoteUnconfirmedBy(l.judged.Repeated)
	}
	return found, err
}

// noteObstacle keeps a run from passing if the repeats of a route may have shown a bug.
func (f *finder) noteObstacle(name string, o obstacle) {
	doubt, waiver := fmt.Sprintf("when %s was sent up to %d times without any fault, %s", name, repeatCount, o.why), "repeats of "+name
	switch {
	case o.isExit:
		f.found.Doubts = append(f.found.Doubts, doubt)
	case o.why == route.MarksUnsentRows && !slices.Contains(f.run.Target.Requests.Waives, waiver):
		f.found.Doubts = append(f.found.Doubts, fmt.Sprintf("%s; if it merges such events by design, list '%s' under requests.waives", doubt, waiver))
	}
}
