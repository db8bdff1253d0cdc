package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A customer's event that a dead relay still holds, as the server has not noticed its
// death, is not overtaken by the next one, where the relay waits for what is locked. The
// server notices late enough for that, whatever the app does before it.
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
			v, err := prepared(t, borrow(t), find(t, c.target).Target).try(t.Context(), 0, parse(t, `workload:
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
				t.Errorf("%s, violated: %v, want %v: %s", v.Judgement.Verdict, triage.ViolatedProperties(v.Judgement), c.want, toldOf(v))
			}
		})
	}
}
