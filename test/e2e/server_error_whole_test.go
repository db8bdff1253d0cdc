//go:build whole

package e2e

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// A trial with a server error is retried. If the retries fail too, its cell is unreached and gives the reason, and
// all other cells are still visited.
func TestAServerErrorAffectsOnlyItsTrial(t *testing.T) {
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
			r.Options.Progress = func(p harness.Progress) { undecided = p.Undecided }
			var hit scenario.Scenario // the first scenario with a fault
			j := injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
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
				t.Errorf("%s after %d trials with a server error, want %s after %d: %v", result.Verdict, j.hits, c.verdict, c.hits, report.UnknownReasons(result))
			}
			if want := map[bool]int{false: 1}[c.verdict == properties.Pass]; undecided != want {
				t.Errorf("the progress reports %d trials without a verdict, want %d", undecided, want)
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
				t.Errorf("the reason is reported twice: %v", result.Why)
			}
		})
	}
}

// If even a fault-free trial gets a server error, the servers are gone. The run ends soon with its findings so
// far, and does not pass.
func TestPersistentServerErrorsEndTheRun(t *testing.T) {
	r := killsOfPublish(t, reference(t))
	gone := false
	j := injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
		gone = gone || len(s.AllFaults()) > 0
		return gone
	})
	result, err := r.Execute(t.Context())
	if !errors.Is(err, errServer) || !strings.Contains(err.Error(), "not even one without a fault") {
		t.Errorf("the run ended with %v", err)
	}
	if j.hits != sweep.MaxTries+1 {
		t.Errorf("the run ended after %d server errors, want %d", j.hits, sweep.MaxTries+1)
	}
	if result.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(result.Why, "\n"), errServer.Error()) {
		t.Errorf("the verdict is %s: %v", result.Verdict, result.Why)
	}
	if len(result.NotTried) != 1 || result.NotTried[0].Reason != report.ReasonInterrupted {
		t.Errorf("not tried: %+v", result.NotTried)
	}
}

// A violation is reported even if the servers fail afterwards.
func TestAServerErrorHidesNoViolation(t *testing.T) {
	r := killsOfPublish(t, findBuiltin(t, "mark-before-publish").Target)
	r.Options.PointFilter, r.Options.Replays = `relay.0/postgres "commit" #1`, 3
	violated := false
	injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
		violated = violated || len(violations(r)) > 0
		return violated
	})
	result, err := r.Execute(t.Context())
	if !errors.Is(err, errServer) {
		t.Errorf("the run ended with %v", err)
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

// A replay with a server error does not count as a replay.
func TestAReplayWithAServerErrorIsNotCounted(t *testing.T) {
	r := killsOfPublish(t, findBuiltin(t, "mark-before-publish").Target)
	r.Options.PointFilter, r.Options.Replays, r.Options.StopAtFirst = `relay.0/postgres "commit" #1`, 3, true
	replayed := 0
	injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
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
	if v := reproducedViolation(t, result, "no-lost-event"); v.Reproduced != (report.Reproduced{Failed: 2, Runs: 2}) {
		t.Errorf("reproduced %+v, want 2 of 2", v.Reproduced)
	}
}

// If the broker dies in the middle of a run, the run ends with an error and the verdict is unknown.
func TestADeadBrokerEndsTheRun(t *testing.T) {
	turns.Take(t)
	s, err := openSession(t.Context(), session.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Logf("close: %v", err) // the broker is dead
		}
	}()
	killed := false
	result, err := s.Run(t.Context(), reference(t), harness.Options{
		Out: t.TempDir(), Orders: 1, Points: "relay.0/broker", Chain: 1,
		Progress: func(p harness.Progress) {
			if p.Phase == "sweep" && p.Done > 0 && !killed {
				killed = true
				if err := serversOf(s).Stacks[0].Broker.Kill(); err != nil {
					t.Error(err)
				}
			}
		},
	})
	if !killed {
		t.Fatal("the sweep did not begin")
	}
	if err == nil || !strings.Contains(err.Error(), "not even one without a fault") {
		t.Errorf("the run ended with %v", err)
	}
	if result.Verdict != properties.UnknownResult || result.Points.Exercised == 0 || len(result.Unreached) > 0 {
		t.Errorf("the verdict is %s: %+v, %+v", result.Verdict, result.Points, result.Unreached)
	}
}

// A server error in a random scenario leaves the run unknown.
func TestAServerErrorIsNeverAPass(t *testing.T) {
	r := killsOfPublish(t, reference(t))
	r.Options.SkipSweep, r.Options.ExploreTrials, r.Options.Seed = true, 2, 1
	injectServerErrors(r, func(s scenario.Scenario, _ int) bool { return len(s.AllFaults()) > 0 })
	result, err := r.Execute(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(result.Why, "\n"), errServer.Error()) {
		t.Errorf("the verdict is %s: %v", result.Verdict, result.Why)
	}
}
