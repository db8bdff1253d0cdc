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
	s := borrowSession(t)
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
			target := manifest.OnBroker(findBuiltin(t, c.target).Target, string(brokers.HTTP))
			target.Relay.Replicas = 1
			sc := parseScenario(t, withFaults(oneOrder, `{at: '`+c.role+`.0/broker "publish" #1 before', do: refuse, with: `+c.with+`}`))
			r := prepareRun(t, s, target)
			if c.property == properties.AppliedOnce { // only a fault-free run shows how many ids an order has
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
			i := slices.IndexFunc(v.Judgement.Results, func(r properties.Result) bool { return r.Property == c.property && len(r.Violations) > 0 })
			if c.property == "" && v.Judgement.Verdict == properties.Pass {
				return
			} else if i < 0 {
				t.Fatalf("want a violation of %q: %s", c.property, judgementText(v))
			}
			told := story.ExplainViolation(v.History, c.property, v.Judgement.Results[i].Violations[0])
			if told.Cause == nil || told.Cause.Name != c.cause || strings.Contains(told.Cause.What+strings.Join(told.Sentences, " "), "he broker") {
				t.Errorf("want the cause %s, in the words of an endpoint: %+v, %q", c.cause, told.Cause, told.Sentences)
			}
		})
	}
}
