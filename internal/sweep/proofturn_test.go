package sweep

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAWorkerWaitsOnlyForAProofOfAllThatItSuspects(t *testing.T) {
	suspects := func(causes ...string) (list []triage.Suspect) {
		for _, cause := range causes {
			list = append(list, triage.Suspect{Property: properties.NoLostEvent, Seen: report.Violation{Sighting: report.Sighting{Cause: cause}}})
		}
		return list
	}
	var p proofsUnderWay
	if p.beginUnlessTaken(0, suspects("claim-never-ends")) != nil {
		t.Fatal("the first worker has to wait")
	}
	ended := p.beginUnlessTaken(1, suspects("claim-never-ends"))
	if other := p.beginUnlessTaken(2, suspects("claim-never-ends", "late-commit-skipped")); ended == nil || other != nil {
		t.Fatalf("the same bug waits: %t; a further bug waits: %t", ended != nil, other != nil)
	}
	p.end(2)
	select {
	case <-ended:
		t.Error("the end of another proof has ended the wait")
	default:
	}
	p.end(0)
	if <-ended; p.beginUnlessTaken(1, suspects("claim-never-ends")) != nil {
		t.Error("a proof that has ended still holds a worker up")
	}
}

func TestRoutesShareAProofOnlyIfItHasShownTheSameCode(t *testing.T) {
	suspectIn := func(route string) []triage.Suspect {
		return []triage.Suspect{{Property: properties.NoLostEvent, Seen: report.Violation{Sighting: report.Sighting{Cause: "no-outbox-row", Route: route}}}}
	}
	for wasProven, result := range map[bool]answer{true: loss("o1"), false: {}} {
		var p proofsUnderWay
		for job, route := range []string{"POST /a", "POST /b", "POST /c"} {
			if p.beginUnlessTaken(job, suspectIn(route)) != nil {
				t.Fatalf("%s waits before its lines are known", route)
			}
		}
		if p.nameCodeUnlessTaken(0, "mail.py:7") != nil || p.nameCodeUnlessTaken(1, "mail.py:7") == nil || p.nameCodeUnlessTaken(2, "hook.py:9") != nil {
			t.Fatal("only the second route should wait")
		}
		p.noteResult(0, triage.Trial{Judgement: result.judgement})
		if p.covers("mail.py:7", nil) != wasProven || p.covers("hook.py:9", nil) {
			t.Errorf("after a proof that has shown the loss (%t), the proven code is %q", wasProven, p.laterReadsByCode)
		}
	}
}

func TestARouteWhoseTableIsSweptNeedsItsOwnProof(t *testing.T) {
	exchange := func(link, label string) history.Event {
		return history.Event{Wire: &history.Wire{Link: link, Label: label}}
	}
	proof := triage.Trial{Judgement: loss("o1").judgement}
	proof.History = []history.Event{
		exchange("app.0/postgres", "select reviews"),
		{Fault: &history.Fault{What: history.FaultFired}},
		exchange("relay.0/postgres", "select translations idle"),
	}
	var p proofsUnderWay
	p.beginUnlessTaken(0, []triage.Suspect{{Property: properties.NoLostEvent}})
	p.nameCodeUnlessTaken(0, "jobs.py:7")
	p.noteResult(0, proof)
	for table, want := range map[string]bool{"reviews": true, "translations": false} {
		if got := p.covers("jobs.py:7", []history.Event{exchange("app.0/postgres", "insert "+table)}); got != want {
			t.Errorf("the proof covers the route that writes %s: %t", table, got)
		}
	}
	if polled := append([]history.Event{exchange("app.0/postgres", "insert translations")}, proof.History...); !p.covers("jobs.py:7", polled) {
		t.Error("a poll that has passed over the trial's own row keeps it from the proof")
	}
}

func TestOnlyFaultsOfOneRoleShareAProofByItsLines(t *testing.T) {
	victimsOf := func(link string) string {
		return fmt.Sprint(triage.FaultedRoles(parse(t, oneOrder+"faults: [{at: '"+link+` "publish" #1 before', do: cut}]`)))
	}
	for link, isSame := range map[string]bool{"app.1/broker": true, "consumer.0/broker": false} {
		if got := victimsOf(link) == victimsOf("app.0/broker"); got != isSame {
			t.Errorf("a fault on %s has the victim of one on app.0/broker: %t", link, got)
		}
	}
}
