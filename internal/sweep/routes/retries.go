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
		if states[i] == nil {
			continue
		}
		var retry *route.Retry
		if retry, err = l.retryFrom(ctx, job, states[i], l.stops[i]); retry == nil {
			continue
		}
		if retry.HasStoredMessage() {
			l.Retries = append(l.Retries, *retry)
			continue
		}
		// The app's memory or the time may be what has refused it.
		var control *route.Retry
		if control, err = l.retryFrom(ctx, job, l.stateAtRest, l.stops[i]); control != nil && control.HasStoredMessage() {
			l.Retries = append(l.Retries, *retry)
		}
		break
	}
	if err := errorUnlessOfTarget(ctx, err); err != nil { // the trials will show a process that ends
		return err
	}
	job.log.Debug("retries tried", "route", l.Name, "stops", len(l.stops), "retries", len(l.Retries))
	return l.learn()
}

// saveStatesAtStops has nil for a stop that was not seen.
func (l *lesson) saveStatesAtStops(ctx context.Context, o *trial.Observed) ([]*trial.State, error) {
	if err := l.prepare(o, l.request); err != nil {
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
	return states, stopLooking()
}

// retryFrom returns nil if the answer says that the request may work later.
func (l *lesson) retryFrom(ctx context.Context, job lessonJob, state *trial.State, s route.Stop) (retry *route.Retry, _ error) {
	err := job.observe(ctx, state, l, func(ctx context.Context, o *trial.Observed) error {
		if err := l.prepare(o, l.request); err != nil {
			return err
		}
		status := o.Place(ctx, scenario.Order{Order: "o1"}).Response.Status
		if slices.Contains([]int{0, http.StatusUnauthorized, http.StatusTooManyRequests}, status) {
			return nil
		}
		if err := o.AwaitRest(ctx, l.Background); err != nil {
			return err
		}
		done, err := o.Activity(ctx, 0, false)
		retry = &route.Retry{Stop: s, Activity: done}
		return err
	})
	if err != nil {
		return nil, err
	}
	return retry, nil
}
