//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A relay that streams cannot be pooled. That is no violation, and the job knows it from then on.
func TestAPoolerDoesNotApplyToReplication(t *testing.T) {
	s, pooled := borrowSession(t), parseScenario(t, "pooler: [relay]\n"+oneOrder)
	const reason = "the relay opens a replication connection"
	target := findBuiltin(t, "cdc").Target
	r := prepareRun(t, s, target)
	v, err := r.try(t.Context(), 0, pooled)
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(v), reason) {
		t.Errorf("%s, %v:\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
	if why := r.Pool.Jobs[0].WhyNotApplicable(pooled); !strings.Contains(why, reason) {
		t.Errorf("the scenario is not applicable because %q", why)
	}
	target.Relay.Pooler = "transaction"
	if _, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, oneOrder)); err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("the manifest's pooler gives %v", err)
	}
}

func TestALargeIDInJSONStaysExact(t *testing.T) {
	target := reference(t)
	target.Committed = "SELECT ref, to_jsonb(id) FROM orders"
	v := runTrials(t, borrowSession(t), target, parseScenario(t, "sequences: 9007199254740993\n"+oneOrder), 1)[0]
	wantViolated(t, v, nil)
	hasRowID("9007199254740993")(t, v)
}

func TestLargeIDs(t *testing.T) {
	const (
		orders     = threeOrders + "  - place: {order: o4, customer: c2}\n"
		near2To31  = "sequences: 2147483645\n" + orders
		near2To53  = "sequences: 9007199254740990\n" + orders
		integerIDs = "ALTER TABLE outbox ALTER id TYPE integer"
	)
	runIncidentCases(t, []incidentCase{
		{name: "polling at 2^31", scenario: near2To31, check: hasRowID("2147483648")},
		{name: "polling at 2^53", scenario: near2To53, check: hasRowID("9007199254740993")},
		{name: "cdc at 2^31", target: "cdc", scenario: near2To31},
		{name: "cdc at 2^53", target: "cdc", scenario: near2To53},
		{name: "an integer id runs out", schema: integerIDs, scenario: near2To31, violated: properties.TakesOrders, cause: "ids-run-out", inMakeTest: true},
		{name: "an integer id is left alone at 2^53", schema: integerIDs, scenario: near2To53},
		{name: "the consumer's ids run out", schema: "ALTER TABLE effects ALTER id TYPE integer", scenario: "sequences: 2147483646\n" + twoOrders, violated: properties.AppliedOnce, cause: "ids-run-out"},
		{name: "a float rounds", target: "relay-rounds-its-ids", scenario: near2To53, violated: properties.ComesToRest, cause: "id-not-exact", inMakeTest: true},
		{name: "a float is exact at 2^31", target: "relay-rounds-its-ids", scenario: near2To31},
		{name: "32 bits truncate", target: "relay-truncates-its-ids", scenario: near2To31, violated: properties.ComesToRest, cause: "id-not-exact"},
		{name: "64 bits are exact", target: "relay-keeps-its-ids", scenario: near2To53, check: hasRowID("9007199254740993"), inMakeTest: true},
	})
}
