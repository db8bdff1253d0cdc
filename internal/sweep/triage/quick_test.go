package triage

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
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
		tr.Executor, tr.Findings.IsQuick = e, true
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
	tr.Findings.IsQuick = true
	isNew := func(label, cause string) *report.Violation {
		return tr.reportEntryIfNewViolation("no-lost-event", report.Violation{Sighting: report.Sighting{Cause: cause}}, lost(t, `relay.0/postgres "`+label+`" #1 before`))
	}
	first := isNew("a", "marked-early")
	if first == nil || isNew("b", "marked-early") != nil || isNew("c", "gave-up") == nil {
		t.Fatal("want one finding for each cause")
	}
	if first.Reproduced.Count(false); isNew("d", "marked-early") == nil {
		t.Error("a cause whose replay has passed gets no further finding")
	}
}

func TestAProofCoversOnlyWhatTheReportTakesForTheSameBug(t *testing.T) {
	const kill, outage = `kill at relay.0/broker "publish" #1 before`, `cut at relay.0/broker "publish" #1 before, for 30s`
	seen := func(role, cause, order string) report.Violation {
		return report.Violation{Order: order, Sighting: report.Sighting{Fault: "kill at " + role + `/postgres "commit" before`, Cause: cause, Outcome: properties.Lost}}
	}
	for name, c := range map[string]struct {
		first, second report.Violation
		saved         string
		want          bool
	}{
		"the same consumer":  {seen("consumers.a", "ack-before-effect", "o1"), seen("consumers.a", "ack-before-effect", "o2"), kill, true},
		"another consumer":   {seen("consumers.a", "ack-before-effect", "o1"), seen("consumers.b", "ack-before-effect", "o2"), kill, false},
		"the same operation": {seen("app", "no-outbox-row", "pay(o1)"), seen("app", "no-outbox-row", "pay(o2)"), kill, true},
		"another operation":  {seen("app", "no-outbox-row", "o1"), seen("app", "no-outbox-row", "pay(o1)"), kill, false},
		"a related cause":    {seen("relay", "marked-without-ack", "o1"), seen("relay", "marked-before-publish", "o1"), kill, true},
		"a simpler fault":    {seen("relay", "marked-without-ack", "o1"), seen("relay", "marked-before-publish", "o1"), outage, false},
	} {
		tr, cell := newTestTriager(t), lost(t, `relay.0/postgres "commit" #1 before`)
		tr.Findings.isPropertyClaimed[properties.NoLostEvent] = true
		tr.reportEntryIfNewViolation(properties.NoLostEvent, c.first, cell).Fault = c.saved
		if got := tr.Findings.isAnyAsSimple(tr.Findings.proofsOf(properties.NoLostEvent, c.second), cell.Scenario); got != c.want {
			t.Errorf("%s: the second violation counts as proven: %t", name, got)
		}
	}
}
