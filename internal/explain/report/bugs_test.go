package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	killOfApp   = `kill at app.0/postgres "commit" for o1 #1 after`
	cutOfApp    = `cut at app.1/broker "publish" #2 before`
	killOfRelay = `kill at relay.0/broker "publish" #1 after`
)

// lossBy returns a lost event with this fault and cause, after the changes.
func lossBy(fault, cause string, changes ...func(*Finding)) Finding {
	f := Finding{
		Violation{Summary: "o1 has no event", Order: "o1", Outcome: properties.Lost, Fault: fault, Sighting: NewSighting(fault, cause), Story: &story.Story{}},
		Property{Name: properties.NoLostEvent, Claimed: true, Verdict: properties.Fail},
	}
	if cause != "" {
		f.Story.Cause = &story.Cause{Name: cause, What: "The order commits before its outbox row.", Mend: "Write both in one transaction."}
	}
	for _, change := range changes {
		change(&f)
	}
	return f
}

func asWarning(f *Finding) {
	f.Summary, f.Outcome = "o1 took two transactions", ""
	f.Property = Property{Name: properties.EventInTransaction, Warning: true, Verdict: properties.Fail}
}

func asDuplicate(f *Finding) {
	f.Summary, f.Outcome, f.Property.Name = "o1 was applied twice", "", properties.AppliedOnce
}

func asKnown(f *Finding) { f.Property.Seen = []Seen{{Sighting: f.Sighting, Known: "ticket 7"}} }

func resultWithFindings(list ...Finding) Result {
	r := Result{Target: "shop.yaml", Verdict: properties.Fail, Seconds: 21, Points: Points{Total: 38, Exercised: 38}}
	for _, f := range list {
		f.Property.Violations = []Violation{f.Violation}
		r.Properties = append(r.Properties, f.Property)
	}
	return r
}

func TestViolationsWithOneRootAreOneBug(t *testing.T) {
	const noRow, marked = "no-outbox-row", "marked-before-publish"
	ofPayment := func(f *Finding) { f.Order = "pay(o1)" }
	ofO2 := func(f *Finding) { f.Order, f.Summary = "o2", "o2 has no event" }
	calledFrom := func(line int) func(*Finding) {
		return func(f *Finding) {
			f.Places = []Place{{Lines: []SourceLine{{File: "tx.py", Number: 3}, {File: "shop.py", Number: line}}}}
		}
	}
	inRoute := func(name string) func(*Finding) { return func(f *Finding) { f.Route = name } }
	silence := func(link string) Finding { return lossBy("silence at "+link+` "x" #1 before`, "no-timeout") }
	for name, c := range map[string]struct{ first, same, different Finding }{
		"cause":               {lossBy(killOfApp, noRow), lossBy(cutOfApp, noRow), lossBy(killOfApp, marked)},
		"related cause":       {lossBy(killOfApp, noRow), lossBy("", "two-transactions", asWarning), lossBy("", "row-not-claimed", asWarning)},
		"row set aside":       {lossBy(cutOfApp, "row-not-taken-up"), lossBy(cutOfApp, "gave-up-after-error"), lossBy(cutOfApp, marked)},
		"program":             {lossBy(killOfApp, "crash-loop"), lossBy(cutOfApp, "crash-loop"), lossBy(killOfRelay, "crash-loop")},
		"duplicate":           {lossBy(killOfApp, "repeat-applied", asDuplicate), lossBy(killOfRelay, "repeat-applied", asDuplicate), lossBy(killOfRelay, "record-deleted", asDuplicate)},
		"client":              {silence("relay.0/broker"), silence("relay.1/broker"), silence("relay.0/postgres")},
		"operation":           {lossBy(killOfApp, noRow), lossBy(killOfApp, noRow, ofO2), lossBy(killOfApp, noRow, ofPayment)},
		"relay of operations": {lossBy(killOfApp, marked), lossBy(killOfApp, marked, ofPayment), lossBy(killOfApp, noRow, ofPayment)},
		"lines":               {lossBy(killOfApp, noRow, calledFrom(7)), lossBy(cutOfApp, noRow, calledFrom(7)), lossBy(cutOfApp, noRow, calledFrom(9))},
		"lines of two routes": {
			lossBy(cutOfApp, marked, inRoute("POST /a"), calledFrom(7)),
			lossBy(cutOfApp, "", inRoute("POST /b"), calledFrom(7)), lossBy(cutOfApp, "", inRoute("POST /b"), calledFrom(9)),
		},
		"symptom":  {lossBy(killOfApp, ""), lossBy(cutOfApp, "", ofO2), lossBy(cutOfApp, "", asDuplicate)},
		"one case": {lossBy(killOfApp, noRow), lossBy(killOfApp, "", asDuplicate), lossBy(cutOfApp, "", asDuplicate)},
		"known":    {lossBy(killOfApp, noRow, asKnown), lossBy(cutOfApp, noRow, asKnown), lossBy(cutOfApp, noRow)},
	} {
		for i, second := range []Finding{c.same, c.different} {
			for _, r := range []Result{resultWithFindings(c.first, second), resultWithFindings(second, c.first)} {
				if got := len(Bugs(r)); got != i+1 {
					t.Errorf("%s: %d bugs, want %d", name, got, i+1)
				}
			}
		}
	}
}

func TestTheWorstBugComesFirst(t *testing.T) {
	var causes []string
	for _, b := range Bugs(resultWithFindings(
		lossBy("", "warning", asWarning), lossBy(killOfApp, "known", asKnown), lossBy(killOfApp, "stall", func(f *Finding) { f.Outcome = properties.Stalled }),
		lossBy(killOfApp, "duplicate", asDuplicate), lossBy(cutOfApp, ""), lossBy(killOfApp, "loss"),
	)) {
		causes = append(causes, b.causeName())
	}
	if got := strings.Join(causes, " "); got != "loss duplicate stall known warning" {
		t.Errorf("the bugs are %s", got)
	}
}

func TestTheCausesThatGroupBugsExist(t *testing.T) {
	for _, name := range append(slices.Concat(relatedCauses()...), causesInRequests()...) {
		if !slices.ContainsFunc(story.Causes(), func(c story.Cause) bool { return c.Name == name }) {
			t.Errorf("no story has the cause %s", name)
		}
	}
}

func TestAStallWithoutACauseDoesNotStandForALoss(t *testing.T) {
	loss := Violation{Sighting: Sighting{Fault: killOfRelay, Outcome: properties.Lost}}
	for outcome, want := range map[properties.Delivery]bool{properties.Lost: true, properties.Stalled: false} {
		if got := MayShareRoot(Violation{Sighting: Sighting{Fault: killOfRelay, Outcome: outcome}}, loss); got != want {
			t.Errorf("an event that is %s may share the root of a loss: %t, want %t", outcome, got, want)
		}
	}
}
