package routes

import (
	"context"
	"net/http"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// This file fills [route.Lesson.Retries]. It needs no fault, because a state can be saved between two commits.

// tryRetries sends the request again from each of its stops, until one retry stores no message.
func (l *lesson) tryRetries(ctx context.Context, job lessonJob) error {
	if len(l.stops) == 0 || l.isUrgent || l.mayHaveExpired {
		return nil
	}
	var states []*trial.State
	err := job.observe(ctx, l.stateAtRest, l, func(ctx context.Context, o *trial.Observed) (err error) {
		states, err = l.saveStatesAtStops(ctx, o)
		return err
	})
	for i := 0; i < len(states) && err == nil; i++ {
		if slices.ContainsFunc(l.Retries, func(r route.Retry) bool { return !r.HasStoredMessage() }) {
			break
		}
		if states[i] != nil {
			err = job.observe(ctx, states[i], l, func(ctx context.Context, o *trial.Observed) error { return l.retry(ctx, o, l.stops[i]) })
		}
	}
	if err != nil && describeTargetError(ctx, err) == "" { // the trials will show a process that ends
		return err
	}
	job.log.Debug("retries tried", "route", l.Name, "stops", len(l.stops), "retries", len(l.Retries))
	return l.learn()
}

// saveStatesAtStops has nil for a stop that was not seen. This run is also the control: it shows that neither the app's memory nor
// the time keeps the request from its work.
func (l *lesson) saveStatesAtStops(ctx context.Context, o *trial.Observed) ([]*trial.State, error) {
	if err := o.Instances.UsePlace(append(slices.Clip(l.session), l.request)); err != nil {
		return nil, err
	}
	states := make([]*trial.State, len(l.stops))
	stopLooking := o.AfterEachCommit(ctx, func(done route.Activity) error {
		for i, s := range l.stops {
			if states[i] == nil && s.IsReachedBy(done) {
				now, err := o.SaveState(ctx)
				if err != nil {
					return err
				}
				states[i] = l.stateAtRest.WithRowsOf(*now, s.Tables)
			}
		}
		return nil
	})
	o.Place(ctx, scenario.Order{Order: "o1"})
	if err := stopLooking(); err != nil {
		return nil, err
	}
	done, err := l.activityUntilRest(ctx, o)
	for i, s := range l.stops {
		if !s.IsCompletedBy(done) {
			states[i] = nil
		}
	}
	return states, err
}

func (l *lesson) retry(ctx context.Context, o *trial.Observed, s route.Stop) error {
	if err := o.Instances.UsePlace(append(slices.Clip(l.session), l.request)); err != nil {
		return err
	}
	status := o.Place(ctx, scenario.Order{Order: "o1"}).Response.Status
	done, err := l.activityUntilRest(ctx, o)
	if mayWorkLater := slices.Contains([]int{0, http.StatusUnauthorized, http.StatusTooManyRequests}, status); err == nil && !mayWorkLater {
		l.Retries = append(l.Retries, route.Retry{Stop: s, Activity: done})
	}
	return err
}

func (l *lesson) activityUntilRest(ctx context.Context, o *trial.Observed) (route.Activity, error) {
	if err := o.AwaitRest(ctx, l.Background); err != nil {
		return route.Activity{}, err
	}
	return o.Activity(ctx, 0, false)
}
