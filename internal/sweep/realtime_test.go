package sweep

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestATrialInRealTimeDecidesWhatAMoveMayHaveCaused(t *testing.T) {
	unconfirmed := afterMovingTime(unknown("the time was moved"))
	unconfirmed.judgement.RealTimeToConfirm = properties.RealWait{Role: faults.Relay, For: time.Minute}
	for name, c := range map[string]struct {
		first, second answer
		calls         string
		want          properties.Verdict
	}{
		"the move was the cause":   {unconfirmed, answer{}, "- ackwait+overdue+realtime", properties.Pass},
		"the violation recurs":     {unconfirmed, loss("o1"), "- ackwait+overdue+realtime", properties.Fail},
		"the wait was too short":   {unconfirmed, unconfirmed, "- ackwait+overdue+realtime", properties.UnknownResult},
		"nothing needs confirming": {afterMovingTime(loss("o1")), answer{}, "-", properties.Fail},
	} {
		r, job := newFakeRun(t, inOrder(c.first, c.second))
		r.Target.Drain = targets.Drain{}
		got, err := r.Worker(0).executeWithRetries(t.Context(), killCells(t, "a")[0].Scenario, purposeSweep, trial.Options{})
		if calls := describeCalls(job.calls); err != nil || calls != c.calls || got.Judgement.Verdict != c.want {
			t.Errorf("%s: %s after the attempts %q, want %s after %q: %v", name, got.Judgement.Verdict, calls, c.want, c.calls, err)
		}
	}
}
