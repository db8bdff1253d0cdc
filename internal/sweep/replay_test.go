package sweep

import (
	"fmt"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// A replay reports the number of executions with each verdict, the worst judgement, and each reason for unknown
// once.
func TestAReplayReportsWhyExecutionsAreUnknown(t *testing.T) {
	history := func(n int) []properties.Event { return []properties.Event{{Seq: n}} }
	unknown := func(why string, rest ...string) properties.Judgement {
		return properties.Judgement{Verdict: properties.UnknownResult, Why: rest, Results: []properties.Result{
			{Property: properties.AppliedOnce, Claimed: true, Verdict: properties.UnknownResult, Why: []string{why}},
			{Property: properties.WritesSurviveBrokerOutages, Verdict: properties.UnknownResult, Why: []string{"what is not claimed"}},
		}}
	}
	var r Replayed
	for i, j := range []properties.Judgement{
		{Verdict: properties.Pass},
		unknown("o1 is not there"),
		{Verdict: properties.Fail},
		unknown("o2 is not there", "the fault did not fire"),
		{Verdict: properties.Pass},
		{Verdict: properties.Fail},
	} {
		r.addExecution(j, history(i+1))
	}
	if r.Runs != 6 || r.Failed != 2 || r.Passed != 2 || r.Unknown != 2 {
		t.Errorf("%+v", r)
	}
	if r.Judgement.Verdict != properties.Fail || r.History[0].Seq != 3 || r.FirstUnknown[0].Seq != 2 {
		t.Errorf("judged is %v: %s; the first unknown one is %v", r.History, r.Judgement.Verdict, r.FirstUnknown)
	}
	want := []string{"applied-once: o1 is not there (and 1 more like this, of other orders or trials)", "the fault did not fire"}
	if !slices.Equal(r.Why, want) {
		t.Errorf("told %q, want %q", r.Why, want)
	}
	for i := range 30 {
		r.addExecution(unknown("cause "+string(rune('A'+i))+fmt.Sprint(i)), history(7+i))
	}
	if len(r.Why) != triage.MaxReasons+1 {
		t.Errorf("%d reasons are told", len(r.Why))
	}
}

// A violation of a property that the target does not claim is no failure, but it is counted.
func TestAReplayCountsWhatIsNotClaimed(t *testing.T) {
	broken := func(v properties.Verdict) properties.Judgement {
		return properties.Judgement{Verdict: v, Results: []properties.Result{{Property: "another", Verdict: properties.Fail, Violations: make([]properties.Violation, 1)}}}
	}
	var r Replayed
	for _, j := range []properties.Judgement{broken(properties.Pass), broken(properties.UnknownResult), broken(properties.Fail), {Verdict: properties.Pass}} {
		r.addExecution(j, nil)
	}
	if r.Unclaimed != 2 {
		t.Errorf("%d executions violate what is not claimed alone, want 2", r.Unclaimed)
	}
}

// A target that fails without any fault has no baseline. The replay must still report the failure.
func TestAReplayThatFailsWithoutItsFaults(t *testing.T) {
	pass, unknown := properties.Judgement{Verdict: properties.Pass}, properties.Judgement{Verdict: properties.UnknownResult}
	failure := func(property string) properties.Judgement {
		return properties.Judgement{Verdict: properties.Fail, Results: []properties.Result{{Property: property, Claimed: true, Violations: make([]properties.Violation, 1)}}}
	}
	stall := failure(properties.NoStall)
	for _, c := range []struct {
		faulted, baseline properties.Judgement
		want              bool
	}{
		{unknown, stall, true},
		{unknown, pass, false},
		{stall, stall, true},
		{failure(properties.NoLostEvent), stall, false},
		{pass, stall, false},
	} {
		var r Replayed
		r.addExecution(c.faulted, []properties.Event{{Seq: 1}})
		r.preferFailedBaseline(triage.Trial{Judgement: c.baseline, Outcome: trial.Outcome{History: []properties.Event{{Seq: 9}}}})
		if r.WithoutFaults != c.want || c.want && (r.Judgement.Verdict != properties.Fail || r.History[0].Seq != 9) {
			t.Errorf("%+v, and %+v without faults: %+v", c.faulted, c.baseline, r)
		}
	}
}
