package routes

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// A relay has other bugs with several waiting events than with one. If no request can be repeated, this file looks for different
// requests that work one after another from the same state. Together they are one more route.

// findBatch tries the longest list first, and then each two neighbours.
func (f *finder) findBatch(ctx context.Context) error {
	const maxRequests, maxTries = 4, 3
	members := lists.Keep(f.lessons, (*lesson).mayJoinBatch)
	members = lists.Keep(members, func(l *lesson) bool { return slices.Equal(l.judged.Outbox, members[0].judged.Outbox) })
	var tries [][]*lesson
	if len(members) > 2 {
		tries = append(tries, members[:min(len(members), maxRequests)])
	}
	for i := 1; i < len(members); i++ {
		tries = append(tries, members[i-1:i+1])
	}
	for _, list := range tries[:min(len(tries), maxTries)] {
		var batch *trial.Route
		err := f.run.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) (err error) {
			batch, err = f.tryBatch(ctx, f.lessonJob(job), list)
			return err
		})
		if batch != nil {
			f.found.Judged = append(f.found.Judged, batch)
		}
		if err != nil || batch != nil {
			return err
		}
	}
	return nil
}

func (l *lesson) mayJoinBatch() bool {
	if l.judged == nil || l.isOfJobs || l.isUrgent {
		return false
	}
	r := l.judged
	isRelayed := len(r.Outbox) > 0 && !slices.ContainsFunc(r.Outputs, func(o route.Output) bool { return o.IsDirect })
	return isRelayed && len(l.session) == 0 && !r.FailsWithoutFault()
}

// tryBatch returns nil unless the requests together owe what they owe alone.
func (f *finder) tryBatch(ctx context.Context, job lessonJob, members []*lesson) (*trial.Route, error) {
	first, last := members[0], members[len(members)-1]
	l := f.newLesson(*first.sample, nil)
	var due []string
	var entry manifest.Route
	for _, m := range members {
		l.companions, due = append(l.companions, m.request), append(due, m.judged.Entry().Owes...)
		entry.Waives = append(entry.Waives, manifest.EntryOfRoute(f.run.Target.Manifest, m.judged.Name).Waives...)
	}
	l.companions = l.companions[:len(members)-1]
	err := job.observe(ctx, first.stateAtRest, l, func(ctx context.Context, o *trial.Observed) (err error) {
		l.Lesson, err = l.send(ctx, o, last.request, 1)
		return err
	})
	if err != nil {
		return nil, errorUnlessOfTarget(ctx, err)
	}
	r, err := route.Learn(l.Lesson, manifest.Route{})
	if err != nil {
		return nil, err
	}
	r.Owe(entry)
	if r.Doubt != "" || !slices.Equal(sortedSet(due), sortedSet(r.Entry().Owes)) {
		return nil, nil
	}
	r.Name, r.Request, r.Companions, r.LeftOut = route.NameOfBatch, last.request, l.companions, nil
	return &trial.Route{Route: r, State: first.stateAtRest, Logins: first.logins}, nil
}

func errorUnlessOfTarget(ctx context.Context, err error) error {
	if describeTargetError(ctx, err) != "" {
		return nil
	}
	return err
}

func sortedSet(lines []string) []string { return slices.Compact(slices.Sorted(slices.Values(lines))) }
