//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// oneFaultMutant is a target that only one kind of variant catches.
type oneFaultMutant struct {
	name string
	// caughtBy is a part of the names of the variants that must catch the mutant.
	caughtBy string
	property string
	outcome  properties.Delivery
	cause    string
}

// Each mutant goes through a group of variants that differ in one thing, and survives all but its own. The twin survives
// the whole group.
func TestOnlyItsOwnFaultCatchesAMutant(t *testing.T) {
	t.Parallel()
	const stall, lost = properties.NoStall, properties.NoLostEvent
	for _, c := range []struct {
		broker, group, twin string
		mutants             []oneFaultMutant
	}{
		{"nats", "errors/mark", "relay-stops-at-a-wrong-password", []oneFaultMutant{
			{"relay-stops-when-cancelled", "57014", stall, properties.Stalled, "stopped-after-error"},
			{"relay-stops-at-a-refused-login", "53300", stall, properties.Stalled, "stopped-after-error"},
		}},
		{"rabbitmq", "errors/publish", "relay-recovers-its-channel", []oneFaultMutant{
			{"relay-keeps-a-closed-channel", "channel-closed", stall, properties.Stalled, "idle-after-error"},
			{"relay-stays-blocked", "blocked", stall, properties.Stalled, "blocked-for-good"},
		}},
		{"kafka", "errors/publish", "relay-waits-for-its-replicas", []oneFaultMutant{
			{"relay-accepts-too-few-replicas", "NOT_ENOUGH_REPLICAS", lost, properties.Lost, "gave-up-after-error"},
		}},
		{"sqs", "errors/publish", "relay-skips-invalid-messages", []oneFaultMutant{
			{"relay-skips-client-errors", "throttling", lost, properties.Lost, "gave-up-after-error"},
		}},
		{"nats", "pooler", "app-names-no-statement", []oneFaultMutant{
			{"app-names-its-statements", "pooler/app", properties.TakesOrders, "", "prepared-behind-pooler"},
		}},
		{"nats", "pooler", "consumer-names-no-statement", []oneFaultMutant{
			{"consumer-names-its-statement", "pooler/consumer", properties.AppliedOnce, properties.Lost, "prepared-behind-pooler"},
		}},
	} {
		t.Run(c.twin, func(t *testing.T) {
			s := sessionOnBroker(t, c.broker)
			t.Run("twin", func(t *testing.T) { runIncidents(t, s, variation(t, c.twin), c.group, properties.Pass) })
			for _, m := range c.mutants {
				t.Run(m.name, func(t *testing.T) {
					m.wantCaught(t, runIncidents(t, s, variation(t, m.name), c.group, properties.Fail))
				})
			}
		})
	}
}

// PostgreSQL empties an unlogged table only after a crash. What a server loses is no violation, so the verdict is unknown
// and names the table.
func TestOnlyACrashOfPostgresEmptiesAnUnloggedOutbox(t *testing.T) {
	const crash = "postgres-restart/killed-after-commit"
	// The relay must not read the row in the instant between the commit and the crash.
	s, twin := borrowSession(t), variation(t, "relay-waits-for-old-rows")
	mutant := twin
	addSchema("ALTER TABLE outbox SET UNLOGGED")(&mutant)
	if blame := runIncidents(t, s, mutant, crash, properties.UnknownResult).Blame; !strings.Contains(blame, "the unlogged table outbox") {
		t.Errorf("the blame is %q, want the unlogged table", blame)
	}
	runIncidents(t, s, twin, crash, properties.Pass)
	v, err := tryRestart(t, s, mutant, `restart postgres at app.0/postgres "commit" #1 after`)
	wantViolated(t, v, err)
}

// A killed broker sends no notice. Its clients cannot tell that from a broken connection, so a cut catches this mutant too.
func TestAKilledBrokerSendsNoNotice(t *testing.T) {
	const restart = `restart broker at relay.0/postgres "update outbox" #1 after`
	s, mutant := sessionOnBroker(t, "rabbitmq"), variation(t, "relay-reconnects-only-when-told")
	t.Run("mutant", func(t *testing.T) {
		v, err := tryRestart(t, s, mutant, restart+", by SIGKILL")
		wantViolated(t, v, err, properties.NoStall)
		wantCauseOfFirstViolation(t, v, "stopped-after-restart", "the broker was killed")
	})
	t.Run("in order", func(t *testing.T) {
		v, err := tryRestart(t, s, mutant, restart)
		wantViolated(t, v, err)
	})
	t.Run("twin", func(t *testing.T) {
		v, err := tryRestart(t, s, variation(t, "relay-recovers-its-channel"), restart+", by SIGKILL")
		wantViolated(t, v, err)
	})
}

// runIncidents runs an incident or some of its variants, and checks the verdict.
func runIncidents(t *testing.T, s *harness.Session, target targets.Target, only string, want properties.Verdict) harness.Result {
	t.Helper()
	result, err := s.Run(t.Context(), target, harness.Options{Incidents: true, OnlyIncidents: []string{only}, Replays: 1, Out: t.TempDir()})
	wantVerdictOfResult(t, result, err, want)
	return result
}

// wantCaught checks the violation of the mutant's own variants, and that the mutant has survived some others and failed none.
func (m oneFaultMutant) wantCaught(t *testing.T, result harness.Result) {
	t.Helper()
	want, survived := []report.ViolatedProperty{{Property: m.property, Outcome: m.outcome}}, 0
	for _, incident := range result.Incidents {
		for _, v := range incident.Variants {
			switch {
			case strings.Contains(v.Name, m.caughtBy):
				if !slices.Equal(v.Violated, want) {
					t.Errorf("%s is %s with %v, want %v: %s", v.Name, v.Status, v.Violated, want, v.Reason)
				}
			case v.Status == harness.VariantSurvived:
				survived++
			default:
				t.Errorf("%s is %s with %v, want survived: %s", v.Name, v.Status, v.Violated, v.Reason)
			}
		}
	}
	if survived == 0 {
		t.Error("the mutant has survived no variant")
	}
	if causes := slices.Compact(causesIn(result)); !slices.Equal(causes, []string{m.cause}) {
		t.Errorf("the causes are %q, want %s", causes, m.cause)
	}
}
