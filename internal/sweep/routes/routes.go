// Package routes finds the routes of a manifest with the key requests. It plays the owner's requests once, and keeps the state
// before each new kind. It then sends each kind again from that state, alone, and learns what follows from it.
package routes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// maxTriedOrders limits the routes that are tried with fresh values, because each try costs a start.
const maxTriedOrders = 3

// AddTo gives a run its routes, if its manifest has the key requests. For a scenario with a workload, it learns only what that needs.
func AddTo(ctx context.Context, s *session.Session, r *sweep.Run, sc scenario.Scenario) error {
	isOfOrders := sc.Route == "" && len(sc.Workload)+len(r.Options.Incidents) > 0
	if r.Target.Requests == nil || isOfOrders && !manifest.HasOnlyRoutes(r.Target.Manifest) {
		return nil
	}
	found, err := find(ctx, s, r, sc)
	if errors.Is(err, trial.ErrGivenUp) {
		found, err = sweep.Routes{Doubts: []string{sweep.DoubtOfUnlearnedRoutes}}, nil
	}
	if err != nil {
		return errors.Join(err, r.Pool.StopAddedJobs())
	}
	if sc.Route == "" {
		found = withLinesOfTests(ctx, s, r, found)
	}
	r.UseRoutes(found)
	return nil
}

// finder holds the state of one call of [find].
type finder struct {
	run *sweep.Run
	*playback
	// lessonBySample has nil for a lesson that is still to come. lessons has the others.
	lessonBySample, lessons []*lesson
	suspectNames            []string
	found                   sweep.Routes
}

// find plays the requests on the run's jobs, unless that has been done, and learns the routes.
func find(ctx context.Context, s *session.Session, r *sweep.Run, sc scenario.Scenario) (sweep.Routes, error) {
	if r.RouteSource != nil {
		return r.RouteSource(ctx, r, sc)
	}
	return (&OnePass{Session: s}).Routes(ctx, r, sc)
}

// OnePass plays the requests for the first run that asks for routes. All runs must have the same target, with the same code.
type OnePass struct {
	Session *session.Session
	played  *playback
}

// Routes is a [sweep.RouteSource].
func (p *OnePass) Routes(ctx context.Context, r *sweep.Run, sc scenario.Scenario) (sweep.Routes, error) {
	if p.played != nil {
		pass := *p.played
		pass.isRemembered = false
		return learnFrom(ctx, &pass, r, sc)
	}
	pass, err := playOnJob(ctx, p.Session, r)
	if err != nil {
		return sweep.Routes{}, err
	}
	p.played = new(pass)
	return learnFrom(ctx, &pass, r, sc)
}

// learnFrom learns the routes of a pass on the run's jobs.
func learnFrom(ctx context.Context, pass *playback, r *sweep.Run, sc scenario.Scenario) (sweep.Routes, error) {
	f := &finder{run: r, playback: pass}
	if only := cmp.Or(sc.Route, r.Options.Route); only != "" && only != route.NameOfBatch {
		f.samples = lists.Keep(f.samples, func(x *sample) bool { return x.Name == baseName(only) })
	}
	f.lessonBySample, f.suspectNames = make([]*lesson, len(f.samples)), f.namesOfSuspects()
	if r.Options.TriesSuspectsFirst() && len(sc.Workload) == 0 {
		suspects, err := f.learnSuspects(ctx)
		if err != nil || len(suspects) > 0 {
			return sweep.Routes{Judged: suspects, LearnRest: func(ctx context.Context, r *sweep.Run) (sweep.Routes, error) { return f.learnRest(ctx, r, sc) }}, err
		}
	}
	return f.learnRest(ctx, r, sc)
}

func (p *playback) namesOfSuspects() (names []string) {
	for _, s := range p.samples {
		if s.kind.Steps.Suspect() != "" {
			names = lists.AppendNew(names, s.Name)
		}
	}
	return names
}

// learnSuspects returns those routes with suspect steps that can be judged.
func (f *finder) learnSuspects(ctx context.Context) ([]*trial.Route, error) {
	if err := f.takeAll(ctx, f.firstLessonJob(), func(s *sample) bool { return slices.Contains(f.suspectNames, s.Name) }); err != nil {
		return nil, err
	}
	f.nameRoutes()
	return f.found.Judged, nil
}

// learnRest takes the remaining lessons on the run's jobs, and returns all routes.
func (f *finder) learnRest(ctx context.Context, r *sweep.Run, sc scenario.Scenario) (_ sweep.Routes, err error) {
	f.run, f.found = r, sweep.Routes{}
	if err := f.takeLessons(ctx); err != nil {
		return f.found, err
	}
	if f.nameRoutes(); r.Options.Route != "" {
		if err := f.accountForChosen(r.Options.Route); err != nil {
			return f.found, err
		}
	} else if sc.Route == "" {
		f.accountForPass()
	}
	placed, _ := sc.Orders()
	if needsOrder := sc.Route == "" || len(placed) > 1; needsOrder && manifest.HasOnlyRoutes(r.Target.Manifest) {
		err = f.findOrder(ctx, sc.Route)
	}
	isPlain := sc.Route == "" && len(placed)+len(r.Options.Incidents) == 0
	if isWanted := isPlain || sc.Route == route.NameOfBatch; err == nil && isWanted {
		err = f.findBatch(ctx)
	}
	return f.found, err
}

const kindSeparator = " #"

func baseName(name string) string {
	base, _, _ := strings.Cut(name, kindSeparator)
	return base
}

// nameRoutes adds each kind of each route. The requests of one route are of one kind if they owe the same for the same change.
func (f *finder) nameRoutes() {
	var names []string
	kindsByName := map[string][]*lesson{}
	for _, l := range lists.Keep(f.lessons, func(l *lesson) bool { return !l.isEmptyFailure() && !l.storesNoEvent() && !f.isFixture(l) }) {
		if kindsByName[l.Name] == nil {
			names = append(names, l.Name)
		}
		if !slices.ContainsFunc(kindsByName[l.Name], l.isLike) {
			kindsByName[l.Name] = append(kindsByName[l.Name], l)
		}
	}
	for _, name := range names {
		for i, kindName := range namesOfKinds(name, kindsByName[name], f.run.Target.Routes) {
			if chosen := f.run.Options.Route; chosen == "" || chosen == kindName {
				f.add(kindName, kindsByName[name][i])
			}
		}
	}
}

// namesOfKinds numbers the kinds of a route. A kind keeps the name under which the manifest lists it, in whatever order the tests run.
func namesOfKinds(base string, kinds []*lesson, listed map[string]manifest.Route) []string {
	names := make([]string, len(kinds))
	var free []string
	for n := 1; n <= len(kinds)+len(listed); n++ {
		name := strings.TrimSuffix(fmt.Sprint(base, kindSeparator, n), kindSeparator+"1")
		at := slices.IndexFunc(kinds, func(l *lesson) bool { return l.doesAllOf(listed[name]) && names[slices.Index(kinds, l)] == "" })
		if at >= 0 {
			names[at] = name
		} else {
			free = append(free, name)
		}
	}
	for _, isSilent := range []bool{false, true} {
		for i, l := range kinds {
			if names[i] == "" && l.isSilent() == isSilent {
				at := slices.IndexFunc(free, func(name string) bool { return l.mayTake(listed[name]) }) // each kind has an unlisted name to spare
				names[i] = free[at]
				free = slices.Delete(free, at, at+1)
			}
		}
	}
	return names
}

func (f *finder) add(name string, l *lesson) {
	entry := f.listedEntry(name, l)
	leaveOut := func(why string) {
		f.found.Unjudged = append(f.found.Unjudged, sweep.UnjudgedRoute{Name: name, Why: why})
	}
	if entry.IsTurnedOff() {
		f.found.Notes = append(f.found.Notes, name+" is not tested, because its key owes is empty.")
		return
	}
	if l.whyFailed != "" {
		leaveOut(l.whyFailed)
		return
	}
	r, err := l.routeFor(entry)
	switch {
	case err != nil:
		leaveOut(err.Error())
	case r.Resend != nil:
		f.addJudged(name, l, r)
	case l.hasLostFootprint() && !l.IsRead && len(f.unexplained()) > 0: // by itself, the footprint may have been a worker's
		leaveOut("when it was sent again to new processes, it got the same status and committed nothing")
	case len(r.Outputs) == 0:
		f.addSilent(name, l, r)
	case !r.CanFail() && !r.FailsWithoutFault():
		f.found.Notes = append(f.found.Notes, name+" sends "+r.Outputs[0].Type+" and commits nothing, so no crash can make the two disagree.")
	default:
		f.addJudged(name, l, r)
	}
	if l.judged != nil && l.judged.Route == r {
		f.noteOutputs(r, entry)
	}
}

// addSilent takes a request without an output. What it does in the outbox of another route may show that it should have one.
func (f *finder) addSilent(name string, l *lesson, r *route.Route) {
	var others []*lesson
	if len(r.LeftOut) == 0 {
		others = lists.Keep(f.lessons, func(other *lesson) bool { return other.hasWorked() && !other.isSilent() })
	}
	for _, other := range others {
		if other.learned.EndsRowOtherwise(l.Lesson) {
			why := fmt.Sprintf("nothing has followed from its row in %s, which has not ended as those of %s do; if that is intended, write owes: [] for this route",
				strings.Join(other.learned.Outbox, " or "), other.Name)
			f.found.Unjudged = append(f.found.Unjudged, sweep.UnjudgedRoute{Name: name, Why: why})
			return
		}
		if tables := other.learned.UndoneOutboxOf(l.Lesson); len(tables) > 0 && r.CanFail() && l.failure == "" {
			r.Outbox, r.HasUndoneOutboxRow = tables, true
			f.addJudged(name, l, r)
			return
		}
	}
	switch leftOut := slices.Concat(r.LeftOut, l.leftOutOfJobs()); {
	case len(leftOut) > 0:
		f.found.Notes = append(f.found.Notes, name+" is not tested, because it has only "+leftOut[0]+".")
	case name == l.Name && !l.IsRead:
		f.found.Silent = append(f.found.Silent, name)
	}
}

func (f *finder) addJudged(name string, l *lesson, r *route.Route) {
	r.Name, r.Request, r.PromisesCommit, r.Companions, r.While = name, l.request, l.promisesCommit, l.companions, l.while
	if !f.listsJobsOf(l) {
		r.LeftOut = append(r.LeftOut, l.leftOutOfJobs()...)
	}
	if r.Doubt != "" {
		f.found.Doubts = append(f.found.Doubts, name+" "+r.Doubt)
	}
	if stops := r.Stops(); len(stops) > 0 {
		f.found.Doubts = append(f.found.Doubts, fmt.Sprintf("%s %s, and could not be sent again from between the two; write under its key decides which of them makes the event due", name, stops[0]))
	}
	if l.isUrgent && r.KeyKind().IsSent() {
		f.found.Doubts = append(f.found.Doubts, name+" is accepted only for seconds after its recording, so its later retries are not tested: allow five minutes in the test")
	}
	isSuspect := slices.Contains(f.suspectNames, l.Name) || l.isSuspect() // in the pass, other requests may have blurred its steps
	l.judged = &trial.Route{Route: r, State: l.stateAtRest, Session: l.session, Logins: l.logins, IsUrgent: l.isUrgent, IsSuspect: isSuspect}
	f.found.Judged = append(f.found.Judged, l.judged)
}

// findOrder looks for one route that can be repeated, or tries only the named one.
func (f *finder) findOrder(ctx context.Context, name string) error {
	candidates := lists.Keep(f.lessons, func(l *lesson) bool {
		isWanted := l.judged != nil && (name == "" || name == l.judged.Name)
		return isWanted && l.worksAtAnyTime() && l.judged.MayRepeat(l.Lesson)
	})
	slices.SortStableFunc(candidates, func(a, b *lesson) int { return route.CompareAsOrders(a.judged.Route, b.judged.Route) })
	for _, l := range candidates[:min(len(candidates), maxTriedOrders)] {
		err := f.run.OnJobs(ctx, 1, func(ctx context.Context, job sweep.RequestObserver, _ int) error {
			o, err := l.tryToRepeat(ctx, f.lessonJob(job))
			f.run.Options.Log.Debug("route tried as an order", "route", l.judged.Name, "obstacle", o.why)
			f.noteObstacle(l.judged.Name, o)
			return err
		})
		if err != nil || l.judged.Repeated != nil {
			return err
		}
	}
	return nil
}
