package doctor

import (
	"context"
	"runtime"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// measureFaultFreeRuns executes the fault-free runs and times them.
func (x *examiner) measureFaultFreeRuns(ctx context.Context, r *sweep.Run) error {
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
	pace.AckWait = x.examination.Pace.AckWait
	if result.Trials > 0 {
		pace.Trial = took * time.Duration(len(r.Pool.Jobs)) / time.Duration(result.Trials)
	}
	result.Hops, result.Path = r.Path()
	x.examination.Result, x.examination.Pace = &result, &pace
	if result.Verdict == properties.Pass {
		x.meter.measureIdleInNextTrial()
		if err := measureDelayAfterRelayKill(ctx, r, &pace); err != nil {
			return err
		}
		x.estimateBothDepths(r)
	}
	x.examination.Advice = pace.Advice(x.target.Manifest)
	return nil
}

// estimateBothDepths plans a quick run and a whole sweep from the run's recordings, and estimates both.
func (x *examiner) estimateBothDepths(r *sweep.Run) {
	model := costModel{target: x.target, costs: measuredCosts(x.meter.trials(), *x.examination.Pace)}
	model.job, model.leaseTime = x.jobCost, leaseTime(*x.examination.Pace, x.target.Manifest)
	jobs := x.jobs
	jobs.CanAdd = jobs.CanAdd && runtime.GOOS == "linux"
	estimate := func(quick bool) *Estimate {
		r.Options.Quick = quick
		planned := plannedRun{faultFreeRuns: r.FaultFreeRuns(), cells: r.PlannedCells(), isQuick: quick}
		if r.SystemUse() == trial.ReuseSystem && len(r.Recorder.Recordings) > 0 {
			planned.standing = standingOf(r.Recorder.Recordings[0].History)
		}
		planned.getsSecondFaults = r.NewSecondFaults(planned.cells).GetsSecondFaults
		return model.estimate(planned, jobs, runtime.GOMAXPROCS(0))
	}
	x.examination.QuickEstimate = estimate(true)
	x.examination.Estimate = estimate(false)
}

// measureDelayAfterRelayKill kills the relay once, just before a publish, and measures how long the event is delayed. A
// fault-free run cannot show how long a dead relay keeps its rows locked. A violation in this trial is not
// reported, because the sweep will find it.
func measureDelayAfterRelayKill(ctx context.Context, r *sweep.Run, pace *diagnosis.Pace) error {
	s := oneOrderScenario(r.Target)
	s.CountOnlyEvents = r.Target.Event.ExcludesMessages()
	s.Faults = []faults.Fault{{Do: faults.Kill, At: &faults.Point{Link: diagnosis.PublisherRole(r.Target.Manifest).Instance(0).To(faults.Broker), Label: string(label.Publish), N: 1, Moment: faults.Before}}}
	if r.Target.Handlers != nil { // the write of the first effect stands for the publish
		sites := plan.NewLocator(r.Recorder.Recordings[0], plan.Options{}).Sites(plan.FirstPublish)
		if len(sites) == 0 {
			return nil
		}
		point, _ := sites[0].Point("", true, false) // the anchor's own moment always exists
		s.Faults[0].At = &point
	}
	r.ReportProgress("killing a relay", 0, 1)
	t, err := r.Worker(0).Execute(ctx, s, trial.Options{})
	if err != nil {
		return err
	}
	pace.AddRecovery(t.History, t.Judgement)
	return nil
}
