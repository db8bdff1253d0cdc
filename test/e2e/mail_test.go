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

// On a mail server, one fault makes each mutant fail with its own cause, and the reference passes the same fault.
func TestSmokeMutantsOnAMailServer(t *testing.T) {
	t.Parallel()
	const (
		refused     = `{at: 'relay.0/broker "publish" #1 before', do: refuse, with: 451}`
		unanswered  = `{at: 'relay.0/broker "publish" #1 unanswered', do: cut}`
		killedAfter = `{at: 'app.0/broker "publish" #1 after', do: kill}`
	)
	for _, c := range []struct{ name, target, fault, property, cause string }{
		{"a refusal", "polling", refused, "", ""},
		{"a refusal taken as sent", "mark-on-any-status", refused, properties.NoLostEvent, "gave-up-after-error"},
		{"a lost reply", "polling", unanswered, "", ""},
		{"a new id after a lost reply", "new-id-for-each-retry", unanswered, properties.AppliedOnce, "new-id-for-a-repeat"},
		{"a mail before the commit", "send-inside-transaction", killedAfter, properties.NoGhostEvent, "published-uncommitted"},
	} {
		if leftToWhole(c.name, "a lost reply", "a new id after a lost reply") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			target := manifest.OnBroker(findBuiltin(t, c.target).Target, string(brokers.SMTP))
			target.Relay.Replicas = 1
			r, sc := prepareRun(t, borrowSession(t), target), parseScenario(t, withFaults(oneOrder, c.fault))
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
			if c.property == "" {
				wantViolated(t, v, nil)
				return
			}
			i := slices.IndexFunc(v.Judgement.Results, func(r properties.Result) bool { return r.Property == c.property && len(r.Violations) > 0 })
			if i < 0 {
				t.Fatalf("want a violation of %s: %s", c.property, judgementText(v))
			}
			told := story.ExplainViolation(v.History, c.property, v.Judgement.Results[i].Violations[0])
			if told.Cause == nil || told.Cause.Name != c.cause || strings.Contains(told.Cause.What+strings.Join(told.Sentences, " "), "he broker") {
				t.Errorf("want the cause %s, in the words of a mail server: %+v, %q", c.cause, told.Cause, told.Sentences)
			}
		})
	}
}
