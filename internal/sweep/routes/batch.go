package routes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
	"github.com/outboxtest/outboxtest/internal/spec/request"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// A relay has other bugs with several waiting events than with one. This file looks for different requests that work one after another
// from the same state. Two that are about one row show whether their events keep their order. Any others will do if no request can be repeated.

// findBatch tries two related requests first, then the longest list, and then each two neighbours.
func (f *finder) findBatch(ctx context.Context) error {
	const maxRequests, maxTries = 4, 3
	members := lists.Keep(f.lessons, (*lesson).mayJoinBatch)
	var tries [][]*lesson
	if first, second := relatedPair(members); first != nil {
		tries = append(tries, []*lesson{first, second})
	}
	lacksOrder := manifest.HasOnlyRoutes(f.run.Target.Manifest) && !slices.ContainsFunc(f.found.Judged, func(r *trial.Route) bool { return r.Repeated != nil })
	members = lists.Keep(members, func(l *lesson) bool { return lacksOrder && slices.Equal(l.judged.Outbox, members[0].judged.Outbox) })
	if len(members) > 2 {
		tries = append(tries, members[:min(len(members), maxRequests)])
	}
	for i := 1; i < len(members); i++ {
		tries = append(tries, members[i-1:i+1])
	}
	for _, list := range tries[:min(len(tries), maxTries)] {
		err := f.run.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) (err error) {
			f.found.Batch, err = f.tryBatch(ctx, f.lessonJob(job), list)
			return err
		})
		if err != nil || f.found.Batch != nil {
			return err
		}
	}
	return nil
}

// relatedPair returns nil unless a request changes the row of an earlier one, and has the same outbox.
func relatedPair(members []*lesson) (first, second *lesson) {
	for i, second := range members {
		for _, first := range members[:i] {
			if second.follows(first) {
				return first, second
			}
		}
	}
	return nil, nil
}

func (l *lesson) follows(first *lesson) bool {
	since := l.earlierRows[min(len(first.earlierRows), len(l.earlierRows)):]
	return slices.Equal(l.judged.Outbox, first.judged.Outbox) && l.ChangesRowOf(first.judged.Route, since)
}

// withIDsOf lets a recorded request take the ids in its path from the new answer to an earlier one, which gets the rules for that.
func withIDsOf(earlier *manifest.Request, recorded *har.Exchange, r manifest.Request) manifest.Request {
	if recorded == nil { // the manifest has the rules
		return r
	}
	segments := strings.Split(r.HTTP, "/")
	earlier.Save = maps.Clone(earlier.Save)
	for _, f := range fieldrule.List(recorded.Answer) {
		at := slices.Index(segments, f.Value)
		if at < 0 || f.Value == "" || !request.IsIDName(f.Name) {
			continue
		}
		name := fmt.Sprint("id", at)
		if earlier.Save == nil {
			earlier.Save = map[string]string{}
		}
		earlier.Save[name], segments[at] = f.Rule, "{{.Saved."+name+"}}"
	}
	r.HTTP = strings.Join(segments, "/")
	return r
}

func (l *lesson) worksAtAnyTime() bool { return !l.isUrgent && l.while == "" }

func (l *lesson) mayJoinBatch() bool {
	if l.judged == nil || l.isOfJobs || !l.worksAtAnyTime() {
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
	isRelated, lastRequest := len(members) == 2 && last.follows(first), last.request
	if isRelated {
		lastRequest = withIDsOf(&l.companions[0], first.exchange, lastRequest)
	}
	err := job.observe(ctx, first.stateAtRest, l, func(ctx context.Context, o *trial.Observed) (err error) {
		l.Lesson, err = l.send(ctx, o, lastRequest, 1)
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
	r.Name, r.Request, r.Companions, r.LeftOut = route.NameOfBatch, lastRequest, l.companions, nil
	if isRelated {
		r.Ordering = route.OrderingOf(first.judged.Route, last.judged.Route, l.Lesson)
	}
	return &trial.Route{Route: r, State: first.stateAtRest, Logins: first.logins}, nil
}

func sortedSet(lines []string) []string { return slices.Compact(slices.Sorted(slices.Values(lines))) }
