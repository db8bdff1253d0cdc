package simulator

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

var loadManifestOfRoutes = sync.OnceValues(func() (targets.Target, error) { return targets.Load("testdata/routes.yaml") })

// serviceRun is the product's quick run of a service.
type serviceRun struct {
	*sweep.Run
	service Service
	routes  []*trial.Route
	cells   []plan.Cell
	job     *Job
	// last is the request of the latest trial. The gate may choose an earlier one.
	last            *request
	requestByHeader map[*history.Trial]*request
}

// plan returns a run whose job the caller must end. The function onTrial may be nil.
func (s Service) plan(ctx context.Context, dir string, onTrial func(trial.Outcome)) (*serviceRun, error) {
	target, err := loadManifestOfRoutes()
	if err != nil {
		return nil, err
	}
	run, names := &serviceRun{service: s, requestByHeader: map[*history.Trial]*request{}}, []string{}
	for i := range s.Routes {
		learned, err := s.learn(i)
		if err != nil {
			return nil, err
		}
		learned.Name = fmt.Sprint("POST /", i)
		run.routes, names = append(run.routes, &trial.Route{Route: learned}), append(names, plan.RouteRun(plan.TargetShape{}, learned.Name).Name)
	}
	job := &Job{Outbox: s.Outbox, Target: target.WithDefaults(), Clock: &trial.ClockChoice{}, NewRequest: run.newRequest}
	run.job, job.OnTrial = job, func(out trial.Outcome, _ error) {
		if run.requestByHeader[out.History[0].Trial] = run.last; onTrial != nil {
			onTrial(out)
		}
	}
	o := sweep.Options{Orders: 3, Quick: true, Faults: []faults.Kind{faults.Kill, faults.Cut}, SkipShrinking: true, OutputDir: dir, Log: slog.New(slog.DiscardHandler)}
	o.TrialsPerBoot = s.trialsPerBoot()
	run.Run = sweep.New(job.Target, o, sweep.Servers{Broker: s.Broker, Clock: job.Clock, TempDir: dir}, &sweep.Pool{Jobs: []sweep.Job{job}}, time.Now())
	run.UseRoutes(sweep.Routes{Judged: run.routes})
	if err := run.Recorder.RecordRuns(ctx, names...); err != nil {
		return nil, errors.Join(err, job.EndSystem())
	}
	run.cells, err = run.Plan(ctx)
	run.cells = lists.Keep(run.cells, func(c plan.Cell) bool { return job.WhyNotApplicable(c.Scenario) == "" })
	rand.New(rand.NewPCG(s.Seed, 0)).Shuffle(len(run.cells), func(i, j int) { run.cells[i], run.cells[j] = run.cells[j], run.cells[i] })
	return run, err
}

func (run *serviceRun) newRequest(learned *route.Route) *request {
	run.last = run.service.newRequest(slices.IndexFunc(run.routes, func(r *trial.Route) bool { return r.Route == learned }), learned)
	return run.last
}

// judgeRoute returns the properties that the route's first failed trial violates. Each trial must be judged by the harm that it has done.
func (run *serviceRun) judgeRoute(ctx context.Context, index int) (violated []string, _ error) {
	bug, learned := run.service.Routes[index].Bug, run.routes[index]
	cells := lists.Keep(run.cells, func(c plan.Cell) bool {
		return c.Scenario.Route == learned.Name && (bug == NoRouteBug || c.Fault.At.Link.Is(bug.role()))
	})
	if len(cells) == 0 || learned.Doubt != "" {
		return nil, fmt.Errorf("the route is not judged: %s %q", learned.Doubt, run.Result().Why)
	}
	if bug == NoRouteBug {
		cells = cells[:min(len(cells), cellsOfCorrectOutbox)]
	}
	for _, c := range cells {
		t, err := run.Worker(0).ExecuteCell(ctx, c)
		if err != nil {
			return nil, err
		}
		switch got, want := failureOf(t), run.requestByHeader[t.History[0].Trial].harm(); {
		case t.HasUnprovenFailure && bug != NoRouteBug: // the bug has met a connection that an earlier cell had cut
		case t.AllFaultsFired() && t.Judgement.Verdict == properties.UnknownResult:
			return nil, fmt.Errorf("the verdict is unknown: %s: %s", c, t.WhyUnknown())
		case !slices.Equal(slices.Sorted(slices.Values(got.Violated)), want):
			return nil, fmt.Errorf("a trial violates %q, want %q: %q", got.Violated, want, got.Evidence)
		case len(want) > 0:
			return want, nil
		}
	}
	return nil, nil
}

// judgeRoutes returns the shapes of the routes, each with its verdict. A wrong or unknown verdict is an error.
func (s Service) judgeRoutes(ctx context.Context, dir string) (reached []string, _ error) {
	defer func() { _ = os.RemoveAll(dir) }()
	run, err := s.plan(ctx, dir, nil)
	if err != nil {
		return nil, err
	}
	defer func() { _ = run.job.EndSystem() }()
	for i, r := range s.Routes {
		violated, err := run.judgeRoute(ctx, i)
		if err == nil && (r.Bug == NoRouteBug) != (violated == nil) {
			err = fmt.Errorf("the route violates %q", violated)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w\n%+v\n%+v", r.Bug, err, r, run.routes[i].Entry())
		}
		outcome := " passes"
		if violated != nil {
			outcome, reached = " fails", append(reached, string(r.Bug)+" violates "+violated[0])
		}
		for _, shape := range s.shapesOf(r) {
			reached = append(reached, shape+outcome)
		}
	}
	return reached, nil
}

func TestSimulatedRoutesGetNoWrongVerdict(t *testing.T) {
	dir, isReached := t.TempDir(), map[string]bool{}
	setDrawCount(t, *outboxCount/3)
	rapid.Check(t, func(rt *rapid.T) {
		s := DrawService(rt)
		reached, err := s.judgeRoutes(t.Context(), dir)
		if err != nil {
			rt.Fatalf("%v\n%+v", err, s)
		}
		for _, name := range reached {
			isReached[name] = true
		}
	})
	want := []string{
		"row-after-commit violates no-lost-event", "sends-after-commit violates no-lost-event", "dual write to a spool fails",
		"row-before-commit violates no-ghost-event", "sends-before-commit violates no-ghost-event", "later ghost fails",
		"handler-drops-effect violates applied-once", "handler-repeats-row violates applied-once", "handler-gives-up violates applied-once", "branch fails",
	}
	for _, shape := range []string{
		"table outbox", "table domain_events", "table spool", "ids uuids", "ids serial", "ids small", "storage outbox", "storage item", "storage only-job",
		"change insert", "change update", "change delete", "limiter none", "limiter all", "limiter this-route", "preparations 0", "preparations 1", "preparations 3",
		"audit nowhere", "audit before", "audit with-items", "audit with-outputs", "audit after", "handler nothing", "handler row", "handler call",
		"several routes", "duplicates", "mail", "bulk in one commit", "bulk in several commits", "meaningless names", "noise", "retry",
	} {
		want = append(want, shape+" passes", shape+" fails")
	}
	if missed := lists.Keep(want, func(name string) bool { return !isReached[name] }); len(missed) > 0 {
		t.Errorf("no draw has shown %q", missed)
	}
}

// serviceWithInvitation has a second route with many commits. Only the first route of a relay gets the faults of an order.
func serviceWithInvitation(bug RouteBug, items int) Service {
	first := Route{Bug: NoRouteBug, Storage: InOutbox, Change: history.ChangeInsert, Items: 1, ItemsPerCommit: 1, Limiter: NoLimiter, Audit: Nowhere, Handler: IgnoresEvent}
	second := first
	second.Bug, second.Preparations, second.Audit, second.Items, second.CorrectCommits = bug, 3, WithOutputs, items, items-1
	return Service{Outbox: ordinaryDraw().Outbox, Table: "spool", IDs: SerialIDs, Routes: []Route{first, second}}
}

func TestASimulatedDualWriteAfterThreeCommitsFails(t *testing.T) {
	for _, bug := range []RouteBug{RowAfterCommit, NoRouteBug} {
		if _, err := serviceWithInvitation(bug, 1).judgeRoutes(t.Context(), t.TempDir()); err != nil {
			t.Error(err)
		}
	}
}

func TestASimulatedLaterGhostGetsItsCause(t *testing.T) {
	for bug, want := range map[RouteBug]string{SendsBeforeCommit: "published-uncommitted", RowBeforeCommit: "row-without-order"} {
		run, err := serviceWithInvitation(bug, 2).plan(t.Context(), t.TempDir(), nil)
		if err == nil {
			err = run.RunCells(t.Context(), "sweep", lists.Keep(run.cells, func(c plan.Cell) bool { return c.Fault.At.Link.Is(faults.App) }))
			err = errors.Join(err, run.job.EndSystem())
		}
		if err != nil {
			t.Fatal(err)
		}
		var causes []string
		for _, p := range run.Result().Properties {
			for _, seen := range p.Seen {
				if p.Claimed {
					causes = append(causes, seen.Cause)
				}
			}
		}
		if !slices.Equal(slices.Compact(causes), []string{want}) {
			t.Errorf("%s: the causes are %q, want %s", bug, causes, want)
		}
	}
}
