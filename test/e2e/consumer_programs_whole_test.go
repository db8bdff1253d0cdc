//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// withOwnDatabases gives both programs a database with the same tables, and lets change adapt each.
func withOwnDatabases(target targets.Target, change func(name string, c *targets.Consumer)) targets.Target {
	target.ConsumerSchemaSQL = map[string][]string{"consumers.billing": {consumerTables}, "consumers.kitchen": {consumerTables}}
	for name, c := range target.Consumers {
		c.Database = &targets.Database{Schema: targets.Schema{Files: []string{name + ".sql"}}}
		change(name, &c)
		target.Consumers[name] = c
	}
	return target
}

func TestEachConsumerProgramHasItsOwnState(t *testing.T) {
	s, sc := borrowSession(t), parseScenario(t, withFaults(oneOrder, killAtFirstPublish))
	for name, want := range map[string][]string{"two-consumers": nil, "two-consumers-of-which-one-repeats": {properties.AppliedOnce}} {
		target := withOwnDatabases(variation(t, name), func(_ string, c *targets.Consumer) {
			c.Applied, c.State = "", &targets.State{Expected: "SELECT ref FROM orders", Actual: "SELECT order_ref FROM effects"}
		})
		v, err := prepareRun(t, s, target).recheck(t.Context(), 0, sc)
		v = withBaseline(v)
		if wantViolated(t, v, err, want...); want != nil && !strings.Contains(judgementText(v), "the state of consumers.kitchen differs") {
			t.Errorf("the kitchen is not named: %s", judgementText(v))
		}
	}
}

// That billing's query works does not make the kitchen's missing effect a violation.
func TestAWrongQueryOfOneConsumerProgramIsNoViolation(t *testing.T) {
	target := withOwnDatabases(variation(t, "two-consumers"), func(name string, c *targets.Consumer) {
		if name == "kitchen" {
			c.Applied = "SELECT event_id, consumer, 1 FROM effects WHERE false"
		}
	})
	v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, oneOrder))
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(v), "consumers.kitchen.applied returned no effect") {
		t.Errorf("the verdict is %s: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}
