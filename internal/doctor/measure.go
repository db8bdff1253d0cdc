package doctor

import (
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Estimate is roughly how long a sweep will take.
type Estimate struct {
	// Cells is the number of cells of the recorded runs. Some cells share a trial, so there are
	// fewer Trials. Second faults are not included, because only the sweep shows them.
	Cells  int `json:"cells"`
	Trials int `json:"trials"`
	// Jobs is how many trials run side by side.
	Jobs int `json:"jobs"`
	// Least assumes one processor for each job. Most assumes the processors of this machine.
	Least time.Duration `json:"least_ns"`
	Most  time.Duration `json:"most_ns"`
}

// measure executes the fault-free runs and times them.
func (x *examiner) measure(ctx context.Context, r *sweep.Run) error {
	start := time.Now()
	result, err := r.Execute(ctx)
	took := time.Since(start)
	if err != nil {
		return err
	}
	var histories [][]properties.Event
	for _, rec := range r.Recorder.Recordings {
		histories = append(histories, rec.History)
	}
	pace := diagnosis.MeasurePace(histories)
	pace.AckWait = x.out.Pace.AckWait
	if result.Trials > 0 {
		pace.Trial = took * time.Duration(len(r.Pool.Jobs)) / time.Duration(result.Trials)
	}
	x.out.Result, x.out.Pace = &result, &pace
	if result.Verdict == properties.Pass {
		x.out.Estimate = estimate(r.PlannedTrials(), pace, x.jobs)
		err = measureLease(ctx, r, &pace)
	}
	x.out.Advice = pace.Advice(x.target.Manifest)
	return err
}

// estimate adds up the time for the trials of a sweep. Every trial takes as long as a recorded one.
// A single cell adds the restart of a killed process. Each cell of a chain adds an order and a restart.
func estimate(trials [][]plan.Cell, pace diagnosis.Pace, jobs int) *Estimate {
	e := &Estimate{Trials: len(trials), Jobs: jobs}
	var restart, total time.Duration
	for _, d := range pace.Starts {
		restart = max(restart, d)
	}
	for _, cells := range trials {
		if e.Cells += len(cells); len(cells) == 1 {
			total += pace.Trial + restart + cells[0].Fault.For + cells[0].Fault.Later
		} else {
			total += pace.Trial + time.Duration(len(cells))*(pace.Order*3/2+restart)
		}
	}
	e.Least, e.Most = total/time.Duration(jobs), total/time.Duration(min(jobs, runtime.NumCPU()))
	return e
}

// measureLease kills the relay once, just before it publishes, and measures how long the event then
// takes. No fault-free run shows how long a dead relay keeps its rows locked. Any violation in this
// trial is left for the sweep to find.
func measureLease(ctx context.Context, r *sweep.Run, pace *diagnosis.Pace) error {
	publisher := faults.Relay
	if r.Target.Relay.InApp {
		publisher = faults.App
	}
	s := oneOrder(r.Target)
	s.Faults = []faults.Fault{{Do: faults.Kill, At: &faults.Point{Link: publisher.Instance(0).To(faults.Broker), Label: string(label.Publish), N: 1, Moment: faults.Before}}}
	r.ReportProgress("killing a relay", 0, 1)
	t, err := r.Worker(0).Execute(ctx, s, trial.Options{})
	if err != nil {
		return err
	}
	pace.Return, pace.Restart = diagnosis.RecoveryTimes(t.History)
	pace.Stranded = slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) bool {
		return p.Property == properties.NoLostEvent && p.Verdict == properties.Fail
	})
	return nil
}
