package sweep

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

func TestOnlyAPassCountsFromASharedSetup(t *testing.T) {
	for name, c := range map[string]struct {
		onShared answer
		want     []string
	}{
		"a pass":     {answer{}, []string{"a", "b"}},
		"a loss":     {loss("o1"), []string{"a", "a", "", "b"}},
		"no verdict": {unknown("the token has expired"), []string{"a", "a", "b"}},
		"an error":   {answer{err: &trial.TargetError{What: "exited"}}, []string{"a", "a", "b"}},
	} {
		r, job := newFakeRun(t, func(attempt call) answer {
			if attempt.options.SharedSetup != nil {
				return c.onShared
			}
			return answer{}
		})
		job.hasSetup = true
		r.sharedSetup.Store(&trial.SharedSetup{})
		wantEqual(t, name, visit(t, r, plan.WithoutChains(killCells(t, "a", "b")...)), report.Exercised, report.Exercised)
		wantEqual(t, name, job.executed(), c.want...)
	}
}

func TestARaceInAChainOnASharedSetupIsNotDropped(t *testing.T) {
	r, job := newFakeRun(t, inOrder(loss("o1"), answer{}))
	job.hasSetup, job.logs = true, ""
	r.sharedSetup.Store(&trial.SharedSetup{})
	visit(t, r, killCells(t, "a", "b"))
	if result := r.Result(); result.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(result.Why, " "), "may be a race") {
		t.Errorf("the verdict is %s, because %q", result.Verdict, result.Why)
	}
}
