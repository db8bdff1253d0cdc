package routes

import (
	"cmp"
	"context"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// repeatCount is about as many orders as a fault-free run places, so that a rate limit or a small stock shows in time.
const repeatCount = 12

// tryToRepeat sets [trial.Route.Repeated], or says why not.
func (l *lesson) tryToRepeat(ctx context.Context, job lessonJob) (obstacle string, _ error) {
	requests, mayHaveExpired := l.judged.FreshRequests(l.Lesson), true
	for _, request := range requests {
		why, callCount, err := l.repeatWith(ctx, job, request)
		if err != nil || why == "" {
			return "", err
		}
		obstacle, mayHaveExpired = cmp.Or(obstacle, why), mayHaveExpired && callCount < 2 && l.isInStandingSystem
		if callCount > 2 && callCount < repeatCount { // the values were good
			break
		}
	}
	if !mayHaveExpired {
		return obstacle, nil
	}
	obstacle, _, err := l.repeatWith(ctx, job.onBoot(), requests[0]) // only a boot sets the clock back for its login
	return obstacle, err
}

func (l *lesson) repeatWith(ctx context.Context, job lessonJob, request manifest.Request) (obstacle string, callCount int, _ error) {
	var seen route.Lesson
	err := job.observe(ctx, l.stateAtRest, l, func(ctx context.Context, o *trial.Observed) (err error) {
		seen, err = l.send(ctx, o, request, repeatCount)
		callCount = len(o.Calls())
		return err
	})
	if why := describeTargetError(ctx, err); why != "" {
		return why, callCount, nil
	} else if err != nil {
		return "", callCount, err
	}
	l.judged.Repeated, obstacle = l.judged.Repeat(request, seen)
	return obstacle, callCount, nil
}
