package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// A segment whose fault does not fire ends the trial. The later segments do not count as exercised.
func TestAScenarioThatMissesAFaultIsUnknown(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    faults: [{at: 'relay.0/broker "publish" #7 before', do: cut}]
  - workload: [{place: {order: o3}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`)
	v := runTrials(t, s, reference(t), sc, 1)[0]
	if v.Judgement.Verdict != properties.UnknownResult {
		t.Errorf("the verdict is %s", v.Judgement.Verdict)
	}
	if why := v.WhyNotFired(); !strings.Contains(why, `#7 never came`) || !strings.Contains(why, "segment 1 ended, but") {
		t.Errorf("why: %s", why)
	}
}

// In a batch segment the relays start after the orders, as they do in a batch run.
func TestABatchSegmentHoldsTheRelays(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - pace: batch
    workload: [{place: {order: o2}}, {place: {order: o3}}]
    faults: [{at: 'relay.0/postgres "update outbox" #1 unanswered', do: kill}]
  - workload: [{place: {order: o4}}]
`)
	v := runTrials(t, s, reference(t), sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Fatalf("the verdict is %s: %s", v.Judgement.Verdict, judgementText(v))
	}
	answered, segment, claims := 0, 0, 0
	for _, e := range v.History {
		switch {
		case e.Kind == properties.KindSegment:
			segment = e.Segment
		case e.Answer != nil && segment == 1:
			answered++
		case e.Wire != nil && segment == 1 && e.Wire.Label == "select outbox" && e.Wire.What == properties.WireReply:
			if claims++; claims == 1 && (answered != 2 || e.Wire.Rows != 2) {
				t.Errorf("the first claim came after %d answers and found %d rows, want both orders", answered, e.Wire.Rows)
			}
		}
	}
	if claims == 0 {
		t.Error("no claim was seen")
	}
	again, err := scenario.Format(sc)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(again), "segments:") {
		t.Errorf("the file lost its segments:\n%s", again)
	}
}
