//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/meaning"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestAQuickRunOfARelayThatPollsOnceAMinute(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		env  map[string]string
		want properties.Verdict
	}{
		"it retries for ever": {map[string]string{"BUFFER": "yes"}, properties.Pass},
		"it gives up":         {map[string]string{"TRIES": "5"}, properties.Fail},
		// The event arrives after the outage, unless the relay dies first.
		"it gives up, and a buffer hides that": {map[string]string{"PAUSE": "30", "TRIES": "6", "BUFFER": "yes"}, properties.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			result, err := borrowSession(t).Run(t.Context(), slowRelay(t, c.env), harness.Options{Out: t.TempDir(), Quick: true, StopAtFirst: true, Replays: 1})
			if wantVerdictOfResult(t, result, err, c.want); c.want == properties.Fail {
				if causes := causesIn(result); !slices.Contains(causes, "retries-run-out") {
					t.Errorf("the causes are %q", causes)
				}
				return
			}
			var path []string
			for _, step := range result.Path {
				path = append(path, string(step.Step)+": "+step.What)
			}
			if want := string(eventpath.Claim) + ": select outbox"; len(path) != 4 || path[1] != want {
				t.Errorf("the path is %q, want a commit, %q, a publish and a mark", path, want)
			}
		})
	}
}

// The relay spins from its sixth attempt on, which ends the outage after 25 minutes. Its next attempt is five minutes away.
func TestASpinningRelayGetsItsBackoffInSkippedTime(t *testing.T) {
	t.Parallel()
	for tries, want := range map[string][]string{"6": {properties.NoLostEvent}, "1000": nil} {
		t.Run(tries, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: the retries}]`)
			v, err := prepareRun(t, borrowSession(t), slowRelay(t, map[string]string{"SPIN": "1510", "TRIES": tries})).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
			if !slices.ContainsFunc(v.History, func(e history.Event) bool {
				return e.Clock != nil && !e.Clock.IsUncounted && e.Clock.By > 5*time.Second
			}) {
				t.Error("the clock has taken no long step")
			}
		})
	}
}

// The worker sleeps for a day after a failed publish. If a step of the clock made its master replace it, the event would come.
func TestNoStepOfTheClockMakesAMasterCureAStall(t *testing.T) {
	t.Parallel()
	for master, wantsLongSteps := range map[string]bool{"patient": true, "hasty": false} {
		t.Run(master, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]`)
			target := slowRelay(t, map[string]string{"MASTER": master, "POLL": "1", "PAUSE": "999999"})
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, properties.NoStall)
			isLong := func(e history.Event) bool { return e.Clock != nil && e.Clock.By > 5*time.Second }
			if got := slices.ContainsFunc(v.History, isLong); got != wantsLongSteps {
				t.Errorf("the clock has taken long steps: %t", got)
			}
		})
	}
}

func TestTheClockStaysRealWhereItMust(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*targets.Target){
		"a timer that cannot skip: alarm": func(target *targets.Target) { target.Relay.Env["ALARM"] = "yes" },
		"the manifest asks for it":        func(target *targets.Target) { target.Clock = manifest.ClockReal },
		"started without LD_PRELOAD": func(target *targets.Target) {
			target.Relay.Start = append([]string{"env", "-u", "LD_PRELOAD"}, target.Relay.Start...)
		},
	} {
		t.Run(want, func(t *testing.T) {
			s, target := borrowSession(t), slowRelay(t, map[string]string{"POLL": "1"})
			change(&target)
			r := prepareRun(t, s, target)
			v, err := r.try(t.Context(), 0, parseScenario(t, placeOneOrder))
			wantViolated(t, v, err)
			if _, hasSkipped := history.SkippedTime(v.History); hasSkipped || !strings.Contains(r.Result().Clock.Describe(), want) {
				t.Errorf("skipped: %t; the report says %q", hasSkipped, r.Result().Clock.Describe())
			}
		})
	}
}

func TestTheShortOutageOutlastsTwentyAttemptsOnTheRealClock(t *testing.T) {
	t.Parallel()
	for tries, want := range map[string][]string{"20": {properties.NoLostEvent}, "1000": nil} {
		t.Run(tries, func(t *testing.T) {
			// A busy machine stretches a pause of one second this far.
			target := slowRelay(t, map[string]string{"POLL": "1.5", "PAUSE": "1.5", "TRIES": tries})
			target.Clock = manifest.ClockReal
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: the first retries}]`)
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
			if saved := meaning.Add(sc, v.History).Faults[0]; saved.Lasts != "" || saved.For <= faults.MinShortOutage {
				t.Errorf("the fault is saved as %s, want its length", saved)
			}
		})
	}
}

func TestAnOutageOutlastsSlowRetries(t *testing.T) {
	t.Parallel()
	for tries, want := range map[string][]string{"8": {properties.NoLostEvent}, "1000": nil} {
		t.Run(tries, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: the retries}]`)
			r := prepareRun(t, borrowSession(t), slowRelay(t, map[string]string{"PAUSE": "30", "TRIES": tries}))
			v, err := r.recheck(t.Context(), 0, sc)
			if wantViolated(t, v, err, want...); want != nil {
				wantCauseOfFirstViolation(t, v, "retries-run-out", "attempts in 3m")
			}
		})
	}
}

func TestTheLongOutageOutlastsTwentyAttemptsAMinuteApart(t *testing.T) {
	t.Parallel()
	for tries, want := range map[string][]string{"20": {properties.NoLostEvent}, "1000": nil} {
		t.Run(tries, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: the retries}]`)
			v, err := prepareRun(t, borrowSession(t), slowRelay(t, map[string]string{"PAUSE": "60", "TRIES": tries})).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}
