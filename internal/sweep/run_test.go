package sweep

import (
	"compress/gzip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// storedHistory reads a history of the reference that the tests of package plan keep.
func storedHistory(t *testing.T, dir, name string) []properties.Event {
	t.Helper()
	file, err := os.Open(filepath.Join("plan", "testdata", dir, name+".history.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	events, err := properties.Read(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	return events
}

// newRecordedRun returns a run of one order whose fault-free runs return the stored histories of
// the reference. All other trials get the given answer.
func newRecordedRun(t *testing.T, faulted func(call) answer) (*Run, *fakeJob) {
	t.Helper()
	r, job := newFakeRun(t, nil)
	r.Target.App.Abort, r.Target.Relay.Replicas = true, 2
	r.Options.Faults, r.Options.PointFilter = []faults.Kind{faults.Kill}, "relay.0/"
	job.answer = func(c call) answer {
		for _, run := range plan.Runs(TargetShape(r.Target, 1)) {
			if reflect.DeepEqual(run.Scenario, c.scenario) {
				return answer{recorded: storedHistory(t, "polling-one-order", run.Name)}
			}
		}
		return faulted(c)
	}
	return r, job
}

func execute(t *testing.T, r *Run) report.Result {
	t.Helper()
	result, err := r.Execute(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestARunGoesThroughItsPhases(t *testing.T) {
	r, _ := newRecordedRun(t, inOrder(answer{}))
	var phases []string
	r.Options.StopAtFirst, r.Options.ExploreTrials = true, 3
	r.Options.Progress = func(p Progress) { phases = append(phases, p.Phase) }
	result := execute(t, r)
	wantEqual(t, "phases", slices.Compact(phases), "recording", "sweep", "explore")
	if p := result.Points; result.Verdict != properties.Pass || p.Exercised == 0 || p.Exercised+p.NotApplicable != p.Total || result.Explored.Trials != 3 {
		t.Errorf("%s: %+v, %+v, %v", result.Verdict, p, result.Explored, result.Why)
	}
}

func TestAFailureInALikelyCellEndsTheRecording(t *testing.T) {
	r, _ := newRecordedRun(t, inOrder(loss("o1")))
	r.Options.StopAtFirst = true
	if result := execute(t, r); result.Verdict != properties.Fail || len(r.Recorder.Recordings) != 1 {
		t.Errorf("%s after %d recordings", result.Verdict, len(r.Recorder.Recordings))
	}
}

func TestNoFaultIsInjectedIntoATargetThatFailsWithoutOne(t *testing.T) {
	r, job := newFakeRun(t, inOrder(loss("o1")))
	if result := execute(t, r); result.Verdict != properties.Fail || strings.Join(job.executed(), "") != "" {
		t.Errorf("%s after the faults %q", result.Verdict, job.executed())
	}
}

func TestShardsShareTheCells(t *testing.T) {
	exercised := func(shard report.Shard) int {
		r, _ := newRecordedRun(t, inOrder(answer{}))
		r.Options.Shard = shard
		return execute(t, r).Points.Exercised
	}
	if all, first, second := exercised(report.Shard{}), exercised(report.Shard{Index: 1, Of: 2}), exercised(report.Shard{Index: 2, Of: 2}); first == 0 || second == 0 || first+second != all {
		t.Errorf("the shards visit %d and %d of %d cells", first, second, all)
	}
}

func TestAHazardIsFollowedUpBeforeTheOtherCells(t *testing.T) {
	stepwise := storedHistory(t, "polling-one-order", plan.RunStepwise)
	publish := slices.IndexFunc(stepwise, func(e properties.Event) bool { return e.Wire != nil && label.Of(e.Wire.Label) == label.Publish })
	hazard := answer{events: stepwise, judgement: properties.Judgement{Results: []properties.Result{
		{Property: properties.PositionNeverPassesDelivery, Violations: []properties.Violation{{EventID: stepwise[publish].Wire.Carried()[0].EventID}}},
	}}}
	for depth, want := range map[int][]string{DepthLikely: {"a", "publish", "publish publish", "a publish", "b"}, DepthSingle: {"a", "b"}} {
		r, job := newFakeRun(t, inOrder(hazard, answer{}))
		r.Options.Depth = depth
		visit(t, r, killCells(t, "a", "b"))
		wantEqual(t, "trials", job.executed(), want...)
	}
}

func TestTheRecoveryOfAFirstFaultGetsSecondFaults(t *testing.T) {
	s := parse(t, oneOrder+`faults: [{at: 'relay.0/broker "publish" #1 unanswered', do: cut}]`)
	first := plan.Cell{RunName: plan.RunStepwise, Fault: s.Faults[0], Scenario: s}
	r, job := newFakeRun(t, inOrder(answer{recorded: storedHistory(t, "polling", "fault-cut-publish")}, answer{}))
	r.coverage.addPlannedCells(first)
	seconds := r.NewSecondFaults(nil)
	seconds.addRun(plan.Recording{Run: plan.Run{Name: plan.RunStepwise}}, []plan.Cell{first})
	if err := newScheduler(r, phaseSweep, []plan.Cell{first}, seconds).runAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	later := job.calls[1:]
	if len(later) == 0 || len(later) > MaxSecondFaults || slices.ContainsFunc(later, func(c call) bool { return len(c.scenario.Faults) != 2 }) {
		t.Errorf("the trials are %q", job.executed())
	}
}
