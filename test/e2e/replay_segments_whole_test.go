//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

// A replayed scenario proves a loss in a middle segment, because each segment waits as long as a proof needs.
func TestAReplayedScenarioProvesItsLoss(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: kill}]
  - workload: [{place: {order: o3}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`)
	replayed, err := s.Replay(t.Context(), findBuiltin(t, "mark-before-publish").Target, sc, 1, harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if replayed.Failed != 1 {
		t.Fatalf("%+v", replayed)
	}
	for _, p := range replayed.Judgement.Results {
		for _, v := range p.Violations {
			if p.Property != properties.NoLostEvent || v.Order != "o2" {
				t.Errorf("%s: %s", p.Property, v.Summary)
			}
		}
	}
}

// A replayed scenario names the fault that did not fire, even with the long waits of a proof.
func TestAReplayedScenarioNamesTheFaultThatMissed(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    faults: [{at: 'relay.0/broker "publish" #7 before', do: cut}]
  - workload: [{place: {order: o3}}]
`)
	replayed, err := s.Replay(t.Context(), reference(t), sc, 1, harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if replayed.Unknown != 1 {
		t.Fatalf("%+v", replayed)
	}
	const want = `segment 1 ended, but cut at relay.0/broker "publish" #7 before did not fire: "publish" was seen once`
	reported := strings.Join(replayed.Judgement.Why, "\n")
	if !strings.Contains(reported, want) {
		t.Errorf("the reasons are %q, want %q", reported, want)
	}
}

// A process with "restart: never" is restarted at the end of its segment, so that the next segment's fault can
// fire.
func TestRestartNeverLastsOnlyForItsSegment(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}, {place: {order: o3}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: kill, then: {restart: never}}]
  - workload: [{place: {order: o4}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: kill}]
`)
	replayed, err := s.Replay(t.Context(), reference(t), sc, 1, harness.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if replayed.Passed != 1 {
		t.Errorf("%+v", replayed)
	}
}
