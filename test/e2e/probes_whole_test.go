//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A manifest without a drain has promised nothing, so a lease of minutes passes. The trial does not wait for it.
func TestALongLeaseIsOnlyLate(t *testing.T) {
	target := claimingTarget(t, "relay-claims-by-function", claimFunction("", leaseHasEnded))
	target.Drain = targets.Drain{}
	sc := parseScenario(t, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "kill")))
	v, err := prepareRun(t, borrowSession(t), target).Worker(0).Execute(t.Context(), sc, trial.Options{MoveTimeEarly: true})
	wantViolated(t, v, err)
	const want = "minutes late: it came when the time in outbox.due_at had passed"
	if notes := v.Judgement.Notes; len(notes) != 1 || notes[0].Outcome != properties.Late || !strings.Contains(notes[0].Text, want) {
		t.Errorf("the notes are %+v, want one that says %q", notes, want)
	}
}
