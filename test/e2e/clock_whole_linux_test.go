//go:build whole

package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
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

// The sixth attempt ends the outage after 25 minutes. The relay then spins, and its next attempt is five minutes away.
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
