package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// On an HTTP endpoint, one refusal makes each mutant fail with its own cause, and the reference passes the same refusal.
func TestSmokeMutantsOnAnHTTPEndpoint(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ target, role, with, property, cause string }{
		{"polling", "relay", "slow", "", ""},
		{"new-id-for-each-retry", "relay", "slow", properties.AppliedOnce, "new-id-for-a-repeat"},
		{"send-inside-transaction", "app", "500", properties.NoGhostEvent, "published-uncommitted"},
		{"polling", "relay", "429", "", ""},
		{"mark-on-any-status", "relay", "429", properties.NoLostEvent, "gave-up-after-error"},
	} {
		if leftToWhole(c.with, "slow") {
			continue
		}
		t.Run(c.target+" with "+c.with, func(t *testing.T) {
			fault := `{at: '` + c.role + `.0/broker "publish" #1 before', do: refuse, with: ` + c.with + `}`
			wantCauseAtDestination(t, brokers.HTTP, c.target, fault, c.property, c.cause)
		})
	}
}

// wantCauseAtDestination injects a fault into a built-in target. Without a property, the target must pass.
func wantCauseAtDestination(t *testing.T, kind brokers.Kind, name, fault, property, cause string) {
	t.Helper()
	target := manifest.OnBroker(findBuiltin(t, name).Target, string(kind))
	target.Relay.Replicas = 1
	r, sc := prepareRun(t, borrowSession(t), target), parseScenario(t, withFaults(oneOrder, fault))
	if property == properties.AppliedOnce { // only a fault-free run shows how many ids an order has
		faultFree, err := r.try(t.Context(), 0, sc.Calm())
		if err != nil {
			t.Fatal(err)
		}
		r.Baselines.AddFaultFreeTrial(faultFree)
	}
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	if property == "" {
		wantViolated(t, v, nil)
		return
	}
	i := slices.IndexFunc(v.Judgement.Results, func(r properties.Result) bool { return r.Property == property && len(r.Violations) > 0 })
	if i < 0 {
		t.Fatalf("want a violation of %s: %s", property, judgementText(v))
	}
	told := story.ExplainViolation(v.History, property, v.Judgement.Results[i].Violations[0])
	if told.Cause == nil || told.Cause.Name != cause || strings.Contains(told.Cause.What+strings.Join(told.Sentences, " "), "he broker") {
		t.Errorf("want the cause %s, in the words of the destination: %+v, %q", cause, told.Cause, told.Sentences)
	}
}
