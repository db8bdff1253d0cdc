package known

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// violation is a kind of violation that a sweep has seen.
type violation struct {
	property string
	outcome  properties.Delivery
}

// sweptWith is a whole sweep with cuts that has seen one violation.
func sweptWith(v violation, fault, cause string) report.Result {
	s := report.NewSighting(fault, cause)
	s.Outcome = v.outcome
	r := swept(s)
	r.Properties[0].Name, r.Matrix[0].Cells[0].Fault = v.property, "cut"
	return r
}

// Release 4e1c9be wrote the file for a relay whose loop ends at its first error. It called that stall a loss.
func TestAnOldEntryStillAcceptsItsStall(t *testing.T) {
	const fault, cause = `cut at relay.0/postgres "update outbox" #1 before`, "stopped-for-good"
	stall := violation{properties.NoStall, properties.Stalled}
	for name, c := range map[string]struct {
		result     report.Result
		isAccepted bool
	}{
		"as a stall":               {sweptWith(stall, fault, cause), true},
		"as a silent stall":        {sweptWith(violation{properties.SurvivesSilentConnections, properties.Stalled}, fault, cause), true},
		"as a loss":                {sweptWith(violation{properties.NoLostEvent, properties.Lost}, fault, cause), true},
		"without a cause":          {sweptWith(stall, fault, ""), true},
		"with another cause":       {sweptWith(stall, fault, "no-timeout"), false},
		"at another point":         {sweptWith(stall, cut, ""), false},
		"under an unrelated rule":  {sweptWith(violation{properties.NoGhostEvent, ""}, fault, cause), false},
		"as the loss of an effect": {sweptWith(violation{properties.AppliedOnce, properties.Lost}, fault, cause), false},
	} {
		l, err := Load("testdata/written-by-4e1c9be.yaml")
		if err != nil {
			t.Fatal(err)
		}
		l.Mark(&c.result)
		passes, isGone := report.WithoutKnownFailures(c.result).Verdict == properties.Pass, len(c.result.Gone) > 0
		if added := l.Accept(c.result, "again"); passes != c.isAccepted || isGone == c.isAccepted || (added == 0) != c.isAccepted {
			t.Errorf("%s: passes %t, gone %t, and %d entries were added", name, passes, isGone, added)
		}
	}
}

func TestANewEntryAcceptsNothingWorse(t *testing.T) {
	lost, stuck := violation{properties.NoLostEvent, properties.Lost}, violation{properties.NoLostEvent, properties.Stuck}
	stalled, late := violation{properties.NoStall, properties.Stalled}, violation{properties.NoStall, properties.Late}
	unprobed := violation{properties.NoLostEvent, ""}
	lostEffect, duplicate := violation{properties.AppliedOnce, properties.Lost}, violation{properties.AppliedOnce, ""}
	for entry, accepted := range map[violation]map[violation]bool{
		lost:       {lost: true, stuck: true, unprobed: true},
		stuck:      {stuck: true},
		stalled:    {stalled: true, late: true},
		late:       {late: true},
		lostEffect: {lostEffect: true},
	} {
		var l List
		l.Accept(sweptWith(entry, cut, ""), "ticket 7")
		for _, found := range []violation{lost, stuck, stalled, late, unprobed, lostEffect, duplicate} {
			r := sweptWith(found, cut, "")
			if l.Mark(&r); (report.WithoutKnownFailures(r).Verdict == properties.Pass) != accepted[found] {
				t.Errorf("an entry for %v accepts %v: want %t", entry, found, accepted[found])
			}
		}
	}
}

func TestAnOutcomeMustFitItsProperty(t *testing.T) {
	for outcome, fits := range map[string]bool{"stuck": true, "stalled": false, "gone": false} {
		_, err := parse([]byte(strings.Replace(byHand, "reason:", "outcome: "+outcome+"\n  reason:", 1)))
		if (err == nil) != fits {
			t.Errorf("%s: %v", outcome, err)
		}
	}
}

// A machine that cannot make a fault has not shown that the fault does no harm.
func TestAnEntryIsGoneOnlyIfItsFaultFired(t *testing.T) {
	for status, gone := range map[report.Status]int{report.Exercised: 1, report.NotApplicable: 0} {
		var l List
		l.Accept(swept(report.NewSighting(cut, "")), "ticket 7")
		r := swept()
		r.Matrix[0].Cells = append(r.Matrix[0].Cells, report.Cell{Fault: "cut", Status: status})
		if l.Mark(&r); len(r.Gone) != gone {
			t.Errorf("%s: gone are %q", status, r.Gone)
		}
	}
}

// The same trial that an earlier release explained by the duplicate is now explained by the deleted record, or by a new id.
func TestAnOldEntryAcceptsTheBetterCauseOfItsFault(t *testing.T) {
	entry := Entry{Property: "applied-once", Cause: "repeat-applied", Faults: []string{"cut at consumer/broker ack"}}
	for fault, want := range map[string]bool{entry.Faults[0]: true, "kill at relay/broker publish": false} {
		for _, cause := range []string{"record-deleted", "new-id-for-a-repeat"} {
			if got := entry.matchesViolation("applied-once", report.Sighting{Fault: fault, Cause: cause}, false); got != want {
				t.Errorf("%s, %s: accepted is %t", fault, cause, got)
			}
		}
	}
}

// An earlier release said of a long lease that it never ends.
func TestAnOldEntryAcceptsItsLeaseAsLate(t *testing.T) {
	late := report.Sighting{Fault: "kill at relay/broker publish", Cause: "due-too-late", Outcome: properties.Late}
	for cause, want := range map[string]bool{"claim-never-ends": true, "marked-before-publish": false} {
		if got := (Entry{Property: properties.NoLostEvent, Cause: cause}).matchesViolation(properties.NoStall, late, false); got != want {
			t.Errorf("an entry with the cause %s: accepted is %t", cause, got)
		}
	}
}
