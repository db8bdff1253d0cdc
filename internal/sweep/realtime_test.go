package sweep

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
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
		got, err := r.Worker(0).executeFor(t.Context(), killCells(t, "a")[0].Scenario, gate.ForCell, trial.Options{})
		if calls := describeCalls(job.calls); err != nil || calls != c.calls || got.Judgement.Verdict != c.want {
			t.Errorf("%s: %s after the attempts %q, want %s after %q: %v", name, got.Judgement.Verdict, calls, c.want, c.calls, err)
		}
	}
}

func TestAPropertyIsConfirmedOnceUnlessATimerHasFakedIt(t *testing.T) {
	locked := loss("o1")
	locked.events = []properties.Event{{Wire: &properties.Wire{Link: "app.0/broker", What: properties.WireRequest, Bucket: "locks"}}}
	for want, answers := range map[int][]answer{1: {locked}, 3: {locked, {}, locked}} {
		r, job := newFakeRun(t, inOrder(answers...))
		r.Target.Drain, job.logs = targets.Drain{}, ""
		statuses := visit(t, r, killCells(t, "a", "b", "c"))
		if calls := describeCalls(job.calls); strings.Count(calls, "realclock") != want || statuses[2] != report.Violated {
			t.Errorf("%v after the trials %q, want %d on the real clock", statuses, calls, want)
		}
	}
}
