//go:build whole

package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// incidentPair is a target with a bug that needs an incident, and its twin without that bug.
type incidentPair struct {
	only         string
	mutant, twin targets.Target
	cause        string
}

// incidentPairs has a pair for each built-in incident. The pairs for errors are in package incident and in
// [TestOnlyItsOwnFaultCatchesAMutant], and those for alarm in [TestTheIncidentCatchesTheMutantsOfTheAlarm]. An empty cause is not checked.
func incidentPairs(t *testing.T) []incidentPair {
	remembering := func(retention string) targets.Target {
		return tidying(t, "DELETE FROM deduplication WHERE seen_at < now() - interval '"+retention+"'")
	}
	return []incidentPair{
		{"postgres-restart/at-work", variation(t, "relay-stops-when-postgres-shuts-down"), reference(t), "stopped-after-restart"},
		{"broker-restart/at-work", variation(t, "relay-stops-in-lame-duck-mode"), reference(t), "stopped-after-restart"},
		{"failover/at-work", variation(t, "relay-keeps-its-connection"), variation(t, "relay-drops-its-connection"), "read-only-connection-kept"},
		{"long-outage/one-order", countingAttempts(t, "o.rejections < 25"), countingAttempts(t, "true"), ""},
		{"backlog", wanting(t, "o.id > (SELECT max(id) - 4900 FROM outbox)"), wanting(t, "true"), ""},
		{"poison", variation(t, "relay-skips-what-fails"), variation(t, "relay-marks-what-fails"), "poison-fills-the-poll"},
		{"downtime/consumer", remembering("6 days"), remembering("8 days"), "record-deleted"},
		{"pooler/relay", claimingTarget(t, "relay-waits-for-notifications", notifySchema), claimingTarget(t, "relay-listens-and-polls", notifySchema), "listen-behind-pooler"},
		{"big-ids/53-bit", variation(t, "relay-rounds-its-ids"), variation(t, "relay-keeps-its-ids"), "id-not-exact"},
	}
}

// Other tests give these mutants scenarios that were written for them. Here the built-in stories must catch them, and
// the quick sweep must not.
func TestEachIncidentCatchesItsMutant(t *testing.T) {
	t.Parallel()
	for _, pair := range incidentPairs(t) {
		t.Run(pair.only, func(t *testing.T) {
			turns.Take(t)
			// With this budget, a busy machine gets the whole backlog too.
			incident := harness.Options{Incidents: true, OnlyIncidents: []string{pair.only}, Budget: time.Hour}
			t.Run("twin", func(t *testing.T) { wantVerdictOfRun(t, pair.twin, incident, properties.Pass) })
			t.Run("mutant", func(t *testing.T) {
				causes := causesIn(wantVerdictOfRun(t, pair.mutant, incident, properties.Fail))
				if pair.cause != "" && !slices.Contains(causes, pair.cause) {
					t.Errorf("the causes are %q, want %s", causes, pair.cause)
				}
			})
			t.Run("quick", func(t *testing.T) { wantVerdictOfRun(t, pair.mutant, harness.Options{Quick: true}, properties.Pass) })
		})
	}
}

// wantVerdictOfRun runs the target on servers of its own, and checks the verdict.
func wantVerdictOfRun(t *testing.T, target targets.Target, o harness.Options, want properties.Verdict) harness.Result {
	t.Helper()
	o.Out = t.TempDir()
	result, err := harness.Run(t.Context(), target, o)
	wantVerdictOfResult(t, result, err, want)
	return result
}

func causesIn(result harness.Result) (names []string) {
	for _, p := range result.Properties {
		for _, v := range p.Violations {
			if v.Story != nil && v.Story.Cause != nil {
				names = append(names, v.Story.Cause.Name)
			}
		}
	}
	return names
}
