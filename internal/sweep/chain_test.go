package sweep

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// losesAt answers with a loss in each trial that has a fault at the label. If onlyInChain is true, a
// trial of that cell alone passes.
func losesAt(label string, onlyInChain bool) func(call) answer {
	return func(c call) answer {
		for i, segment := range c.scenario.All() {
			if len(segment.Faults) > 0 && segment.Faults[0].At.Label == label && (i > 0 || !onlyInChain) {
				return loss(segment.Workload[0].Place.Order)
			}
		}
		return answer{}
	}
}

func TestCellsShareATrialUpToTheChainLength(t *testing.T) {
	r, job := newFakeRun(t, inOrder(answer{}))
	r.Options.MaxChainLength = 2
	wantEqual(t, "statuses", visit(t, r, killCells(t, "a", "b", "c")), report.Exercised, report.Exercised, report.Exercised)
	wantEqual(t, "trials", job.executed(), "a b", "c")
	if n := r.Result().Trials; n != 3 {
		t.Errorf("%d trials are counted, want one for each cell", n)
	}
}

func TestTheBlamedCellOfAChainGetsItsOwnTrial(t *testing.T) {
	r, job := newFakeRun(t, losesAt("b", false))
	wantEqual(t, "statuses", visit(t, r, killCells(t, "a", "b", "c")), report.Exercised, report.Violated, report.Exercised)
	wantEqual(t, "trials", job.executed(), "a b c", "b", "a c")
	if violations, _ := r.Findings.Counts(); violations != 1 {
		t.Errorf("%d violations, want only that of the cell", violations)
	}
}

func TestAViolationThatOnlyAChainShowsIsReported(t *testing.T) {
	r, _ := newFakeRun(t, losesAt("b", true))
	wantEqual(t, "statuses", visit(t, r, killCells(t, "a", "b", "c")), report.Exercised, report.Exercised, report.Exercised)
	if result := r.Result(); result.Verdict != properties.Fail || len(result.Properties[0].Violations) != 1 {
		t.Errorf("the verdict is %s: %+v", result.Verdict, result.Properties)
	}
}

// unknownInChains answers a chain with an unknown verdict, after it has called do.
func unknownInChains(do func()) func(call) answer {
	return func(c call) answer {
		if len(c.scenario.Segments) == 0 {
			return answer{}
		}
		do()
		return unknown("segment 3 did not drain")
	}
}

// With time left, the cells of a chain with an unknown verdict get trials of their own. If the time
// ends before their turn, the run reports the chain's reason.
func TestAnUnknownChainOutlastsTheBudget(t *testing.T) {
	for budget, want := range map[time.Duration][]string{time.Hour: {"a b", "a", "b"}, time.Second: {"a b"}} {
		r, job := newFakeRun(t, nil)
		job.answer = unknownInChains(func() { r.Budget = NewBudget(budget, time.Now().Add(-time.Minute)) })
		visit(t, r, killCells(t, "a", "b"))
		wantEqual(t, "trials", job.executed(), want...)
		if why := r.Findings.Result("").Why; len(why) != map[time.Duration]int{time.Second: 1}[budget] {
			t.Errorf("with a budget of %v the reasons are %v", budget, why)
		}
	}
}

// The beginning of a chain is judged without its final readings.
func TestADoubtAtTheEndOfAChainCreditsNoCell(t *testing.T) {
	passes := func([]properties.Event) properties.Judgement { return properties.Judgement{Verdict: properties.Pass} }
	for drained, want := range map[int][]int{4: {0, 1}, 5: nil} {
		chain := chainResult{cellIndexBySegment: []int{0, 1, 2, 3}}
		chain.Scenario.Segments, chain.DrainedSegmentCount = make([]scenario.Segment, 4), drained
		chain.Judgement.Verdict = properties.UnknownResult
		passed, _ := chain.sortCells(passes, func(string) bool { return false })
		wantEqual(t, "the passed cells", passed, want...)
	}
}

// A slow start says nothing about the cells, so they stay in a chain. If that happens again, chains do not work here.
func TestAChainThatEndsBeforeItsFirstCellIsTriedAgain(t *testing.T) {
	for ends, want := range map[int][]string{1: {"", "a", "b c d"}, 9: {"", "a", "", "b", "c", "d"}} {
		r, job := newFakeRun(t, func(c call) answer {
			if len(c.scenario.AllFaults()) == 0 {
				return unknown("the app did not answer")
			}
			return answer{}
		})
		job.chainsThatEndAtOnce = ends
		wantEqual(t, "statuses", visit(t, r, killCells(t, "a", "b", "c", "d")), report.Exercised, report.Exercised, report.Exercised, report.Exercised)
		wantEqual(t, "trials", job.executed(), want...)
	}
}

// Once a bug is proven, a chain waits less. What only such a chain shows must recur with the full waits.
func TestAChainWithShortWaitsProvesNothingNew(t *testing.T) {
	for recurs, want := range map[bool]int{true: 2, false: 1} {
		r, job := newFakeRun(t, losesAt("a", false))
		r.Findings.TriagedPerRole = 1
		visit(t, r, killCells(t, "a"))
		job.calls, job.answer = nil, func(c call) answer {
			if !c.options.IsRecheck && !recurs {
				return answer{}
			}
			return losesAt("c", true)(c)
		}
		visit(t, r, killCells(t, "b", "c"))
		wantEqual(t, "trials with full waits", job.executed(), "b c")
		if p := r.Result().Properties[0]; !job.calls[0].options.IsRecheck || len(p.Violations)+len(p.More) != want {
			t.Errorf("the loss recurs: %t; the trials %q found %+v", recurs, describeCalls(job.calls), p)
		}
	}
}

func TestAnInterruptedChainCountsWhatItHasTried(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	r, job := newFakeRun(t, func(call) answer { interrupt(); return answer{} })
	job.endsChainAt = "d"
	shown := 0
	r.Options.Progress = func(p Progress) { shown = p.Done }
	err := r.RunCells(ctx, phaseSweep, killCells(t, "a", "b", "c", "d", "e"))
	if tried := r.Result().Points.Exercised; err == nil || tried != 2 || shown != 2 {
		t.Errorf("the report counts %d cells, and the progress %d (%v)", tried, shown, err)
	}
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
