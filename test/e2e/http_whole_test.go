//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

// A correct HTTP app with logins and aborts passes a sweep, and every cell is reached.
func TestRunByHTTP(t *testing.T) {
	s := borrowSession(t)
	result, err := s.Run(t.Context(), variation(t, "app-by-http"), harness.Options{
		Out: t.TempDir(), Orders: 1, Depth: harness.DepthSingle, Faults: []faults.Kind{faults.Kill}, Points: "app.",
	})
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict != properties.Pass || result.Points.Unreached != 0 || result.Points.Exercised == 0 {
		t.Errorf("%s, %+v: %v %+v", result.Verdict, result.Points, result.Why, result.Properties)
	}
}

// An order whose commit is held is answered after the hold is released.
func TestLateCommitByHTTP(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload:\n  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}]\n")
	v := runTrials(t, s, variation(t, "app-by-http"), sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Errorf("the verdict is %s; %s", v.Judgement.Verdict, judgementText(v))
	}
	var answered []string
	held := false // the order's own commit, and not the login's
	for _, e := range v.History {
		held = held || e.Wire != nil && e.Wire.Link == "app.0/postgres" && e.Wire.Label == "insert orders" && len(answered) == 0
		if e.Answer != nil {
			answered = append(answered, e.Answer.Order+" "+string(e.Answer.Outcome))
		}
	}
	if !slices.Equal(answered, []string{"o2 ok", "o1 ok"}) || !held {
		t.Errorf("answered: %v, want o2 before o1; o1 written before: %v", answered, held)
	}
}

// A relay may publish several events in one message.
func TestEventsInBatches(t *testing.T) {
	s := borrowSession(t)
	v := runTrials(t, s, variation(t, "relay-publishes-batches"), parseScenario(t, batchPace+"workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n"), 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Fatalf("the verdict is %s; %s", v.Judgement.Verdict, judgementText(v))
	}
	var log []properties.Message
	together := false
	for _, e := range v.History {
		if e.Ledger != nil && e.Ledger.Name == properties.LedgerLog && e.Ledger.Final {
			log = e.Ledger.Log
		}
		together = together || e.Wire != nil && len(e.Wire.More) == 1 && e.Wire.Order == "o1" && e.Wire.More[0].Order == "o2"
	}
	if len(log) != 2 || log[0].Order != "o1" || log[1].Order != "o2" || log[1].Part != 1 || log[1].Sequence != "2" || !together {
		t.Errorf("the log is %+v, seen together on the wire: %v", log, together)
	}
}
