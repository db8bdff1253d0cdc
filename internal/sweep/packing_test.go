package sweep

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

func withStartCost(r *Run, cost time.Duration) {
	r.Options.Quick, r.Pool.HasFixedSize = true, true
	r.Pool.Starts = func() (int, time.Duration) { return 0, cost }
}

// withLeaders returns the cells of [killCells], of which those with the given labels need empty tables.
func withLeaders(t *testing.T, all, leaders string) []plan.Cell {
	t.Helper()
	cells := killCells(t, strings.Fields(all)...)
	for i, c := range cells {
		if strings.Contains(leaders, c.Fault.At.Label) {
			cells[i].Segment, cells[i].MayLeadChain = nil, true
		}
	}
	return cells
}

func TestCostlyStartsChangeTheTrialsAndNotTheCells(t *testing.T) {
	var matrices [][]report.Row
	for cost, want := range map[time.Duration]int{costlyStartTime: 3, costlyStartTime - 1: 10} {
		r, job := newThreeOrderRun(t, "polling-in-order", 1)
		withStartCost(r, cost)
		result := execute(t, r)
		if kinds := trialKinds(job); result.Verdict != properties.Pass || strings.Count(kinds, "f") != want {
			t.Errorf("with starts of %v the verdict is %s after the trials %s, want %d with faults", cost, result.Verdict, kinds, want)
		}
		matrices = append(matrices, result.Matrix)
	}
	if !reflect.DeepEqual(matrices[0], matrices[1]) {
		t.Errorf("the cells differ:\n%+v\n%+v", matrices[0], matrices[1])
	}
}

func TestLeadersShareTheOtherCells(t *testing.T) {
	r, job := newFakeRun(t, inOrder(answer{}))
	statuses := visit(t, r, withLeaders(t, "a b x c y d", "x y"))
	wantEqual(t, "statuses", slices.Compact(statuses), report.Exercised)
	wantEqual(t, "trials", job.executed(), "x a c", "y b d")
}

func TestOutagesEndTheirChain(t *testing.T) {
	r, job := newFakeRun(t, inOrder(answer{}))
	cells := withLeaders(t, "long short a x", "x")
	cells[0].Fault.Do, cells[0].Fault.Lasts = faults.Cut, faults.TheFirstRetries
	cells[0].Segment.Faults[0] = cells[0].Fault
	cells[1].Fault.Do, cells[1].Fault.For = faults.Cut, time.Second
	visit(t, r, cells)
	wantEqual(t, "trials", job.executed(), "x a short long")
}

func TestALeaderThatFailsAtOnceNeedsNoSecondTrial(t *testing.T) {
	r, job := newFakeRun(t, losesAt("x", false))
	job.chainsThatEndAtOnce = 1
	wantEqual(t, "statuses", visit(t, r, withLeaders(t, "x a b", "x")), report.Violated, report.Exercised, report.Exercised)
	wantEqual(t, "trials", job.executed(), "x", "a b")
}

func TestTheBlameInAChainWithALeader(t *testing.T) {
	for failing, want := range map[string][]string{"x": {"x a b", "x", "a b"}, "a": {"x a b", "a", "x b"}} {
		r, job := newFakeRun(t, losesAt(failing, false))
		cells := withLeaders(t, "x a b", "x")
		for i, status := range visit(t, r, cells) {
			if (status == report.Violated) != (cells[i].Fault.At.Label == failing) {
				t.Errorf("%s fails, and %s is %s", failing, cells[i], status)
			}
		}
		wantEqual(t, "trials", job.executed(), want...)
	}
}

// Without the leader's flag, the cells of a chain with an unknown verdict would share a trial again, for ever.
func TestAnUnknownChainWithALeaderFallsApart(t *testing.T) {
	r, job := newFakeRun(t, unknownInChains(func() {}))
	visit(t, r, withLeaders(t, "x a b", "x"))
	wantEqual(t, "trials", job.executed(), "x a b", "x", "a", "b")
}

func TestTheViolationOfAChainIsPrintedBeforeItsCellRunsAlone(t *testing.T) {
	r, job := newFakeRun(t, losesAt("b", false))
	var lines []string
	r.Options.Progress = func(p Progress) {
		if p.Found != "" {
			lines = append(lines, fmt.Sprintf("%s, after %d", p.Found, len(job.calls)))
		}
	}
	visit(t, r, killCells(t, "a", "b"))
	wantEqual(t, "lines", lines, "violation of no-lost-event: lost, after 1")
}

func TestBatchCellsKeepTheirChainIfABatchHasOtherEvents(t *testing.T) {
	r, _ := newThreeOrderRun(t, "polling-in-order", 1)
	withStartCost(r, costlyStartTime)
	execute(t, r)
	wasAlike := r.isBatchLikeStepwise()
	batch, _ := r.Recorder.recordingOfRun(plan.RunBatch)
	merged := properties.BaselineOf(batch.History)
	merged.Apart = false
	r.Baselines.setBaseline(batch.Run.Scenario, merged)
	if !wasAlike || r.isBatchLikeStepwise() {
		t.Errorf("the runs are alike: %t, and with merged events: %t", wasAlike, r.isBatchLikeStepwise())
	}
}
