//go:build whole

package e2e

import (
	"testing"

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
