package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	payTwice = `workload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}, {do: {operation: pay, order: o1}}]
`
	payMeetsCancel = `workload:
  - place: {order: o1}
  - race: [{do: {operation: pay, order: o1}}, {do: {operation: cancel, order: o1}}]
`
	killAfterPayment = `workload: [{place: {order: o1}}]
segments:
  - workload: [{do: {operation: pay, order: o1}}]
    faults: [{at: 'app.0/postgres "commit" #1 unanswered', do: kill}]
`
	firstPublishFails = `pace: batch
workload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}]
faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`
	cancelAndDelete = `workload: [{place: {order: o1}}, {do: {operation: cancel, order: o1}}, {do: {operation: delete, order: o1}}]
`
)

// The shop is the twin of each mutant, in the same scenario.
func TestABugInOneOperationIsFoundWithItsCause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ mutant, scenario, property, cause string }{
		{"pay-then-send", killAfterPayment, properties.NoLostEvent, "no-outbox-row"},
		{"check-without-lock", payMeetsCancel, properties.NoGhostEvent, "check-without-lock"},
		{"event-for-each-retry", payTwice, properties.OneEventPerChange, "event-for-a-retry"},
		{"cancel-without-event", cancelAndDelete, properties.EveryChangeHasEvent, "change-without-event"},
		{"skip-failed-publish", firstPublishFails, properties.EventsInOrder, "event-overtaken"},
	} {
		t.Run(c.mutant, func(t *testing.T) {
			s, sc := borrowSession(t), parseScenario(t, c.scenario)
			v, err := prepareRun(t, s, findBuiltin(t, c.mutant).Target).try(t.Context(), 0, sc)
			wantViolated(t, v, err, c.property)
			wantCauseOf(t, v, c.property, c.cause)
			v, err = prepareRun(t, s, findBuiltin(t, "shop").Target).try(t.Context(), 0, sc)
			wantViolated(t, v, err)
		})
	}
}

func TestAnOperationWhoseQueryCannotChangeIsNoPass(t *testing.T) {
	target := cloneTarget(findBuiltin(t, "shop").Target)
	pay := target.Operations["pay"]
	pay.Committed = `SELECT ref FROM orders WHERE status = 'payed'`
	target.Operations["pay"] = pay
	v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, `workload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}]`))
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(v), "pay") {
		t.Errorf("%v: %s, violated %v, want unknown because of the query of pay:\n%s", err, v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), judgementText(v))
	}
}
