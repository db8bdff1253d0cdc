package triage

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// fakeExecutor fires every fault, and loses an event in the scenarios that the function loses selects.
type fakeExecutor struct {
	alwaysLoses
	logs        string
	loses       func(scenario.Scenario) bool
	budgetSpent bool
	executions  int
}

func (e *fakeExecutor) trialOf(s scenario.Scenario, lost bool) Trial {
	t := Trial{Scenario: s, Judgement: properties.Judgement{Verdict: properties.Pass}}
	t.LogsDir, t.History = e.logs, []properties.Event{{Seq: 1, Kind: properties.KindTrial, Trial: &properties.Trial{Version: properties.Version}}}
	for i, f := range s.AllFaults() {
		t.History = append(t.History, properties.Event{Seq: i + 2, Kind: properties.KindFault, Fault: &properties.Fault{Index: i, Do: string(f.Do), What: history.FaultFired}})
	}
	if lost {
		t.Judgement = loss()
	}
	return t
}

func (e *fakeExecutor) Execute(_ context.Context, s scenario.Scenario, _ trial.Options) (Trial, error) {
	e.executions++
	return e.trialOf(s, e.loses(s)), nil
}

func (e *fakeExecutor) RunInParallel(ctx context.Context, n int, do func(context.Context, Executor) error) (err error) {
	for range n {
		err = errors.Join(err, do(ctx, e))
	}
	return err
}

func (e *fakeExecutor) BudgetSpent() bool { return e.budgetSpent }

// triageLoss triages a loss in a scenario. It returns the finding and the scenario of its file.
func triageLoss(t *testing.T, e *fakeExecutor, text string) (report.Violation, scenario.Scenario) {
	t.Helper()
	tr := newTestTriager(t)
	tr.Executor, e.logs = e, t.TempDir()
	if err := tr.AddTrial(t.Context(), e.trialOf(parse(t, text), true), "stepwise"); err != nil {
		t.Fatal(err)
	}
	v := tr.Findings.Result("").Properties[0].Violations[0]
	saved, err := scenario.Load(v.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	return v, saved
}

func hasKill(s scenario.Scenario) bool {
	return slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool { return f.Do == faults.Kill })
}

var killAndCut = faulted(threeOrders, at(`relay.0/broker "publish" #2 unanswered`, "kill"), at(`app.0/postgres "commit" #3 before`, "cut"))

func TestAReliableViolationIsShrunkToWhatItNeeds(t *testing.T) {
	v, saved := triageLoss(t, &fakeExecutor{loses: hasKill}, killAndCut)
	want := report.Size{Orders: 1, Faults: 1}
	if scenarioSize(saved) != want || !hasKill(saved) || v.Shrunk == nil || !v.Shrunk.Complete || v.Shrunk.To != want || v.Shrunk.From != (report.Size{Orders: 3, Faults: 2}) {
		t.Errorf("shrunk %+v to %+v", v.Shrunk, saved)
	}
	if v.Reproduced != (report.Reproduced{Failed: replaysForReliability, Runs: replaysForReliability}) {
		t.Errorf("reproduced %+v", v.Reproduced)
	}
}

func TestAScenarioThatNeedsAllItsPartsStays(t *testing.T) {
	original := parse(t, killAndCut)
	v, saved := triageLoss(t, &fakeExecutor{loses: func(s scenario.Scenario) bool { return reflect.DeepEqual(s, original) }}, killAndCut)
	if v.Shrunk != nil || scenarioSize(saved) != scenarioSize(original) {
		t.Errorf("shrunk %+v to %+v", v.Shrunk, saved)
	}
}

func TestASmallerScenarioThatFailedByLuckIsNotSaved(t *testing.T) {
	original, luck := parse(t, killAndCut), 2 // enough for the shrinker, but not for the replays after it
	v, saved := triageLoss(t, &fakeExecutor{loses: func(s scenario.Scenario) bool {
		if reflect.DeepEqual(s, original) {
			return true
		}
		luck--
		return luck >= 0
	}}, killAndCut)
	if v.Shrunk == nil || v.Shrunk.Complete || v.Shrunk.To != v.Shrunk.From || scenarioSize(saved) != scenarioSize(original) {
		t.Errorf("shrunk %+v to %+v", v.Shrunk, saved)
	}
}

func TestAViolationThatDoesNotComeBackIsNotShrunk(t *testing.T) {
	e := &fakeExecutor{loses: func(scenario.Scenario) bool { return false }}
	if v, _ := triageLoss(t, e, killAndCut); v.Shrunk != nil || v.Reproduced != (report.Reproduced{Runs: 3}) || e.executions != 3 {
		t.Errorf("after %d trials: shrunk %+v, reproduced %+v", e.executions, v.Shrunk, v.Reproduced)
	}
}

func TestNothingIsShrunkAfterTheBudget(t *testing.T) {
	e := &fakeExecutor{loses: hasKill, budgetSpent: true}
	if v, _ := triageLoss(t, e, killAndCut); v.Unshrunk != report.ReasonBudget || e.executions != 3 {
		t.Errorf("after %d trials, the reason is %q", e.executions, v.Unshrunk)
	}
}

func TestShrinkingEndsAtItsLimit(t *testing.T) {
	tr, e := newTestTriager(t), &fakeExecutor{loses: func(scenario.Scenario) bool { return false }}
	tr.Executor = e
	failed := e.trialOf(parse(t, killAndCut), true)
	sh := tr.newShrinker(properties.NoLostEvent, failed)
	sh.maxAttempts = 2
	if _, complete, err := sh.findSmallest(t.Context(), failed, "o1"); complete || err != nil || e.executions != 2 {
		t.Errorf("after %d trials: complete %t, %v", e.executions, complete, err)
	}
}
