//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The mutants cover each property that rests on a query, each way to read an outbox, and each kind of consumer. Only a manifest
// can say that a second consumer should have had an effect, so dedupe-shared-between-consumers is not among them.
func TestTheMutantsNeedNoQuery(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"save-then-send", "send-then-save", "mark-before-publish", "last-id-cursor", "publish-with-acks-0", "new-id-for-each-retry",
		"dedupe-on-broker-id", "effect-outside-dedupe-transaction", "ack-before-apply", "stale-snapshot", "alarm-on-count", "refused-as-sent",
		"overtake-locked-rows", "pay-then-send", "check-without-lock", "event-for-each-retry", "cancel-without-event", "skip-failed-publish",
		"swallow-handler-error", "handle-before-commit", "effect-outside-mark", "confirm-while-publishing", "position-before-publish",
	} {
		b := findBuiltin(t, name)
		t.Run(b.Name, func(t *testing.T) {
			result := runWithoutQueries(t, b, properties.Fail)
			if !slices.ContainsFunc(result.Properties, func(p report.Property) bool { return p.Name == b.ExpectedViolation && len(p.Violations) > 0 }) {
				t.Errorf("%s was not violated: %+v", b.ExpectedViolation, result.Properties)
			}
		})
	}
}

func TestTheReferencesNeedNoQuery(t *testing.T) {
	t.Parallel()
	for _, b := range builtin.All() {
		if b.ExpectedViolation == "" {
			t.Run(b.Name, func(t *testing.T) {
				runWithoutQueries(t, b, properties.Pass)
			})
		}
	}
}

// After this cut, one of the consumer's two parts subscribes late or never. The manifest names neither of them.
func TestALateSubscriptionIsAwaited(t *testing.T) {
	t.Parallel()
	s := parseScenario(t, oneOrder+`faults: [{at: 'consumer.0/postgres "select pg_class" #1 before', do: cut}]`)
	for name, want := range map[string]properties.Verdict{"consumer-may-subscribe-late": properties.Pass, "consumer-may-never-subscribe": properties.Fail} {
		t.Run(name, func(t *testing.T) {
			target := withoutQueries(variation(t, name))
			replayed, err := openOwnSession(t, session.Options{}).Replay(t.Context(), target, s, 1, harness.Options{Out: t.TempDir()})
			if err != nil || replayed.Judgement.Verdict != want {
				t.Errorf("the verdict is %s, want %s: %v %v", replayed.Judgement.Verdict, want, replayed.Why, err)
			}
		})
	}
}

func withoutQueries(target targets.Target) targets.Target {
	target.Committed, target.Pending, target.Event, target.Handlers = "", "", targets.EventRules{}, nil
	manifest.ChangeConsumers(&target.Manifest, func(_ string, c *targets.Consumer) { c.Names, c.Applied = nil, "" })
	for name, o := range target.Operations {
		target.Operations[name] = manifest.Operation{After: o.After}
	}
	return target
}

func runWithoutQueries(t *testing.T, b builtin.Builtin, want properties.Verdict) harness.Result {
	target := withoutQueries(b.OnFastestClock())
	o := harness.Options{Orders: 1, Replays: 1, StopAtFirst: true, Out: t.TempDir()}
	if b.Incident != "" {
		o.Incidents, o.OnlyIncidents, o.Orders = true, []string{b.Incident}, 0
	} else if b.ExpectedViolation == properties.PerCustomerOrder {
		o.Orders = 2
	} else if b.Name != "polling" { // one reference shows that the learned queries hold in every cell
		o.Quick, o.Orders = true, 0
	}
	result, err := openOwnSession(t, session.Options{CanAddJobs: true}).Run(t.Context(), target, o)
	t.Log(result.Caveat)
	wantVerdictOfResult(t, result, err, want)
	return result
}
