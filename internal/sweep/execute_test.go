package sweep

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// describeCalls names the options of each attempt, with "-" for none.
func describeCalls(calls []call) string {
	var list []string
	for _, c := range calls {
		var names []string
		for name, set := range map[string]bool{
			"short": c.options.IsRecheck, "ackwait": c.options.UseFullAckTimeout, "poll": c.options.WaitForFirstPoll,
			"early": c.options.MoveTimeEarly, "overdue": c.options.TreatDeliveryAsOverdue, "faultfree": len(c.scenario.Faults) == 0,
			"realtime": c.options.RealTime.For > 0, "realclock": c.options.RealClock,
		} {
			if set {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		list = append(list, cmp.Or(strings.Join(names, "+"), "-"))
	}
	return strings.Join(list, " ")
}

// earlyRedelivery is a trial in which a shortened ack wait has left the consumer's verdict open.
func earlyRedelivery() answer {
	a := unknown("not proven")
	a.judgement.Results = []properties.Result{{Property: properties.AppliedOnce, Verdict: properties.UnknownResult}}
	a.events = []properties.Event{{Drain: &properties.Drain{Hastened: time.Second}}}
	return a
}

func TestRetryPolicy(t *testing.T) {
	pass, broken, missed, open := answer{}, answer{err: errServer}, answer{missedOverlap: true}, unknown("so")
	looping := unknown("the consumer keeps exiting")
	looping.events = []properties.Event{{Clock: &history.ClockSkip{By: time.Second}}, {Drain: &properties.Drain{Looping: "consumer.0"}}}
	failedEarly := loss("o1")
	failedEarly.notFired = true
	for _, c := range []struct {
		name    string
		purpose gate.Purpose
		answers []answer
		want    string
		verdict properties.Verdict // empty for an error
	}{
		{"a pass", gate.ForCell, []answer{pass}, "-", properties.Pass},
		{"a failure", gate.ForCell, []answer{loss("o1")}, "-", properties.Fail},
		{"a failure before the fault", gate.ForCell, []answer{failedEarly}, "-", properties.Fail},
		{"a missed overlap", gate.ForAnyVerdict, []answer{missed}, "- -", properties.Pass},
		{"servers that fail twice", gate.ForAnyVerdict, []answer{broken, broken, pass}, "- - -", properties.Pass},
		{"servers that fail at the fault", gate.ForCell, []answer{broken, broken, broken, pass}, "- - - faultfree", properties.UnknownResult},
		{"servers that are gone", gate.ForCell, []answer{broken}, "- - - faultfree", ""},
		{"a health check with an overlap", gate.ForAnyVerdict, []answer{broken, broken, broken, missed}, "- - - faultfree", properties.UnknownResult},
		{"a target that misbehaves", gate.ForAnyVerdict, []answer{{err: &trial.TargetError{What: "exited"}}}, "-", properties.UnknownResult},
		{"an early redelivery", gate.ForAnyVerdict, []answer{earlyRedelivery()}, "- ackwait+overdue", properties.UnknownResult},
		{"a cell that never fires", gate.ForCell, []answer{notFired()}, "- ackwait+poll", properties.UnknownResult},
		{"a cell that stays unknown", gate.ForCell, []answer{open}, "- ackwait+overdue", properties.UnknownResult},
		{"a crash loop after a skip", gate.ForCell, []answer{looping, pass}, "- ackwait+overdue+realclock", properties.Pass},
		{"a cell that fires late", gate.ForCell, []answer{notFired(), pass}, "- ackwait+poll", properties.Pass},
		{"the proof gets its own attempts", gate.ForCell, []answer{broken, broken, earlyRedelivery(), broken, broken, pass},
			"- - - ackwait+overdue ackwait+overdue ackwait+overdue", properties.Pass},
		{"a random fault that does not fire", gate.ForExploring, []answer{notFired()}, "-", properties.UnknownResult},
		{"a replay that does not fire", gate.ForReplay, []answer{notFired()}, "- ackwait+poll", properties.UnknownResult},
		{"a replay that stays unknown", gate.ForReplay, []answer{open}, "- ackwait+overdue", properties.UnknownResult},
		{"a recording that stays unknown", gate.ForRecording, []answer{open}, "faultfree ackwait+faultfree", properties.UnknownResult},
		{"a recording that fails", gate.ForRecording, []answer{loss("o1")}, "faultfree", properties.Fail},
		{"a recording without servers", gate.ForRecording, []answer{broken}, "faultfree faultfree faultfree", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, job := newFakeRun(t, inOrder(c.answers...))
			s := killCells(t, "commit")[0].Scenario
			if c.purpose == gate.ForRecording {
				s = s.Calm()
			}
			got, err := r.Worker(0).executeFor(t.Context(), s, c.purpose, trial.Options{})
			if attempts := describeCalls(job.calls); attempts != c.want {
				t.Errorf("the attempts are %q, want %q", attempts, c.want)
			}
			if errors.Is(err, errServer) != (c.verdict == "") || err == nil && got.Judgement.Verdict != c.verdict {
				t.Errorf("got %q and the error %v, want %q", got.Judgement.Verdict, err, c.verdict)
			}
		})
	}
}

func TestAMissedOverlapAndItsRetryAreOneTrial(t *testing.T) {
	r, _ := newFakeRun(t, inOrder(answer{missedOverlap: true}))
	if _, err := r.Worker(0).Execute(t.Context(), parse(t, oneOrder), trial.Options{}); err != nil || r.Result().Trials != 1 {
		t.Errorf("%d trials, %v", r.Result().Trials, err)
	}
}

// runWithEnoughLosses returns a run that has proven as many losses after a kill of the relay as triage wants.
func runWithEnoughLosses(t *testing.T) (*Run, *fakeJob) {
	t.Helper()
	r, job := newFakeRun(t, inOrder(loss("o1")))
	r.Options.Replays = 1
	visit(t, r, killCells(t, "a", "b", "c", "d", "e"))
	return r, job
}

func TestAnExpectedLossNeedsNoFullProof(t *testing.T) {
	ghost := loss("o1")
	ghost.judgement.Results[0].Property = properties.NoGhostEvent
	for want, answers := range map[string][]answer{
		"short":                 {loss("o1")},
		"short ackwait+overdue": {ghost},
	} {
		r, job := runWithEnoughLosses(t)
		job.calls, job.answer = nil, inOrder(answers...)
		if _, err := r.Worker(0).ExecuteCell(t.Context(), killCells(t, "f")[0]); err != nil || describeCalls(job.calls) != want {
			t.Errorf("the attempts are %q, want %q: %v", describeCalls(job.calls), want, err)
		}
	}
}
