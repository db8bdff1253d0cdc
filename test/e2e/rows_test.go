package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

func TestThreeRelaysCompeteForTheSameRows(t *testing.T) {
	t.Parallel()
	for name, cause := range map[string]string{"polling": "", "relay-leases": "", "relay-claims-nothing": "row-not-claimed", "relay-claims-what-is-claimed": "claim-not-exclusive"} {
		if leftToWhole(name, "polling", "relay-claims-nothing") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			target := pairTarget(t, name)
			addSchema(leaseSchema)(&target)
			target.Drain.Seconds, target.Claims = 1, []string{properties.OneOwner}
			r, contest := prepareRun(t, borrowSession(t), target), plan.Contest(plan.TargetShape{}, trial.ContestRelays).Scenario
			v, err := r.try(t.Context(), 0, contest)
			if cause == "" {
				wantViolated(t, v, err)
				return
			}
			// On a busy machine the relays may read so far apart that the rule has to allow for a takeover.
			for tries := 1; err == nil && v.Judgement.Verdict == properties.Pass && tries < 10; tries++ {
				v, err = r.try(t.Context(), 0, contest)
			}
			wantViolated(t, v, err, properties.OneOwner)
			wantCauseOf(t, v, properties.OneOwner, cause)
		})
	}
}

func TestAnEventIsComparedWithItsRow(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"relay-keeps-digits": nil, "relay-reads-doubles": {properties.EventMatchesRow}} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			target.Claims = []string{properties.EventMatchesRow}
			useSQLApp(&target, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
				`INSERT INTO outbox (event_id, payload) VALUES (gen_random_uuid(), json_build_object('order', '{{.Order}}', 'type', 'express', 'note', 'it''s', 'invoice', 9007199254740993))`)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, oneOrder))
			if wantViolated(t, v, err, want...); want != nil {
				wantCauseOf(t, v, properties.EventMatchesRow, "number-rounded")
			}
		})
	}
}
