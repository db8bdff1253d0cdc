//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestAProjectionMustSkipAStaleEvent(t *testing.T) {
	const takesO1Last = `IF o = 'o1' AND NOT EXISTS (SELECT FROM deduplication) THEN RAISE 'not yet'; END IF;`
	s := borrowSession(t)
	sc := parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n")
	v, err := prepareRun(t, s, stateTarget(t, "consumer-keeps-state", expectedNewestID, takesO1Last+skipsDuplicates+storesHigherID)).try(t.Context(), 0, sc)
	wantViolated(t, v, err)

	v, err = prepareRun(t, s, stateTarget(t, "consumer-keeps-state", expectedNewestID, takesO1Last+skipsDuplicates+storesID)).recheck(t.Context(), 0, sc)
	wantStateViolation(t, withBaseline(v), err, "stale-event-applied")
}

// The extra order repairs the wrong row of this consumer. That must neither clear it nor look like a stall.
func TestAProjectionMustCommitBeforeItAcknowledges(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload: [place: {order: o1, customer: c1}]\n"+`faults: [{at: 'consumer.0/postgres "call project()" #1 before', do: kill}]`)
	v, err := prepareRun(t, s, stateTarget(t, "consumer-keeps-state", expectedNewestID, storesHigherID)).try(t.Context(), 0, sc)
	wantViolated(t, v, err)

	v, err = prepareRun(t, s, stateTarget(t, "consumer-acknowledges-and-keeps-state", expectedNewestID, storesHigherID)).recheck(t.Context(), 0, sc)
	wantStateViolation(t, withBaseline(v), err, "ack-before-effect")
}

func TestAHandlerIsJudgedByItsState(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload: [place: {order: o1, customer: c1}, place: {order: o2, customer: c1}]")
	target := cloneTarget(findBuiltin(t, "handlers").Target)
	target.State = &targets.State{Expected: "SELECT count(*) FROM orders", Actual: "SELECT count(DISTINCT order_ref) FROM effects"}
	v, err := prepareRun(t, s, target).try(t.Context(), 0, sc)
	wantViolated(t, v, err)

	target.State = &targets.State{Expected: target.State.Expected, Actual: "SELECT least(1, count(*)) FROM effects"}
	v, err = prepareRun(t, s, target).recheck(t.Context(), 0, sc)
	wantViolated(t, withBaseline(v), err, properties.AppliedOnce)
}

func TestTheDoctorChecksTheStateQueries(t *testing.T) {
	s := borrowSession(t)
	for _, c := range []struct{ expected, actual, says string }{
		{"SELECT 1", "SELECT 1 AS one", "did not change"},
		{"SELECT customer, now() AS at FROM orders", "SELECT customer, now() FROM kept", "the column at of state.expected is a time"},
		{expectedCounts, "SELECT customer, n + 1 FROM kept", "state.actual returns (c1,2)"},
		{expectedCounts, "SELECT customer FROM kept", "state.expected returns 2 columns, and state.actual returns 1"},
		{expectedCounts, "SELECT customer, n::text FROM kept", "cannot be compared"},
		{expectedCounts, "DELETE FROM kept RETURNING *", "the query state.actual fails"},
	} {
		if leftToWhole(c.says, "did not change") {
			continue
		}
		target := stateTarget(t, "consumer-keeps-state", c.expected, addsOne)
		target.State.Actual = c.actual
		e, err := s.Examine(t.Context(), target, harness.Options{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		step, _ := diagnosis.FirstWrongStep(e.Steps)
		if text := step.What + strings.Join(step.Evidence, "\n"); step.Name != diagnosis.Applied || !strings.Contains(text, c.says) {
			t.Errorf("%s: the wrong step is %+v, want one that says %q", c.actual, step, c.says)
		}
	}
}
