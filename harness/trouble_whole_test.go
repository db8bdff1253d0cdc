//go:build whole

package harness

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
)

// A trial that a server does not let come to its end is repeated. If that does not
// help, its cell is unreached and says why, and all others are visited.
func TestTroubleInATrialIsTheTrialsOwn(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		times   int
		verdict properties.Verdict
		hits    int
	}{
		{"once", 1, properties.Pass, 1},
		{"as often as it is tried", sweep.MaxTries, properties.UnknownResult, sweep.MaxTries},
		{"always", 1000, properties.UnknownResult, sweep.MaxTries},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := killsOfPublish(t, reference(t))
			n, undecided := 0, 0
			r.Options.Progress = func(p Progress) { undecided = p.Undecided }
			var hit scenario.Scenario // the first one with a fault
			j := trouble(r, func(s scenario.Scenario, _ int) bool {
				if len(hit.Faults) == 0 {
					hit = s
				}
				if len(s.Faults) == 0 || !reflect.DeepEqual(s, hit) {
					return false
				}
				n++
				return n <= c.times
			})
			result, err := r.Execute(t.Context())
			if err != nil {
				t.Fatalf("the run ended: %v", err)
			}
			if result.Verdict != c.verdict || j.hits != c.hits {
				t.Errorf("%s after %d trials with trouble, want %s after %d: %v", result.Verdict, j.hits, c.verdict, c.hits, report.UnknownReasons(result))
			}
			if want := map[bool]int{false: 1}[c.verdict == properties.Pass]; undecided != want {
				t.Errorf("the progress tells of %d trials without a verdict, want %d", undecided, want)
			}
			if c.verdict == properties.Pass {
				return
			}
			if len(result.Unreached) != 1 || !strings.Contains(result.Unreached[0].Why, errServer.Error()) || result.Unreached[0].Fault != hit.Faults[0].String() {
				t.Errorf("unreached: %+v", result.Unreached)
			}
			if result.Points.Exercised == 0 || result.Points.Exercised != result.Points.Total-result.Points.NotApplicable-1 {
				t.Errorf("not all the others were exercised: %+v", result.Points)
			}
			if len(result.Why) > 0 {
				t.Errorf("it is told twice: %v", result.Why)
			}
		})
	}
}

// When not even a trial without faults can be carried out, the environment is
// gone. The run ends soon, with what it has found so far, which is no pass.
func TestAGoneEnvironmentEndsTheRun(t *testing.T) {
	r := killsOfPublish(t, reference(t))
	gone := false
	j := trouble(r, func(s scenario.Scenario, _ int) bool {
		gone = gone || len(s.AllFaults()) > 0
		return gone
	})
	result, err := r.Execute(t.Context())
	if !errors.Is(err, errServer) || !strings.Contains(err.Error(), "not even one without a fault") {
		t.Errorf("it ended with %v", err)
	}
	if j.hits != sweep.MaxTries+1 {
		t.Errorf("it took %d trials to see, want %d", j.hits, sweep.MaxTries+1)
	}
	if result.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(result.Why, "\n"), errServer.Error()) {
		t.Errorf("the verdict is %s: %v", result.Verdict, result.Why)
	}
	if len(result.NotTried) != 1 || result.NotTried[0].Reason != report.ReasonInterrupted {
		t.Errorf("not tried: %+v", result.NotTried)
	}
}

// A violation that was found before the end of the environment is told.
func TestTroubleHidesNoViolation(t *testing.T) {
	r := killsOfPublish(t, find(t, "mark-before-publish").Target)
	r.Options.Points, r.Options.Replays = `relay.0/postgres "commit" #1`, 3
	violated := false
	trouble(r, func(s scenario.Scenario, _ int) bool {
		violated = violated || len(violations(r)) > 0
		return violated
	})
	result, err := r.Execute(t.Context())
	if !errors.Is(err, errServer) {
		t.Errorf("it ended with %v", err)
	}
	if result.Verdict != properties.Fail {
		t.Fatalf("the verdict is %s: %v", result.Verdict, report.UnknownReasons(result))
	}
	for _, p := range result.Properties {
		for _, v := range p.Violations {
			if v.Reproduced.Runs != 0 || v.Scenario == "" {
				t.Errorf("%s: %+v", p.Name, v)
			}
		}
	}
}

// A replay that could not be carried out says nothing about the violation.
func TestTroubleInAReplayIsNotCounted(t *testing.T) {
	r := killsOfPublish(t, find(t, "mark-before-publish").Target)
	r.Options.Points, r.Options.Replays, r.Options.StopAtFirst = `relay.0/postgres "commit" #1`, 3, true
	replayed := 0
	trouble(r, func(s scenario.Scenario, _ int) bool {
		found := len(violations(r)) > 0
		if found && len(s.AllFaults()) > 0 {
			replayed++
		}
		return found && len(s.AllFaults()) > 0 && replayed <= sweep.MaxTries
	})
	result, err := r.Execute(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if v := conviction(t, result, "no-lost-event"); v.Reproduced != (report.Reproduced{Failed: 2, Runs: 2}) {
		t.Errorf("reproduced %+v, want 2 of 2", v.Reproduced)
	}
}

// The cells of a chain with trouble are visited alone.
func TestTroubleInAChain(t *testing.T) {
	r := prepared(t, borrow(t), reference(t))
	cells := chainOf(t, r, "relay.0/broker")
	trouble(r, func(s scenario.Scenario, _ int) bool { return len(s.Segments) > 0 && len(s.AllFaults()) > 0 })
	if got := walkOver(t, r, cells); got.alone != len(cells) || got.by[report.Exercised] != len(cells) {
		t.Errorf("of %d cells: %+v, want each exercised alone", len(cells), got)
	}
}
