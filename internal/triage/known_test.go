package triage

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/report"
)

// One bug shows at dozens of points. The sixth violation that faults on the same role bring about is told
// with its fault, once for each kind of point, and is not replayed.
func TestWhatFiveViolationsShowIsNotLookedIntoAgain(t *testing.T) {
	q := scripted(t)
	f := q.Findings
	const property = "no-lost-event"
	commit, update := lost(t, `relay.0/postgres "commit" #1 after`), lost(t, `relay.0/postgres "update outbox" #2 after`)
	for range lookedInto {
		if f.enough(property, commit.Scenario, false) {
			t.Fatalf("%d violations are enough", len(f.list))
		}
		f.list = append(f.list, &finding{
			property: property, struck: struckRoles(commit.Scenario), replayed: true, refined: true,
			violation: &report.Violation{Reproduced: report.Reproduced{Failed: 3, Runs: 3}},
		})
	}
	for _, v := range []Visit{commit, commit, update, lost(t, `relay.0/postgres "update outbox" #3 after`)} {
		if err := q.Take(t.Context(), v, "stepwise"); err != nil {
			t.Fatal(err)
		}
	}
	if len(f.list) != lookedInto || len(f.more[property]) != 2 {
		t.Errorf("%d are looked into, and told beyond them are %+v, want two", len(f.list), f.more[property])
	}
	if !f.Convicted(update.Scenario) {
		t.Error("the same point of another order is visited again")
	}
	if f.enough(property, commit.Scenario, true) {
		t.Error("what a random scenario shows is not looked into")
	}
	if f.enough(property, lost(t, `app.0/postgres "commit" #1 after`).Scenario, false) {
		t.Error("what another role shows is not looked into")
	}
	f.list[0].violation.Reproduced.Failed = 1
	if f.enough(property, commit.Scenario, false) {
		t.Error("a violation that does not come back every time counts")
	}
}

// What a target breaks without any fault, and does not claim, is shown once, and not
// again for each fault of the sweep.
func TestAViolationThatTakesNoFaultIsShownOnce(t *testing.T) {
	q, v := scripted(t), lost(t, `app.0/postgres "commit" #1 after`)
	shown := &report.Violation{Cells: 1, Reproduced: report.Reproduced{Failed: 1, Runs: 1}}
	q.Findings.found["no-lost-event "+noFault] = shown
	for i, r := range v.Judgement.Results { // two lost orders are one cell
		v.Judgement.Results[i].Violations = append(r.Violations, r.Violations...)
	}
	if err := q.Take(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if n := len(q.Findings.list); n != 0 || shown.Cells != 2 {
		t.Errorf("it is shown %d times more, and was seen in %d trials", n, shown.Cells)
	}
}
