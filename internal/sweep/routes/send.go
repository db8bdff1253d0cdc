package routes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// This file sends a lesson's request in a system that has its state.

// lessonJob is a job with the way in which its lessons use its standing system.
type lessonJob struct {
	sweep.RequestObserver
	use         trial.SystemUse
	needsNewApp bool
	log         *slog.Logger
}

func (j lessonJob) onBoot() lessonJob {
	j.use, j.needsNewApp = j.use.OnBoot(), false
	return j
}

// observe calls use in a system that has the state. A refused request leaves that system standing.
func (j lessonJob) observe(ctx context.Context, state *trial.State, l *lesson, use trial.Observer) (refusal error) {
	options := trial.Options{State: state, System: j.use, NewApp: j.needsNewApp, IsUrgent: l.isUrgent}
	if len(l.session) > 0 { // no other lesson may find that session in the app's memory
		options.System = trial.BootAndEnd
	}
	err := j.ObserveRequestsWith(ctx, options, func(ctx context.Context, o *trial.Observed) error {
		l.isInStandingSystem, refusal = o.IsInStandingSystem(), use(ctx, o)
		if options.System == trial.BootAndEnd || refusal != nil && describeTargetError(ctx, refusal) == "" {
			return refusal
		}
		return o.AwaitRest(ctx, l.Background)
	})
	return cmp.Or(err, refusal)
}

func describeTargetError(ctx context.Context, err error) string {
	if failure, isOfTarget := errors.AsType[*trial.TargetError](err); isOfTarget && ctx.Err() == nil {
		return strings.TrimSpace(failure.Instance + " " + failure.What)
	}
	return ""
}

func (l *lesson) saveStateAtRest(ctx context.Context, o *trial.Observed) (err error) {
	if l.isUrgent {
		l.stateAtRest = l.state
		return nil
	}
	if err := o.AwaitRest(ctx, l.Background); err != nil {
		return err
	}
	if l.rest, err = o.Activity(ctx, 0, false); err != nil {
		return err
	}
	if err := o.DB.SeparateSequences(ctx); err != nil { // so a number names one row, in the trials too
		return err
	}
	if l.stateAtRest, err = o.SaveState(ctx); err == nil && o.IsInStandingSystem() {
		l.stateAtRest = l.state.WithWorkOf(*l.stateAtRest, l.Background.TablesOfWork(l.rest), l.Background.RestTime)
	}
	return err
}

// prepare lets each order send the lesson's session, and then the request.
func (l *lesson) prepare(o *trial.Observed, request manifest.Request) error {
	return o.Instances.UsePlace(slices.Concat(l.session, l.companions, []manifest.Request{request}))
}

// send returns what follows from so many calls with the request.
func (l *lesson) send(ctx context.Context, o *trial.Observed, request manifest.Request, count int) (seen route.Lesson, err error) {
	seen = route.Lesson{EarlierRows: l.earlierRows, Background: l.Background}
	if err := l.prepare(o, request); err != nil {
		return seen, err
	}
	before, stopSpacing := o.ReadRows(ctx, l.oldRows), o.SpaceDeliveries(ctx)
	defer stopSpacing()
	release := sync.OnceFunc(o.HoldEvents(l.while))
	defer release()
	for n := 1; n <= count; n++ {
		if err := o.AwaitGuests(ctx); err != nil {
			return seen, err
		}
		releaseJobs := o.HoldJobsOfApp()
		a := o.Place(ctx, scenario.Order{Order: fmt.Sprint("o", n)})
		releaseJobs()
		if a.Outcome != history.OK {
			failure := cmp.Or(a.TargetError, &trial.TargetError{What: a.Reason})
			failure.What = strings.ReplaceAll(failure.What, request.Name(), l.Name) // the path may hold a credential
			return seen, failure
		}
	}
	release()
	if err := o.AwaitRest(ctx, l.Background); err != nil {
		return seen, err
	}
	stopSpacing()
	seen.Calls = o.Calls()
	seen.Activity, err = o.Activity(ctx, seen.Calls[0].SentAt, true)
	for i, after := range o.ReadRows(ctx, l.oldRows) {
		seen.AddOldVersion(l.oldRows[i], before[i], after)
	}
	doubtful := seen.DoubtfulRows()
	for i, found := range o.ReadRows(ctx, doubtful) {
		seen.AddReading(doubtful[i], found)
	}
	return seen, err
}

// sendAgain sets [route.Lesson.Again]. Only for a request with a key is it worth waiting for what follows the answer.
func (l *lesson) sendAgain(ctx context.Context, o *trial.Observed) error {
	if len(l.companions) > 0 || l.request.Kind() == manifest.RequestTransaction {
		return nil
	}
	begin := o.Elapsed()
	status := o.Place(ctx, scenario.Order{Order: "o1"}).Response.Status
	if status == 0 || status == http.StatusTooManyRequests {
		return nil
	}
	await := o.DB.FlushCommits
	if route.KeyOf(l.request).Kind != "" {
		l.mayHaveExpired = slices.Contains([]int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden}, status)
		await = func(ctx context.Context) error { return o.AwaitRest(ctx, l.Background) }
	}
	if err := await(ctx); err != nil {
		return err
	}
	again, err := o.Activity(ctx, begin, false)
	l.Again = &again
	return err
}

func errorUnlessOfTarget(ctx context.Context, err error) error {
	if describeTargetError(ctx, err) != "" {
		return nil
	}
	return err
}
