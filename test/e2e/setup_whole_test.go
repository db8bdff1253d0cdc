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
