//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// A sweep restarts a relay while its predecessor's session still holds a session-level lock.
func TestARelayMeetsTheSessionOfItsPredecessor(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"relay-asks-once-to-lead": {properties.NoStall}, "relay-asks-again-to-lead": nil} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			target.Relay.Replicas = 1
			r := prepareRun(t, borrowSession(t), target)
			r.Options.Orders = 1
			if err := r.Recorder.RecordFirstRuns(t.Context(), 1); err != nil {
				t.Fatal(err)
			}
			cells := plan.New(r.Recorder.Recordings[:1], plan.Options{Faults: []faults.Kind{faults.Kill}, PointFilter: "relay.0/"}).CellsOfRows("lingering-session")
			if len(cells) != 1 {
				t.Fatalf("the cells are %v", cells)
			}
			v, err := r.recheck(t.Context(), 0, cells[0].Scenario)
			wantViolated(t, v, err, want...)
		})
	}
}

// The dead consumer's locks are still held when the event is redelivered, and for longer than the new consumer's
// lock timeout.
func TestAConsumerMeetsTheLocksOfItsPredecessor(t *testing.T) {
	t.Parallel()
	for target, want := range map[string]properties.Verdict{"consumer-skips-what-is-locked": properties.Fail, "consumer-gives-back-what-is-locked": properties.Pass} {
		t.Run(target, func(t *testing.T) {
			sc := parseScenario(t, withFaults(oneOrder, killAt(`consumer.0/postgres "insert effects" #1 unanswered`, "while backends linger")))
			if v := runTrials(t, borrowSession(t), variation(t, target), sc, 1)[0]; v.Judgement.Verdict != want {
				t.Errorf("%s, want %s: %s", v.Judgement.Verdict, want, judgementText(v))
			}
		})
	}
}

// A role that takes a second to start still finds its dead predecessor's transaction open, with or without a ready
// rule.
func TestBackendsLingerUntilTheRoleHasRestarted(t *testing.T) {
	t.Parallel()
	for target, c := range map[string]struct {
		point string
		there func(properties.Event) bool
	}{
		"app-by-http-starts-slowly": {`app.0/postgres "insert outbox" #1 unanswered`, func(e properties.Event) bool {
			return e.Process != nil && e.Process.Instance == "app.0" && e.Process.What == "ready"
		}},
		"consumer-starts-slowly": {`consumer.0/postgres "insert effects" #1 unanswered`, func(e properties.Event) bool {
			return e.Wire != nil && e.Wire.Link == "consumer.0/broker" && e.Wire.What == properties.WireOpen
		}},
	} {
		t.Run(target, func(t *testing.T) {
			sc := parseScenario(t, withFaults(twoOrders, killAt(c.point, "while backends linger")))
			var came []string
			for _, e := range runTrials(t, borrowSession(t), variation(t, target), sc, 1)[0].History {
				if e.Fault != nil {
					came = append(came, e.Fault.What)
				} else if c.there(e) {
					came = append(came, "there")
				}
			}
			came = slices.Compact(came) // a role may have several connections
			if want := []string{"there", "fired", "there", "healed"}; !slices.Equal(came, want) {
				t.Errorf("%q, want %q", came, want)
			}
		})
	}
}
