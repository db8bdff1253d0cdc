package triage

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// slowExecutor takes a fixed virtual time for each trial.
type slowExecutor struct {
	*fakeExecutor
	trialTime time.Duration
}

func (e slowExecutor) Execute(ctx context.Context, s scenario.Scenario, o trial.Options) (Trial, error) {
	time.Sleep(e.trialTime)
	return e.fakeExecutor.Execute(ctx, s, o)
}

func (e slowExecutor) RunInParallel(ctx context.Context, _ int, do func(context.Context, Executor) error) error {
	return do(ctx, e)
}

// triageQuickly triages a loss in a quick run, and returns its finding and the number of trials that this took.
func triageQuickly(t *testing.T, text string, trialTime time.Duration, loses func(scenario.Scenario) bool) (v report.Violation, trials int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		tr, e := newTestTriager(t), slowExecutor{&fakeExecutor{loses: loses, logs: t.TempDir()}, trialTime}
		tr.Executor, tr.IsQuick = e, true
		if err := tr.AddTrial(t.Context(), e.trialOf(parse(t, text), true), "stepwise"); err != nil {
			t.Fatal(err)
		}
		v, trials = tr.Findings.Result("").Properties[0].Violations[0], e.executions
	})
	return v, trials
}

func TestAQuickRunShrinksOnlyWithinItsShare(t *testing.T) {
	if v, trials := triageQuickly(t, killAndCut, time.Minute, hasKill); trials != 1 || v.Reproduced.Failed != 1 || v.Unshrunk != report.ReasonQuick {
		t.Errorf("a slow target got %d trials: %+v, not shrunk because %q", trials, v.Reproduced, v.Unshrunk)
	}
	if v, _ := triageQuickly(t, killAndCut, time.Millisecond, hasKill); v.Shrunk == nil || v.Unshrunk != "" {
		t.Errorf("the scenario of a fast target is not shrunk: %q", v.Unshrunk)
	}
}

func TestAQuickRunReplaysARaceOnlyWithinItsShare(t *testing.T) {
	for trialTime, want := range map[time.Duration]int{time.Minute: 1, time.Millisecond: 3} {
		if v, _ := triageQuickly(t, killAndCut, trialTime, func(scenario.Scenario) bool { return false }); v.Reproduced.Runs != want {
			t.Errorf("with trials of %v there are %d replays, want %d", trialTime, v.Reproduced.Runs, want)
		}
	}
}

func TestAQuickRunReplaysOneOrderOfALargeRunOfOperations(t *testing.T) {
	const large = threeOrders + "  - do: {operation: pay, order: o1}\n  - do: {operation: pay, order: o2}\n"
	for ordersNeeded, want := range map[int]struct {
		isShrunk bool
		trials   int
	}{1: {true, 1}, 2: {false, 2}} {
		v, trials := triageQuickly(t, large, time.Minute, func(s scenario.Scenario) bool { return scenarioSize(s).Orders >= ordersNeeded })
		if (v.Shrunk != nil) != want.isShrunk || trials != want.trials || v.Reproduced.Failed != 1 {
			t.Errorf("the loss needs %d orders: %+v and %+v after %d trials", ordersNeeded, v.Shrunk, v.Reproduced, trials)
		}
	}
}

func TestAQuickRunExaminesOneViolationForEachCause(t *testing.T) {
	tr := newTestTriager(t)
	tr.IsQuick = true
	isNew := func(label, cause string) *report.Violation {
		return tr.reportEntryIfNewViolation("no-lost-event", cause, lost(t, `relay.0/postgres "`+label+`" #1 before`))
	}
	first := isNew("a", "marked-early")
	if first == nil || isNew("b", "marked-early") != nil || isNew("c", "gave-up") == nil {
		t.Fatal("want one finding for each cause")
	}
	if first.Reproduced.Count(false); isNew("d", "marked-early") == nil {
		t.Error("a cause whose replay has passed gets no further finding")
	}
}
