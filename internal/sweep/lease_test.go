package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

func afterMovingTime(a answer) answer {
	a.events = []properties.Event{{Kind: properties.KindProbe, Probe: &properties.Probe{Kind: history.ProbeTime}}}
	return a
}

func late(text string) answer {
	return afterMovingTime(answer{judgement: properties.Judgement{Notes: []properties.Note{{Text: text, Outcome: properties.Late}}}})
}

func TestALeaseIsLearnedFromATrialThatPassed(t *testing.T) {
	lateAndUnknown := late("An event was late.")
	lateAndUnknown.judgement.Verdict = properties.UnknownResult
	for name, c := range map[string]struct {
		first   answer
		options trial.Options
		early   bool
	}{
		"a late event":            {late("An event was late."), trial.Options{}, true},
		"a lease that ended":      {answer{passedOver: true}, trial.Options{}, true},
		"an event in time":        {answer{}, trial.Options{}, false},
		"an unknown verdict":      {lateAndUnknown, trial.Options{}, false},
		"a trial that waits less": {late("An event was late."), trial.Options{IsRecheck: true}, false},
	} {
		r, job := newFakeRun(t, inOrder(c.first, answer{}))
		cells := killCells(t, "a", "b", "c")
		if _, err := r.Worker(0).Execute(t.Context(), cells[0].Scenario, c.options); err != nil {
			t.Fatal(err)
		}
		visit(t, r, cells[1:])
		if len(job.calls) != 3 || job.calls[1].options.MoveTimeEarly != c.early || job.calls[2].options.MoveTimeEarly != c.early {
			t.Errorf("%s: the cells ran as %q", name, describeCalls(job.calls[1:]))
		}
	}
}

func TestOnlyAPassCountsIfTheTimeWasMovedEarly(t *testing.T) {
	for name, c := range map[string]struct {
		purpose gate.Purpose
		first   answer
		want    string
	}{
		"a pass":                        {gate.ForCell, late("An event was late."), "early"},
		"an unknown verdict":            {gate.ForCell, afterMovingTime(unknown("so")), "early ackwait+overdue"},
		"a violation":                   {gate.ForCell, afterMovingTime(loss("o1")), "early ackwait+overdue"},
		"a warning":                     {gate.ForCell, afterMovingTime(warning()), "early ackwait+overdue"},
		"a violation at the usual time": {gate.ForCell, loss("o1"), "early"},
		"a replay":                      {gate.ForReplay, afterMovingTime(loss("o1")), "-"},
	} {
		r, job := newFakeRun(t, inOrder(c.first, answer{}))
		r.hasSeenLateDelivery.Store(true)
		if _, err := r.Worker(0).executeFor(t.Context(), killCells(t, "a")[0].Scenario, c.purpose, trial.Options{}); err != nil {
			t.Fatal(err)
		}
		if got := describeCalls(job.calls); got != c.want {
			t.Errorf("%s: the attempts are %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAFullWaitShowsThatAnEventIsLate(t *testing.T) {
	for _, hasWaitedOutLease := range []bool{true, false} {
		r, _ := newFakeRun(t, inOrder(late("An event was late.")))
		r.hasWaitedOutLease.Store(hasWaitedOutLease)
		if _, err := r.Worker(0).executeFor(t.Context(), killCells(t, "a")[0].Scenario, gate.ForCell, trial.Options{}); err != nil {
			t.Fatal(err)
		}
		if notes, _ := r.notes.result(); (len(notes) == 0) != hasWaitedOutLease {
			t.Errorf("the time was moved early: %t; the notes are %v", hasWaitedOutLease, notes)
		}
	}
}

func TestTheTimeIsNotMovedEarlyAfterAnOutage(t *testing.T) {
	for fault, want := range map[string]bool{"do: cut": true, "do: cut, for: the retries": false} {
		r := newTestRun(t)
		r.hasWaitedOutLease.Store(true)
		s := parse(t, oneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', `+fault+"}]\n")
		if got := gate.Decide(r.newQuestion(s, gate.ForCell, trial.Options{}), nil).Options.MoveTimeEarly; got != want {
			t.Errorf("%s: the time moves early: %t", fault, got)
		}
	}
}
