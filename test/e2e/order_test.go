package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A dead relay's session still locks a customer's event. A relay that waits for locked rows keeps the order, and a
// relay that skips them does not. The session must linger until the next order, whatever the app does before it.
func TestALockedEventIsNotOvertaken(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		target string
		want   []string
	}{
		{target: "polling-in-order"},
		{target: "overtake-locked-rows", want: []string{properties.PerCustomerOrder}},
	} {
		t.Run(c.target, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), findBuiltin(t, c.target).Target).try(t.Context(), 0, parseScenario(t, `workload:
  - place: {order: o1, customer: c1}
  - abort: {order: x1, customer: c1}
  - abort: {order: x2, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: relay.0/postgres "select outbox" #1 unanswered
    do: kill
    then: {restart: while backends linger}
`))
			if err != nil {
				t.Fatal(err)
			}
			if v.Judgement.Verdict == properties.UnknownResult || !slices.Equal(triage.ViolatedProperties(v.Judgement), c.want) {
				t.Errorf("%s, violated: %v, want %v: %s", v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), c.want, judgementText(v))
			}
		})
	}
}
