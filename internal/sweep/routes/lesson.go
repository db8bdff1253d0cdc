package routes

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// lesson is what a request has done when it was sent again, alone.
type lesson struct {
	*sample
	route.Lesson
	oldRows []route.OldRow
	// session and logins are those of [trial.Route].
	session, logins []manifest.Request
	// companions and while are those of [route.Route].
	companions []manifest.Request
	while      manifest.EventState
	// stateAtRest is the state before the request, once the work of the earlier ones is done.
	stateAtRest *trial.State
	whyFailed   string
	// learned and entry are what the request owes if the manifest says nothing.
	learned *route.Route
	entry   manifest.Route
	judged  *trial.Route
	// likeness is [route.Route.Likeness].
	likeness string
	stops    []route.Stop
	// rest is what the service has done before the request, about the earlier ones.
	rest               route.Activity
	isInStandingSystem bool
	// ofJobs is the same lesson about the rows of the request's jobs, or nil. That one has isOfJobs.
	ofJobs   *lesson
	isOfJobs bool
	// ofSilentJobs takes the place of ofJobs if the jobs owe nothing, unless the manifest says otherwise.
	ofSilentJobs *lesson
	// isUrgent is [trial.Options.IsUrgent]. mayHaveExpired means that the second copy of a request with a key was turned away.
	isUrgent, mayHaveExpired bool
}

// takeLesson sends the request alone. If that does not work, it tries again with the request's session, at its recorded time,
// and while the events of an earlier request wait.
func (p *playback) takeLesson(ctx context.Context, job lessonJob, s sample) (*lesson, error) {
	alone, err := p.tryLesson(ctx, job, s)
	if err != nil || alone.owesNothing() {
		return alone, err
	}
	session := sessionOf(s.request, s.earlierRequests)
	switch {
	case len(session.earlier) == 0:
	case alone.hasWorked():
		alone.request, alone.logins, alone.stateAtRest = session.request, session.earlier, alone.stateAtRest.WithValues(session.values)
		err = alone.learn()
	default:
		s.request = session.request
		if l, err := p.tryLessonOnce(ctx, job, p.newLesson(s, session.earlier)); err != nil || l.hasWorked() {
			return l, err
		}
	}
	if alone.hasWorked() || alone.stateAtRest == nil {
		return alone, err
	}
	if l, err := p.tryUrgently(ctx, job, alone); err != nil || l != alone {
		return l, err
	}
	return p.tryWhileEventsWait(ctx, job, alone)
}

func (p *playback) newLesson(s sample, session []manifest.Request) *lesson {
	return &lesson{sample: &s, Lesson: route.Lesson{Background: p.background}, oldRows: p.oldRows, session: session}
}

// tryUrgently serves a request that the rest before it has spoiled: its signature has expired, or the job that it cancels has run.
func (p *playback) tryUrgently(ctx context.Context, job lessonJob, failed *lesson) (*lesson, error) {
	try := func(state *trial.State) (*lesson, error) {
		l := p.newLesson(*failed.sample, nil)
		l.state, l.isUrgent = state, true
		return p.tryLessonOnce(ctx, job, l)
	}
	if l, err := try(failed.stateAtRest.AtTimeOf(failed.state)); err != nil || l.hasWorked() {
		return l, err
	}
	if p.background.CountWork(failed.rest) == 0 {
		return failed, nil
	}
	l, err := try(failed.state)
	if err != nil || !l.hasWorked() {
		return failed, err
	}
	// No trial could tell an output of this request from the work of the earlier ones, so it must have none.
	if !failed.rest.HasSentAllOf(l.Activity) {
		return failed, nil
	}
	l.entry, l.likeness, l.Sent, l.Delivered, l.CallsByProgram, l.ofJobs = manifest.Route{}, "", nil, nil, nil, nil
	return l, nil
}

func (l *lesson) owesNothing() bool { return l.hasWorked() && l.isSilent() && l.ofJobs == nil }

func (l *lesson) hasWorked() bool { return l.whyFailed == "" && !l.hasLostFootprint() }

// hasLostFootprint is true, for example, of a form that now redirects to the login with the same status.
func (l *lesson) hasLostFootprint() bool {
	return l.isDurable && l.isSilent() && l.Background.FootprintOf(l.Calls[0], l.Activity) == ""
}

// tryLesson repeats the lesson if the standing processes may have kept it from showing all: with a new app, or else on a boot.
func (p *playback) tryLesson(ctx context.Context, job lessonJob, s sample) (*lesson, error) {
	l, err := p.tryLessonOnce(ctx, job, p.newLesson(s, nil))
	switch {
	case err != nil || !l.isInStandingSystem:
		return l, err
	case l.whyFailed == "" && !job.needsNewApp && p.hasDoneLess(l): // a refusal may be due to the clock, which only a boot sets back
		job.needsNewApp = true
		return p.tryLesson(ctx, job, s)
	case p.isLikePass(l):
		return l, nil
	}
	job.log.Debug("the lesson is repeated on a boot", "route", l.Name, "failure", l.whyFailed, "may-have-expired", l.mayHaveExpired)
	return p.tryLessonOnce(ctx, job.onBoot(), p.newLesson(s, nil))
}

func (p *playback) hasDoneLess(l *lesson) bool {
	return !l.HasAll(p.background.ChangesOf(l.Call, p.whole.Activity), l.Calls[0])
}

// isLikePass reports whether the request has done all that it did in the pass, and nothing of the earlier requests is mixed in.
func (p *playback) isLikePass(l *lesson) bool {
	if !l.hasWorked() || l.mayHaveExpired || p.hasDoneLess(l) {
		return false
	}
	return l.request.Kind() == manifest.RequestTransaction || p.background.BacklogAt(l.SentAt, p.whole.Activity, l.learned.Outbox).IsClearedBy(l.rest, l.Activity)
}

func (p *playback) tryLessonOnce(ctx context.Context, job lessonJob, l *lesson) (*lesson, error) {
	isLearned := false
	err := job.observe(ctx, l.state, l, func(ctx context.Context, o *trial.Observed) (err error) {
		if err := l.saveStateAtRest(ctx, o); err != nil {
			return err
		}
		if l.Lesson, err = l.send(ctx, o, l.request, 1); err != nil {
			return err
		}
		isLearned = true
		return l.sendAgain(ctx, o)
	})
	if why := describeTargetError(ctx, err); why != "" && isLearned {
		l.Again = nil // the second copy has ended a process, which a trial will show if the request has a key
	} else if why != "" {
		l.whyFailed = "when it was sent again to new processes, " + why
		return l, nil
	} else if err != nil {
		return nil, err
	}
	return l, l.learn()
}

func (l *lesson) learn() error {
	r, err := l.routeFor(manifest.Route{})
	if err == nil {
		l.learned, l.entry, l.likeness, l.stops = r, r.Entry(), r.Likeness(), r.Stops()
	}
	if err != nil || l.isOfJobs {
		return err
	}
	ofJobs := *l
	ofJobs.isOfJobs, ofJobs.ofJobs, ofJobs.ofSilentJobs, l.ofJobs, l.ofSilentJobs = true, nil, nil, nil, nil
	if err := ofJobs.learn(); err != nil {
		return err
	}
	if ofJobs.isSilent() {
		l.ofSilentJobs = &ofJobs
	} else {
		l.ofJobs = &ofJobs
	}
	return nil
}

func (l *lesson) leftOutOfJobs() []string {
	if l.ofSilentJobs == nil {
		return nil
	}
	return l.ofSilentJobs.learned.LeftOut
}

func (l *lesson) isSuspect() bool {
	alone := route.Pass{Activity: l.Activity, Requests: []route.PlayedRequest{{Call: l.Calls[0], Name: l.Name}}, End: route.NoAnswer}
	return alone.StepsByRequest()[0].Suspect() != ""
}

func (l *lesson) isSilent() bool {
	return len(l.entry.Owes)+len(l.entry.Once) == 0 && l.whyFailed == ""
}

// isEmptyFailure is true for a request that has failed in the pass, unless it has an output of its own. The pass may have taken
// another's for it, and a refusal often depends on the moment.
func (l *lesson) isEmptyFailure() bool {
	outputs := l.entry.Owes
	if l.whyFailed != "" {
		outputs = l.kind.Outputs
	}
	return l.failure != "" && len(outputs) == 0
}

func (l *lesson) doesAllOf(entry manifest.Route) bool {
	lines := route.LinesOf(entry)
	return len(lines) > 0 && !slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(route.LinesOf(l.entry), line) })
}

// mayTake is false if the entry is about the other part of a request with jobs and messages.
func (l *lesson) mayTake(entry manifest.Route) bool {
	return len(entry.Owes) == 0 || l.isSilent() || l.isOfJobs == manifest.OwesJobs(entry)
}

func (l *lesson) isLike(other *lesson) bool {
	return l.likeness == other.likeness && (l.whyFailed == "") == (other.whyFailed == "")
}

// routeFor returns what the request owes by the manifest's entry, which may be zero.
func (l *lesson) routeFor(entry manifest.Route) (*route.Route, error) {
	if slices.Equal(entry.Decides, l.entry.Decides) && len(l.stops) == 0 { // they are no correction
		entry.Decides = nil
	}
	learn, isOfJobs := route.Learn, l.isOfJobs || manifest.OwesJobs(entry)
	if isOfJobs {
		learn = route.LearnJobs
	}
	r, err := learn(l.Lesson, entry)
	if err != nil {
		return nil, err
	}
	r.Owe(entry)
	if l.while != "" {
		r.ForgetOutputsOfFirstChange()
	}
	// A pipe and a transaction have no client that retries, and no client would repeat two requests.
	hasNoClient := manifest.IsPipedOrder(l.request) || l.request.Kind() == manifest.RequestTransaction
	if isOfJobs || len(l.companions) > 0 || hasNoClient {
		return r, nil
	}
	return r, r.LearnResend(l.Lesson, l.request, entry)
}
