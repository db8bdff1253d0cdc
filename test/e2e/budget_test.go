package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// When the budget ends, a trial that waits for an outage is abandoned, but a trial that is proving a loss runs to
// its end.
func TestTheEndOfTheBudget(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault string
		want  report.Status
	}{
		"polling":             {`{at: 'relay.0/broker "publish" #1 before', do: cut, for: 60s}`, report.NotTried},
		"mark-before-publish": {`{at: 'relay.0/broker "publish" #1 before', do: kill}`, report.Violated},
	} {
		t.Run(name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), findBuiltin(t, name).Target)
			r.Pool.Jobs = []sweep.Job{outOfTimeJob{r.Pool.Jobs[0], r, c.want == report.Violated}}
			s := parseScenario(t, oneOrder+"faults: ["+c.fault+"]\n")
			s.Replicas = 1
			if got := visitCells(t, r, []plan.Cell{{Fault: s.Faults[0], Scenario: s}}); got[c.want] != 1 {
				t.Errorf("%+v, want %s", got, c.want)
			}
			if got := r.ShouldGiveUp(true); got != (c.want == report.Violated) {
				t.Errorf("the next overdue trial is abandoned: %t", got)
			}
			if r.Options.FinishOverdueTrials = true; r.ShouldGiveUp(true) || !r.ShouldGiveUp(false) {
				t.Error("with ProveOverdue, overdue trials must continue and all others must be abandoned")
			}
			if v := violations(r); len(v) > 0 && v[0].Reproduced.Runs > 0 {
				t.Errorf("replayed after the budget: %+v", v[0].Reproduced)
			}
		})
	}
}

// outOfTimeJob is a job that uses up the run's budget during a trial, either at once or when an event is overdue.
type outOfTimeJob struct {
	sweep.Job
	run     *run
	overdue bool
}

func (o outOfTimeJob) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	giveUp := m.ShouldGiveUp
	m.ShouldGiveUp = func(overdue bool) bool {
		if overdue == o.overdue {
			o.run.Budget = sweep.NewBudget(time.Second, time.Now().Add(-time.Hour))
		}
		return giveUp(overdue)
	}
	return o.Job.Execute(ctx, s, b, m)
}
