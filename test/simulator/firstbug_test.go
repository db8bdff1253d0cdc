package simulator

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// quickRun is the quick plan of an ordinary outbox, of which only the stepwise run has been executed.
type quickRun struct {
	*sweep.Run
	cells      []plan.Cell
	trialCount int
}

func planQuickRun(t *testing.T, bug Bug, dir string, watchers ...func(sweep.Progress)) *quickRun {
	t.Helper()
	d, r := ordinaryDraw(), &quickRun{}
	if d.Bug = bug; bug == LeaseNeverEnds {
		d.Lease, d.LeaseTime = LeaseInRow, time.Minute
	}
	target, err := d.target()
	if err != nil {
		t.Fatal(err)
	}
	job := &Job{Outbox: d.Outbox, Target: target, Clock: &trial.ClockChoice{}, OnTrial: func(trial.Outcome, error) { r.trialCount++ }}
	t.Cleanup(func() { _ = job.EndSystem() })
	o := sweep.Options{Orders: 3, Quick: true, Faults: []faults.Kind{faults.Kill, faults.Cut}, SkipShrinking: true, OutputDir: dir, Log: slog.New(slog.DiscardHandler)}
	for _, watch := range watchers {
		o.Progress = watch
	}
	r.Run = sweep.New(target, o, sweep.Servers{Broker: d.Broker, Clock: job.Clock, TempDir: dir}, &sweep.Pool{Jobs: []sweep.Job{job}}, time.Now())
	if err := r.Recorder.RecordRuns(t.Context(), plan.RunStepwise); err != nil {
		t.Fatal(err)
	}
	if r.cells, err = r.Plan(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.cells, r.trialCount = slices.DeleteFunc(r.cells, func(c plan.Cell) bool { return job.WhyNotApplicable(c.Scenario) != "" }), 0
	return r
}

func (r *quickRun) test(t *testing.T, cells ...plan.Cell) report.Result {
	t.Helper()
	if err := r.RunCells(t.Context(), "sweep", cells); err != nil {
		t.Fatal(err)
	}
	return r.Result()
}

func TestSimulatedSuspectsFailAtTheFirstCellWithOneOrder(t *testing.T) {
	for _, bug := range []Bug{OutboxRowApart, MarksBeforePublish, LeaseNeverEnds, AcksBeforeEffect} {
		r := planQuickRun(t, bug, t.TempDir())
		first := r.cells[0]
		if result := r.test(t, first); result.Verdict != properties.Fail || first.Fault.Do != faults.Kill || len(first.Scenario.Workload) != 1 {
			t.Errorf("%s: %s after %s, with %d steps", bug, result.Verdict, first, len(first.Scenario.Workload))
		}
	}
	if r := planQuickRun(t, NoBug, t.TempDir()); slices.ContainsFunc(r.cells, plan.Cell.IsSuspect) {
		t.Errorf("a correct outbox has the suspect %s", r.cells[0])
	}
}

func failedCells(r report.Result) (names []string) {
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			if c.Status == report.Violated {
				names = append(names, c.Fault+" "+row.Exchange+" "+c.Moment)
			}
		}
	}
	for _, p := range r.Properties { // a list of known failures depends on these
		for _, s := range p.Seen {
			names = append(names, s.Fault+": "+s.Cause)
		}
	}
	slices.Sort(names)
	return names
}

func TestSimulatedStandingSystemsBlameTheSameCellsAsBoots(t *testing.T) {
	for _, bug := range []Bug{MarksBeforePublish, AcksBeforeEffect, NoDeduplication, LeaseNeverEnds} {
		standing, booted := planQuickRun(t, bug, t.TempDir()), planQuickRun(t, bug, t.TempDir())
		booted.Options.TrialsPerBoot = 1
		got, want := failedCells(standing.test(t, standing.cells...)), failedCells(booted.test(t, booted.cells...))
		if len(want) < 2 || !slices.Equal(got, want) {
			t.Errorf("%s: a standing system blames %q, and boots %q", bug, got, want)
		}
	}
}

func TestSimulatedFailuresComeFirstAfterTheFix(t *testing.T) {
	dir := t.TempDir()
	usual, broken := planQuickRun(t, NoBug, dir), planQuickRun(t, NoDeduplication, dir)
	broken.test(t, slices.DeleteFunc(broken.cells, func(c plan.Cell) bool { return !c.Fault.At.Link.Is(faults.Consumer) })...)
	fixed := planQuickRun(t, NoBug, dir)
	if usual.cells[0].Fault.At.Link.Is(faults.Consumer) || !fixed.cells[0].Fault.At.Link.Is(faults.Consumer) || len(fixed.cells) != len(usual.cells) {
		t.Errorf("the plan begins with %s, and after the failure with %s", usual.cells[0], fixed.cells[0])
	}
}

func TestSimulatedOutagesGiveWayToAPlainFault(t *testing.T) {
	r := planQuickRun(t, MarksBeforePublish, t.TempDir())
	outage := r.cells[slices.IndexFunc(r.cells, func(c plan.Cell) bool { return c.Fault.Do == faults.Cut && c.Fault.DurationText() != "" })]
	for _, c := range []plan.Cell{outage, r.cells[0]} {
		if bugs := report.Bugs(r.test(t, c)); len(bugs) != 1 || !strings.HasPrefix(bugs[0].Fault, string(c.Fault.Do)) {
			t.Errorf("after %s the bugs are %+v", c, bugs)
		}
	}
}
