package triage

import (
	"context"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// limitedExecutor gives up every trial after the first few.
type limitedExecutor struct {
	*fakeExecutor
	allowed int
}

func (e limitedExecutor) Execute(ctx context.Context, s scenario.Scenario, o trial.Options) (Trial, error) {
	if e.budgetSpent = e.executions == e.allowed; e.budgetSpent {
		return Trial{}, trial.ErrGivenUp
	}
	return e.fakeExecutor.Execute(ctx, s, o)
}

func (e limitedExecutor) RunInParallel(ctx context.Context, n int, do func(context.Context, Executor) error) (err error) {
	for i := 0; i < n && err == nil; i++ {
		err = do(ctx, e)
	}
	return err
}

// The budget ends at each trial of the replays and of the shrinking in turn, until it is long enough for all of them.
func TestAViolationSurvivesTheEndOfTheBudget(t *testing.T) {
	original := parse(t, killAndCut)
	for allowed := 0; ; allowed++ {
		tr, e := newTestTriager(t), limitedExecutor{&fakeExecutor{loses: hasKill, logs: t.TempDir()}, allowed}
		tr.Executor = e
		if err := tr.AddTrial(t.Context(), e.trialOf(original, true), "stepwise"); err != nil {
			t.Fatalf("after %d trials: %v", allowed, err)
		}
		result := tr.Findings.Result(report.ReasonBudget)
		v := result.Properties[0].Violations[0]
		saved, err := scenario.Load(v.Scenario)
		if err != nil || result.Verdict != properties.Fail || v.Reproduced.Failed != v.Reproduced.Runs {
			t.Fatalf("after %d trials: %s, reproduced %+v: %v", allowed, result.Verdict, v.Reproduced, err)
		}
		isOriginal := scenarioSize(saved) == scenarioSize(original)
		if isOriginal != e.budgetSpent || (v.Unshrunk == report.ReasonBudget) != e.budgetSpent {
			t.Fatalf("after %d trials, the budget is spent: %t; the scenario is the original: %t, because %q", allowed, e.budgetSpent, isOriginal, v.Unshrunk)
		}
		if !e.budgetSpent {
			return
		}
	}
}
