package simulator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// cellsOfCorrectOutbox is how many cells of its plan a correct outbox gets. Many outboxes with a few cells find more than the reverse.
const cellsOfCorrectOutbox = 3

// draw is an outbox, and the run that tests it.
type draw struct {
	Outbox
	// HasOneOrder chooses the whole sweep with one order, and not the quick plan.
	HasOneOrder bool
	// UsesScheduler also tests the batch run and the triage, which take as long as all the rest.
	UsesScheduler bool
	// CellSeed chooses the cells of a correct outbox. With 0, it gets all.
	CellSeed uint64
	// OnlyCell is a text that each cell's name must contain.
	OnlyCell string
	Sharing
}

func drawRun(t *rapid.T) draw {
	d := draw{Outbox: DrawOutbox(t), HasOneOrder: rapid.Bool().Draw(t, "one order"), CellSeed: rapid.Uint64Min(1).Draw(t, "cells")}
	// The quick plan's kill between a delivery and its effect is in the batch run.
	d.UsesScheduler = drawChance(t, "scheduler", 3) || d.Bug == NeverReclaims && d.RetryPause > 0
	return d
}

var loadManifest = sync.OnceValues(func() (targets.Target, error) { return targets.Load("testdata/manifest.yaml") })

func (d draw) target() (targets.Target, error) {
	m, err := loadManifest()
	if m.Broker.Kind = string(d.Broker); !d.HasPendingQuery {
		m.Pending = ""
	}
	settings, jsonErr := json.Marshal(d.Outbox)
	env := map[string]string{"OUTBOX": string(settings), "DATABASE_URL": "{{.Database.URL}}", "BROKER_URL": "{{.Broker.URL}}", "CACHE_URL": "redis://{{.Services.redis.Addr}}"}
	m.Consumer = new(*m.Consumer) // all draws share the loaded manifest
	if d.Outputs != OnlyRow {
		m.Destinations = map[string]targets.Destination{hookName: {Broker: targets.Broker{Kind: string(brokers.HTTP)}}}
		m.Consumer.Names, m.Consumer.Applied, m.Consumer.Effects = nil, "", []string{"call " + hookName}
		env["HOOK_URL"] = "{{.Destinations.hook.URL}}"
	}
	if d.Outputs == CallAndRow {
		m.Consumer.Effects = append(m.Consumer.Effects, "insert effects")
	}
	m.App.Env, m.Relay.Env, m.Consumer.Env = env, env, env
	return m.WithDefaults(), cmp.Or(err, jsonErr)
}

// verdict is what a run has said about a draw.
type verdict struct {
	Verdict  properties.Verdict
	Violated []string
	// Evidence names the faults of the violations, or the reasons for unknown.
	Evidence []string
}

// whyWrong returns "" for the right verdict, and for unknown.
func (d draw) whyWrong(v verdict) string {
	switch {
	case v.Verdict == properties.Pass && d.Bug != NoBug:
		return "a broken outbox passes"
	case v.Verdict == properties.Fail && d.Bug == NoBug:
		return "a correct outbox fails"
	case slices.ContainsFunc(v.Violated, func(property string) bool { return !slices.Contains(d.Bug.symptom().violates, property) }):
		return "a broken outbox fails by the wrong property"
	}
	return ""
}

var errViolation = errors.New("the run has found a violation")

// judge lets the product test a draw, on the jobs that newRun provides. The run ends at its first violation, before any replay.
func (d draw) judge(ctx context.Context, dir string, newRun func(targets.Target, sweep.Options) (*sweep.Run, error)) (verdict, error) {
	target, err := d.target()
	if err != nil {
		return verdict{}, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	o := sweep.Options{Orders: 3, Quick: true, Faults: []faults.Kind{faults.Kill, faults.Cut}, TrialsPerBoot: d.trialsPerBoot(), OutputDir: dir, Log: slog.New(slog.DiscardHandler)}
	if d.HasOneOrder {
		o.Orders, o.Quick = 1, false
	}
	o.Progress = func(p sweep.Progress) {
		if p.Violations > p.Warnings {
			stop(errViolation)
		}
	}
	run, err := newRun(target, o)
	if err != nil {
		return verdict{}, err
	}
	v, err := d.runCells(ctx, run)
	if err != nil && errors.Is(context.Cause(ctx), errViolation) {
		v, err = verdictOf(run), nil
	}
	return v, errors.Join(err, run.Pool.StopAddedJobs())
}

func (d draw) runCells(ctx context.Context, run *sweep.Run) (verdict, error) {
	cells, err := d.chooseCells(ctx, run)
	if err == nil && d.UsesScheduler {
		cells, err = nil, run.RunCells(ctx, "sweep", cells)
	}
	v := verdictOf(run)
	for _, c := range cells {
		t, err := run.Worker(0).ExecuteCell(ctx, c)
		if err != nil {
			return v, err
		}
		if t.Judgement.Verdict == properties.Fail {
			// If the copies begin just as a trial ends, it shows their effects. Another must then show that they never end.
			if v = failureOf(t); d.Bug != ResendsWithNewIDs || slices.Contains(v.Violated, properties.ComesToRest) {
				return v, nil
			}
		}
		if t.AllFaultsFired() && t.Judgement.Verdict == properties.UnknownResult && v.Verdict != properties.Fail {
			v.Verdict, v.Evidence = properties.UnknownResult, append(v.Evidence, c.String(), t.WhyUnknown())
		}
	}
	return v, err
}

// chooseCells returns a part of the product's plan. A broken outbox gets every cell of the role whose faults show its bug.
func (d draw) chooseCells(ctx context.Context, run *sweep.Run) ([]plan.Cell, error) {
	names := []string{plan.RunStepwise}
	if d.UsesScheduler {
		names = append(names, plan.RunBatch)
	}
	if err := run.Recorder.RecordRuns(ctx, names...); err != nil {
		return nil, err
	}
	cells, err := run.Plan(ctx)
	cells = slices.DeleteFunc(cells, func(c plan.Cell) bool { return new(Job).WhyNotApplicable(c.Scenario) != "" })
	first := d.firstCellsOf(cells, d.CellSeed)
	cells = slices.DeleteFunc(cells, func(c plan.Cell) bool {
		isOfOtherRole := d.Bug != NoBug && !c.Fault.At.Link.Is(d.Bug.symptom().role)
		return isOfOtherRole || !strings.Contains(c.String(), d.OnlyCell)
	})
	if err == nil && len(cells) == 0 && d.OnlyCell != "" {
		return nil, fmt.Errorf("no cell's name contains %q", d.OnlyCell)
	}
	if d.Bug == NoBug && d.CellSeed != 0 {
		rand.New(rand.NewPCG(d.CellSeed, 0)).Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
		cells = cells[:min(len(cells), cellsOfCorrectOutbox)]
	}
	if d.Bug != GivesUp && d.Bug != ConsumerGivesUp { // the outages are the costly cells, and no other bug needs them
		slices.SortStableFunc(cells, func(a, b plan.Cell) int { return cmp.Compare(costOfOutage(a.Fault), costOfOutage(b.Fault)) })
	}
	return append(first, cells...), err
}

func costOfOutage(f faults.Fault) time.Duration {
	switch {
	case f.Do != faults.Cut:
		return 0
	case f.Lasts == faults.TheFirstRetries:
		return faults.ForMost
	case f.Lasts != "":
		return forEver
	}
	return f.For
}

func failureOf(t triage.Trial) verdict {
	v := verdict{Verdict: properties.Fail, Evidence: []string{t.Describe(plan.RunStepwise)}}
	for _, p := range t.Judgement.Results {
		if p.Claimed && len(p.Violations) > 0 {
			v.Violated, v.Evidence = append(v.Violated, p.Property), append(v.Evidence, p.Violations[0].Summary)
		}
	}
	return v
}

func verdictOf(run *sweep.Run) verdict {
	r := run.Findings.Result("")
	v := verdict{Verdict: r.Verdict, Evidence: r.Why}
	for _, p := range r.Properties {
		if p.Claimed && p.Verdict == properties.Fail {
			v.Violated = append(v.Violated, p.Name)
		}
		for _, violation := range p.Violations {
			v.Evidence = append(v.Evidence, fmt.Sprint(violation.Sighting))
		}
		v.Evidence = append(v.Evidence, p.Why...)
	}
	return v
}

// simulate judges a draw in virtual time. The function onTrial may be nil.
func (d draw) simulate(ctx context.Context, dir string, onTrial func(trial.Outcome)) (verdict, error) {
	var trialErr error
	job := &Job{Outbox: d.Outbox, Clock: &trial.ClockChoice{}, OnTrial: func(out trial.Outcome, err error) {
		if trialErr = cmp.Or(trialErr, err); onTrial != nil {
			onTrial(out)
		}
	}}
	v, err := d.judge(ctx, dir, func(target targets.Target, o sweep.Options) (*sweep.Run, error) {
		if job.Target = target; d.Machine.HasRealClock {
			job.Clock.UseRealClock("the draw asks for it")
		}
		return sweep.New(target, o, sweep.Servers{Broker: d.Broker, Clock: job.Clock, TempDir: dir}, &sweep.Pool{Jobs: []sweep.Job{job}}, time.Now()), nil
	})
	return v, cmp.Or(trialErr, err, job.EndSystem())
}
