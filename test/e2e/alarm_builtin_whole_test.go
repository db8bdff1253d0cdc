//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The twin of each mutant is its reference, which survives every incident in [TestTheReferencesSurviveTheIncidents].
func TestTheIncidentCatchesTheMutantsOfTheAlarm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ mutant, fails, cause, survives string }{
		{"alarm-on-count", "relay-down", "alarm-on-count", "healthy"},
		{"alarm-on-new-rows", "poison", "alarm-on-new-rows", "relay-down"},
		{"gauge-in-relay-loop", "relay-hangs", "stale-gauge", "relay-down"},
	} {
		t.Run(c.mutant, func(t *testing.T) {
			s, target := borrowSession(t), findBuiltin(t, c.mutant).Target
			wantCauseInAlarmVariant(t, s, target, c.fails, c.cause)
			wantCauseInAlarmVariant(t, s, target, c.survives, "")
		})
	}
}

// wantCauseInAlarmVariant plays one variant of the incident alarm. It must fail with that cause, or pass if cause is empty.
func wantCauseInAlarmVariant(t *testing.T, s *harness.Session, target targets.Target, variant, cause string) {
	t.Helper()
	result, err := s.Run(t.Context(), target, harness.Options{Incidents: true, OnlyIncidents: []string{"alarm/" + variant}, Out: t.TempDir()})
	if cause == "" {
		wantVerdictOfResult(t, result, err, properties.Pass)
	} else if wantVerdictOfResult(t, result, err, properties.Fail); !slices.Equal(causesIn(result), []string{cause}) {
		t.Errorf("the causes are %q, want %s", causesIn(result), cause)
	}
}
