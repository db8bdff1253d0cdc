// Package postmortem_test is the example of docs/guides/incidents.md: a post-mortem as an incident file, a relay that does
// not survive it, and the fix.
package postmortem_test

import (
	"maps"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/targets/reference/polling"
)

func broken() targets.Target { return shopWith("broken-shop", relay(isClosed)) }
func fixed() targets.Target  { return shopWith("fixed-shop", relay(isClosedOrReadOnly)) }

// shopWith returns the built-in outbox with another relay.
func shopWith(name string, relay targets.RoleFunc) targets.Target {
	shop := polling.Target()
	shop.Name, shop.Go = name, maps.Clone(shop.Go)
	shop.Go[targets.RoleRelay] = relay
	return shop
}

func TestMain(m *testing.M) { harness.Main(m, broken(), fixed()) }

func postMortems(t *testing.T) harness.Options {
	if testing.Short() {
		t.Skip("needs PostgreSQL and a broker")
	}
	t.Parallel()
	return harness.Options{Incidents: true, IncidentsFrom: "post-mortems", Jobs: 1, Out: t.TempDir()}
}

func TestTheFixedRelaySurvives(t *testing.T) { harness.Test(t, fixed(), postMortems(t)) }

func TestTheBrokenRelayDoesNot(t *testing.T) {
	result, err := harness.Run(t.Context(), broken(), postMortems(t))
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict != "fail" || result.Incidents[0].Status != harness.VariantViolated {
		t.Fatalf("the verdict is %s: %+v", result.Verdict, result.Incidents)
	}
	for _, p := range result.Properties {
		for _, v := range p.Violations {
			if v.Story.Cause != nil && v.Story.Cause.Name == "read-only-connection-kept" && v.Reproduced.Runs > 0 {
				if _, err := scenario.Load(v.Scenario); err != nil {
					t.Error(err)
				}
				return
			}
		}
	}
	t.Errorf("no violation names the cause and was replayed: %+v", result.Properties)
}
