package triage

import (
	"context"
	"errors"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// losesAfterPasses is an executor whose first trials pass, as those of a race may.
type losesAfterPasses struct {
	alwaysLoses
	passCount, trialCount int
}

func (e *losesAfterPasses) Execute(ctx context.Context, s scenario.Scenario, o trial.Options) (Trial, error) {
	if e.trialCount++; e.trialCount <= e.passCount {
		return Trial{Scenario: s, Judgement: properties.Judgement{Verdict: properties.Pass}}, nil
	}
	return e.alwaysLoses.Execute(ctx, s, o)
}

func (e *losesAfterPasses) RunInParallel(ctx context.Context, n int, do func(context.Context, Executor) error) (err error) {
	for range n {
		err = errors.Join(err, do(ctx, e))
	}
	return err
}

func TestAQuickRunStopsAtTheFirstReplayThatFails(t *testing.T) {
	for name, c := range map[string]struct {
		isQuick                bool
		passCount, replayCount int
		want                   report.Reproduced
	}{
		"a reliable loss":      {true, 0, 0, report.Reproduced{Failed: 1, Runs: 1}},
		"a race":               {true, 1, 0, report.Reproduced{Failed: 1, Runs: 2}},
		"no second loss":       {true, 9, 0, report.Reproduced{Runs: 3}},
		"the user's --replays": {true, 0, 2, report.Reproduced{Failed: 2, Runs: 2}},
		"a whole sweep":        {false, 0, 0, report.Reproduced{Failed: 3, Runs: 3}},
	} {
		tr, executor, failed := newTestTriager(t), &losesAfterPasses{passCount: c.passCount}, lost(t, `relay.0/broker "publish" #1 before`)
		tr.Executor, tr.StopAtFirst, tr.Findings.IsQuick, tr.ReplayCount = executor, true, c.isQuick, c.replayCount
		failed.Scenario.Workload = parse(t, threeOrders).Workload
		if err := tr.AddTrial(t.Context(), failed, "stepwise"); err != nil {
			t.Fatal(err)
		}
		got := tr.Findings.Result("").Properties[0].Violations[0].Reproduced
		if hasTriedSmaller := executor.trialCount > got.Runs; got != c.want || hasTriedSmaller == c.isQuick {
			t.Errorf("%s: the replays are %+v of %d trials, want %+v", name, got, executor.trialCount, c.want)
		}
		if _, isOver := tr.Findings.FirstConfirmedStatus(); isOver != (c.want.Failed > 0) {
			t.Errorf("%s: the run is over: %v", name, isOver)
		}
	}
}
