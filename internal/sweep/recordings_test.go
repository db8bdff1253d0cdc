package sweep

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// newThreeOrderRun returns a run whose fault-free runs return the stored histories of a reference with three orders.
// All other trials pass.
func newThreeOrderRun(t *testing.T, dir string, relays int) (*Run, *fakeJob) {
	t.Helper()
	r, job := newFakeRun(t, nil)
	r.Options.Orders, r.Target.App.Abort, r.Target.Relay.Replicas = 3, true, relays
	r.Target.Committed, r.Target.Event.Order, r.Target.Event.ID = "SELECT ref FROM orders", "json:ref", "json:id"
	job.answer = func(c call) answer {
		for _, run := range plan.Runs(TargetShape(r.Target, 3)) {
			if reflect.DeepEqual(run.Scenario, c.scenario) {
				return answer{recorded: storedHistory(t, dir, run.Name)}
			}
		}
		return answer{}
	}
	return r, job
}

// trialKinds has one letter for each trial: r for a recording, and f for a trial with faults.
func trialKinds(job *fakeJob) string {
	var kinds strings.Builder
	for _, labels := range job.executed() {
		if labels == "" {
			kinds.WriteByte('r')
		} else {
			kinds.WriteByte('f')
		}
	}
	return kinds.String()
}

func TestFaultsBeginAfterTheFirstRecording(t *testing.T) {
	r, job := newThreeOrderRun(t, "polling", 2)
	result := execute(t, r)
	if kinds := trialKinds(job); !strings.HasPrefix(kinds, "rfffffrfrfrfrfrfrfrfrff") || strings.Count(kinds, "r") != len(r.FaultFreeRuns())+1 { // the last is the contest
		t.Errorf("the trials are %s", kinds)
	}
	if p := result.Points; result.Verdict != properties.Pass || p.Exercised+p.NotApplicable != p.Total || result.Quick != nil || result.RunsNotRecorded != nil {
		t.Errorf("%s: %+v, %v, %v", result.Verdict, p, result.Quick, result.RunsNotRecorded)
	}
	var runs []string
	for _, row := range result.Matrix {
		if row.After == "" {
			runs = append(runs, row.Run)
		}
	}
	wantEqual(t, "runs of the matrix", slices.Compact(runs), plan.RunStepwise, plan.RunReplicas, plan.RunBatch, plan.RunOverlap)
}

// The cells are the same whether the runs are recorded before the sweep or among its cells.
func TestTheTimeOfARecordingDoesNotChangeItsCells(t *testing.T) {
	early, _ := newThreeOrderRun(t, "polling", 2)
	if err := early.Recorder.RecordAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	late, _ := newThreeOrderRun(t, "polling", 2)
	if a, b := execute(t, early), execute(t, late); a.Points.Exercised == 0 || !reflect.DeepEqual(a.Matrix, b.Matrix) {
		t.Errorf("the matrices differ: %+v and %+v", a.Points, b.Points)
	}
}

// Without the batch run, a cell could not tell that an order has lost one of its events.
func TestOrdersWithSeveralEventsWaitForTheBatchRun(t *testing.T) {
	for events, want := range map[int]string{2: "rrf", 1: "rff"} {
		r, job := newThreeOrderRun(t, "cdc-orders", 1)
		r.Options.Faults, r.Baselines.eventsPerOrder.maxEvents = []faults.Kind{faults.Kill}, events
		if execute(t, r); !strings.HasPrefix(trialKinds(job), want) {
			t.Errorf("with %d events for an order, the trials are %s, want %s first", events, trialKinds(job), want)
		}
	}
}

func TestTheBudgetEndsTheRecordingsToo(t *testing.T) {
	r, job := newThreeOrderRun(t, "polling", 2)
	recorded := job.answer
	job.answer = func(c call) answer {
		if len(c.scenario.AllFaults()) > 0 {
			r.Budget = NewBudget(time.Nanosecond, time.Now().Add(-time.Second))
		}
		return recorded(c)
	}
	result := execute(t, r)
	if kinds := trialKinds(job); kinds != "rf" || result.Verdict != properties.UnknownResult || len(result.Why) > 0 {
		t.Errorf("%s after the trials %s: %q", result.Verdict, kinds, result.Why)
	}
	wantEqual(t, "runs that were not recorded", result.RunsNotRecorded, namesOf(r.FaultFreeRuns())[1:]...)
	if result.WhyNotRecorded != report.ReasonBudget {
		t.Errorf("the reason is %q", result.WhyNotRecorded)
	}
}

func TestABudgetThatEndsBeforeTheFirstRecordingSaysSo(t *testing.T) {
	r, job := newThreeOrderRun(t, "polling", 2)
	r.Options.Budget, r.startedAt = time.Second, time.Now().Add(-time.Minute)
	result := execute(t, r)
	if why := strings.Join(result.Why, "\n"); len(job.calls) > 0 || result.Verdict != properties.UnknownResult || !strings.Contains(why, "the first fault-free run had not finished") {
		t.Errorf("%s after %d trials: %s", result.Verdict, len(job.calls), why)
	}
}

func TestOnlyARunThatProvesAnOverdueEventReportsAnOverrun(t *testing.T) {
	for _, overdue := range []bool{true, false} {
		r, job := newThreeOrderRun(t, "polling", 2)
		recorded := job.answer
		job.answer = func(c call) answer {
			if len(c.scenario.AllFaults()) > 0 {
				r.Budget = NewBudget(time.Second, time.Now().Add(-time.Minute))
				c.options.ShouldGiveUp(overdue)
			}
			return recorded(c)
		}
		notes := strings.Join(noteTexts(execute(t, r).Notes), "\n")
		if strings.Contains(notes, "beyond its budget of 1s") != overdue {
			t.Errorf("an event was overdue: %t, and the notes are %q", overdue, notes)
		}
	}
}

func TestAQuickRunPassesAndCountsWhatItLeft(t *testing.T) {
	r, job := newThreeOrderRun(t, "polling", 2)
	r.Options.Quick = true
	result := execute(t, r)
	if p := result.Points; result.Verdict != properties.Pass || p.Exercised != p.Total || result.Quick == nil || result.Quick.CellsLeft < 3*p.Total {
		t.Errorf("%s: %+v, %+v, %q", result.Verdict, p, result.Quick, result.Why)
	}
	if kinds := trialKinds(job); strings.Count(kinds, "r") != 4 || strings.Count(kinds, "f") != result.Points.Total {
		t.Errorf("the trials are %s", kinds)
	}
	whole, _ := newThreeOrderRun(t, "polling", 2)
	whole.Options.Shard = report.Shard{Index: 1, Of: 100}
	if execute(t, whole).PlanDigest == result.PlanDigest {
		t.Error("the shards of a quick run and of a whole sweep could be merged")
	}
}

func TestAConcurrentConsumerThatALaterRunShowsStillGetsItsRace(t *testing.T) {
	race := killCells(t, "race")
	for dir, want := range map[string]int{"polling": 1, "": 0} {
		r, _ := newFakeRun(t, nil)
		seconds := r.NewSecondFaults(nil)
		seconds.concurrentDuplicateRace = race
		var batch plan.Recording
		if dir != "" {
			batch.History = storedHistory(t, dir, plan.RunBatch)
		}
		if got := len(seconds.addRun(batch, nil)) + len(seconds.addRun(batch, nil)); got != want {
			t.Errorf("the recording %q released %d cells, want %d", dir, got, want)
		}
	}
}

// crowdedJob is a fake job on which the batch run fails while another trial runs, or always.
type crowdedJob struct {
	*fakeJob
	running, batchCount *atomic.Int32
	failsAlone          bool
}

func (j crowdedJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, o trial.Options) (trial.Outcome, error) {
	j.running.Add(1)
	defer j.running.Add(-1)
	time.Sleep(time.Second) // in virtual time, so that the trials of both jobs overlap
	if s.Pace == scenario.Batch && len(s.AllFaults()) == 0 {
		if j.batchCount.Add(1); j.failsAlone || j.running.Load() > 1 {
			return trial.Outcome{}, &trial.TargetError{What: "did not answer"}
		}
	}
	time.Sleep(time.Second)
	return j.fakeJob.Execute(ctx, s, b, o)
}

func TestARecordingThatFailsOnABusyMachineIsRetriedAlone(t *testing.T) {
	for _, failsAlone := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r, fake := newThreeOrderRun(t, "polling", 2)
			job := crowdedJob{fake, &atomic.Int32{}, &atomic.Int32{}, failsAlone}
			r.Options.Quick, r.Pool.Jobs = true, []Job{job, job}
			result, err := r.Execute(t.Context())
			if (err != nil) != failsAlone || (result.Verdict == properties.Pass) == failsAlone || job.batchCount.Load() != 2 {
				t.Errorf("the run also fails alone: %t; %s after %d tries: %v", failsAlone, result.Verdict, job.batchCount.Load(), err)
			}
		})
	}
}

func TestAQuickRunReplaysOneViolationOfARole(t *testing.T) {
	for quick, want := range map[bool]int{true: 1, false: 3} {
		base, job := newFakeRun(t, inOrder(loss("o1")))
		base.Options.Quick = quick
		r := New(base.Target, base.Options, base.Servers, base.Pool, time.Now())
		r.judgeHistory = job.judge
		wantEqual(t, "statuses", visit(t, r, killCells(t, "a", "b", "c")), report.Violated, report.Violated, report.Violated)
		if p := r.Result().Properties[0]; len(p.Violations) != want || len(p.More) != 3-want {
			t.Errorf("quick: %t; %d violations were replayed, and %d only listed", quick, len(p.Violations), len(p.More))
		}
	}
}

func TestACellIsViolatedEvenIfItsReplaysAreInterrupted(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	r, _ := newFakeRun(t, func(c call) answer {
		if c.options.IsRecheck {
			interrupt()
			return answer{err: context.Canceled}
		}
		return loss("o1")
	})
	cells := killCells(t, "a")
	if err := r.RunCells(ctx, phaseSweep, cells); err == nil || r.coverage.cellByName[cells[0].String()].Status != report.Violated {
		t.Errorf("the cell is %s after the error %v", r.coverage.cellByName[cells[0].String()].Status, err)
	}
}
