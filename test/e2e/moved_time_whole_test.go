//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The first event goes out twice, because the second is missing until the lease of their batch ends. If its id comes from
// created_at, only a move gives the duplicate another id.
func TestAMovedTimeCreatesNoViolation(t *testing.T) {
	t.Parallel()
	const claim = `ALTER TABLE outbox ADD due_at timestamptz;
		CREATE FUNCTION claim() RETURNS TABLE (id bigint, event_id text, payload json) LANGUAGE sql AS $$
			UPDATE outbox SET due_at = now() + interval '45 seconds' WHERE published_at IS NULL AND (due_at IS NULL OR due_at < now())
			RETURNING id, md5(id::text || CLOCK::text), payload $$`
	sc := parseScenario(t, "pace: batch\nreplicas: 1\n"+withFaults(twoOrders, faultAt(`relay.0/broker "publish" #1 unanswered`, "kill")))
	for clock, want := range map[string][]string{"created_at": nil, "now()": {properties.AppliedOnce}} {
		t.Run(clock, func(t *testing.T) {
			target := claimingTarget(t, "relay-claims-by-function", strings.Replace(claim, "CLOCK", clock, 1))
			target.Drain = targets.Drain{}
			r := prepareRun(t, borrowSession(t), target)
			if _, err := r.Worker(0).JudgeBaseline(t.Context(), sc.Calm()); err != nil {
				t.Fatal(err)
			}
			v, err := r.try(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
			if slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Probe != nil }) {
				t.Error("the verdict comes from a trial with a probe")
			}
		})
	}
}

// The relay is killed after it has noted in JSON when it will try again.
func TestARetryTimeInJSONIsNoLoss(t *testing.T) {
	t.Parallel()
	const claim = `ALTER TABLE outbox ADD meta jsonb;
		CREATE FUNCTION claim() RETURNS SETOF outbox LANGUAGE sql AS $$
			UPDATE outbox SET meta = jsonb_build_object('retry', now() + interval '2 hours') WHERE published_at IS NULL AND meta IS NULL RETURNING * $$`
	for schema, want := range map[string]properties.Verdict{claim: properties.UnknownResult, strings.Replace(claim, "now() + interval '2 hours'", "0", 1): properties.Fail} {
		t.Run(string(want), func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), claimingTarget(t, "relay-claims-by-function", schema))
			v, err := r.try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "kill"))))
			if text := judgementText(v); err != nil || v.Judgement.Verdict != want || want == properties.UnknownResult && !strings.Contains(text, "the time in outbox.meta") {
				t.Errorf("%s, want %s: %v\n%s", v.Judgement.Verdict, want, err, text)
			}
		})
	}
}

func TestAnElapseIsNotSurvivedByADate(t *testing.T) {
	t.Parallel()
	for columnType, want := range map[string]properties.Verdict{"date": properties.UnknownResult, "timestamptz": properties.Pass} {
		t.Run(columnType, func(t *testing.T) {
			target := reference(t)
			addSchema("ALTER TABLE outbox ADD added " + columnType + " DEFAULT now()")(&target)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`app.0/postgres "commit" #1 after`, "elapse 72h"))))
			if text := judgementText(v); err != nil || v.Judgement.Verdict != want || strings.Contains(text, "outbox.added") != (want != properties.Pass) {
				t.Errorf("%s, want %s: %v\n%s", v.Judgement.Verdict, want, err, text)
			}
		})
	}
}
