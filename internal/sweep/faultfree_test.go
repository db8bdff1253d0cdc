package sweep

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// runWithBatchAnswer sweeps a target whose fault-free batch run gets the given answer, and whose cells lose an event.
func runWithBatchAnswer(t *testing.T, batch answer) report.Result {
	t.Helper()
	r, job := newRecordedRun(t, inOrder(loss("o1")))
	others := job.answer
	job.answer = func(c call) answer {
		if c.scenario.Pace == scenario.Batch && len(c.scenario.AllFaults()) == 0 {
			return batch
		}
		return others(c)
	}
	return execute(t, r)
}

func TestTheRunsThatPassedAreSweptBesideOneThatFails(t *testing.T) {
	result := runWithBatchAnswer(t, loss("o1"))
	if len(result.Matrix) == 0 || slices.ContainsFunc(result.Matrix, func(row report.Row) bool { return row.Run == plan.RunBatch }) {
		t.Errorf("the matrix is %+v", result.Matrix)
	}
	if !slices.ContainsFunc(result.Properties[0].Violations, func(v report.Violation) bool { return v.Fault != "" }) {
		t.Errorf("the loss without a fault hides those of the cells: %+v", result.Properties[0].Violations)
	}
	const unswept = "The batch run does not pass without a fault, so no fault was injected into it."
	if !slices.Contains(noteTexts(result.Notes), unswept) || !slices.Contains(result.Doubts, unswept) {
		t.Errorf("the notes are %v, and the doubts are %q", result.Notes, result.Doubts)
	}
}

func TestARunWithAnUnknownVerdictGetsNoCells(t *testing.T) {
	result := runWithBatchAnswer(t, unknown("so"))
	if len(result.Matrix) == 0 || slices.ContainsFunc(result.Matrix, func(row report.Row) bool { return row.Run == plan.RunBatch }) || len(result.Doubts) == 0 {
		t.Errorf("the doubts are %q, and the matrix is %+v", result.Doubts, result.Matrix)
	}
}

func TestNothingIsSweptAfterAFirstRunWithAnUnknownVerdict(t *testing.T) {
	r, job := newRecordedRun(t, inOrder(loss("o1")))
	others := job.answer
	job.answer = func(c call) answer {
		if c.scenario.Replicas == 1 {
			return unknown("so")
		}
		return others(c)
	}
	if result := execute(t, r); result.Verdict != properties.UnknownResult || len(result.Matrix) > 0 || result.WhyNotRecorded != "" {
		t.Errorf("the verdict is %s, and the matrix is %+v", result.Verdict, result.Matrix)
	}
}

func TestAnInterruptDoesNotWaitForTheChecker(t *testing.T) {
	r, _ := newFakeRun(t, inOrder(answer{}))
	ctx, interrupt := context.WithCancel(t.Context())
	r.judgeHistory = func([]properties.Event) properties.Judgement {
		interrupt()
		<-t.Context().Done()
		return properties.Judgement{}
	}
	if result, err := r.Execute(ctx); !errors.Is(err, context.Canceled) || result.Verdict != properties.UnknownResult {
		t.Errorf("the verdict is %s, and the error is %v", result.Verdict, err)
	}
}
