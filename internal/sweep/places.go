package sweep

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/callsite"
	"github.com/outboxtest/outboxtest/internal/sweep/hopmap"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/origins"
	"github.com/outboxtest/outboxtest/properties"
)

// The search for the places of a run, or of one route, may take placesTimeout, and the time of startsForPlaces starts of a role.
const (
	placesTimeout   = 90 * time.Second
	startsForPlaces = 10
)

// ExecuteWithPlaces is [Run.Execute] for a result that a person will read. Its failures have their places.
func (r *Run) ExecuteWithPlaces(ctx context.Context) (report.Result, error) {
	search := r.newPlaceSearch(ctx, func() plan.Recording {
		stepwise, _ := r.Recorder.recordingOfRun(plan.RunStepwise)
		return stepwise
	})
	defer search.cancel()
	if r.Options.Quick {
		r.places = search
	}
	result, err := r.Execute(ctx)
	if err == nil && result.Verdict == properties.Fail {
		endReason := r.endReason() // the budget may end during the search
		r.Findings.AddPlaces(search.findOn(r.Pool.Jobs[0]))
		result.Properties, result.Seconds = r.Findings.Result(endReason).Properties, time.Since(r.startedAt).Seconds()
		result.Count() // the new list does not say yet which properties are untested
	}
	return result, err
}

// placeSearch finds the places and the hop of a run's bugs. Its trials go straight to a job, so they are neither judged nor counted,
// and their errors only cost the places.
type placeSearch struct {
	run      *Run
	ctx      context.Context
	cancel   context.CancelFunc
	stepwise func() plan.Recording
	folders  []string
	project  func() *callsite.Project
	early    sync.WaitGroup

	// turn is held during an early search.
	turn          sync.Mutex
	finderByRoute map[string]*places.Finder
}

func (r *Run) newPlaceSearch(ctx context.Context, stepwise func() plan.Recording) *placeSearch {
	p := &placeSearch{run: r, stepwise: stepwise, folders: origins.SourceFolders(r.Target), finderByRoute: map[string]*places.Finder{}}
	p.ctx, p.cancel = context.WithCancel(ctx)
	p.project = sync.OnceValue(func() *callsite.Project { return callsite.NewProject(p.folders...) })
	return p
}

// searchPlacesEarly traces a bug on another job while the run replays it, and tells the user its lines. The last search then finds its
// trials done, but for those that a busy machine has spoiled. Only among the cells does every trial get its job from the pool.
func (w Worker) searchPlacesEarly(b places.Bug) {
	p := w.run.places
	if p == nil || w.proofs == nil || len(p.folders) == 0 {
		return
	}
	p.early.Go(func() {
		worker, ok := p.run.Pool.Acquire(p.ctx)
		if !ok {
			return
		}
		defer p.run.Pool.Release(worker)
		if lines := report.PlacesInOneLine(p.findEarly(p.run.Pool.jobOfWorker(worker), b)); lines != "" {
			p.run.progress.reportFinding("the code that violates " + b.Property + ": " + lines)
		}
	})
}

// findEarly searches while other trials run. It finds nothing for a nil search.
func (p *placeSearch) findEarly(job Job, b places.Bug) []report.Place {
	if p == nil || len(p.folders) == 0 {
		return nil
	}
	p.turn.Lock()
	defer p.turn.Unlock()
	finder := p.finderOf(b)
	before := *finder
	found, _ := p.findOn(job)(b)
	if len(found) == 0 {
		*finder = before
	}
	finder.ForgetFailedTrials()
	return found
}

func (p *placeSearch) awaitEarlySearches(isInVain bool) {
	if p == nil {
		return
	}
	if isInVain {
		p.cancel()
	}
	p.early.Wait()
}

// routeOf returns "" for the route of the stepwise run.
func (p *placeSearch) routeOf(b places.Bug) string {
	if b.Scenario.Route == cmp.Or(p.stepwise().Run.Scenario.Route, p.run.Baselines.defaultRoute) {
		return ""
	}
	return b.Scenario.Route
}

func (p *placeSearch) finderOf(b places.Bug) *places.Finder {
	name := b.Scenario.Route
	if p.finderByRoute[name] == nil {
		p.finderByRoute[name] = &places.Finder{}
	}
	p.finderByRoute[name].Stepwise = p.recordingFor(b).History
	return p.finderByRoute[name]
}

// recordingFor returns a run of the bug's route without a fault.
func (p *placeSearch) recordingFor(b places.Bug) plan.Recording {
	own := p.stepwise()
	if p.routeOf(b) != "" || own.History == nil {
		own, _ = p.run.Recorder.recordingOfRun(plan.RunOfRoute(b.Scenario.Route))
	}
	return own
}

// findOn returns a function that finds the places and the hop of a bug with trials on the job.
func (p *placeSearch) findOn(job Job) func(places.Bug) ([]report.Place, string) {
	r, deadlineByRoute, hopsByRoute := p.run, map[string]time.Time{}, map[string]hopmap.Map{}
	return func(b places.Bug) ([]report.Place, string) {
		if b.Consumer != "" && r.Target.HasBuiltinConsumer() { // the bug is not in that consumer
			return nil, ""
		}
		name, finder := p.routeOf(b), p.finderOf(b)
		deadlineByRoute[name] = cmp.Or(deadlineByRoute[name], time.Now().Add(placesTimeout+startsForPlaces*r.Pool.startCost()))
		finder.Trace = func(s scenario.Scenario, isEnough func([]history.Event) bool) places.Traced {
			return p.trace(job, deadlineByRoute[name], s, isEnough)
		}
		found := finder.Find(b)
		if hopsByRoute[name] == nil {
			hopsByRoute[name] = r.hopsOf(p.recordingFor(b))
		}
		return found, hopsByRoute[name].NameOf(finder.FindHop(b))
	}
}

// trace is [places.Finder.Trace].
func (p *placeSearch) trace(job Job, deadline time.Time, s scenario.Scenario, isEnough func([]history.Event) bool) places.Traced {
	r := p.run
	isOver := func(bool) bool { return time.Now().After(deadline) || r.Budget.isUsedUp() }
	if len(p.folders) == 0 || p.ctx.Err() != nil || isOver(false) {
		return places.Traced{View: history.NewView(nil), HasFailed: true}
	}
	// A thread that waits for the tracer looks idle, so the clock must not skip.
	o := trial.Options{Origins: &origins.Recorder{}, RealClock: true, IsRecheck: len(s.AllFaults()) > 0, ShouldGiveUp: isOver, IsEnough: isEnough}
	o.Route = r.routeOf(s)
	o.UseFullAckTimeout = !o.IsRecheck // a slowed consumer would get its event twice
	if len(s.Operations()) > 0 {
		o.Learned = r.operations.learnedSoFar()
	}
	begin := time.Now()
	out, err := job.Execute(p.ctx, s, r.Baselines.ForScenario(s), o)
	r.Options.Log.Debug("trial for the lines of code", "took", time.Since(begin), "error", err)
	if err != nil && !o.IsRecheck { // without its commits, the path would lack steps
		out.History = nil
	}
	return places.Traced{View: history.NewView(out.History), HasFailed: err != nil, Lines: func(x *history.Exchange) []report.SourceLine {
		return places.SourceLines(o.Origins.Lines(p.project(), x))
	}}
}

// addPlacesOfReplay finds the places and the hop of the first violation of each property that fails the replay.
func (r *Run) addPlacesOfReplay(ctx context.Context, s scenario.Scenario, stepwise plan.Recording, out *Replayed) {
	search := r.newPlaceSearch(ctx, func() plan.Recording { return stepwise })
	defer search.cancel()
	find := search.findOn(r.Pool.Jobs[0])
	out.Places, out.FailedHops = map[string][]report.Place{}, map[string]string{}
	t := triage.Trial{Scenario: s, Outcome: trial.Outcome{History: out.History}}
	for _, p := range out.Judgement.Results {
		if !p.Claimed || len(p.Violations) == 0 {
			continue
		}
		found, hop := find(t.Bug(p.Property, p.Violations[0]))
		if len(found) > 0 {
			out.Places[p.Property] = found
		}
		if hop != "" {
			out.FailedHops[p.Property] = hop
		}
	}
}
