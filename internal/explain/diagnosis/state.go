package diagnosis

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// checkStateAfter completes a step that has found the effects, which may be none. If the manifest has state queries, an
// order must have changed the state, and the queries must then have agreed.
func (o *observation) checkStateAfter(effects string) Step {
	readings, state := o.view.Readings(history.LedgerState), o.view.LatestReading(history.LedgerState).State
	keeper := o.view.Trial.StateKeeper
	if state != nil && keeper == faults.Consumer {
		o = o.withOnlyConsumer(cmp.Or(state.Program, keeper))
	}
	switch {
	case keeper == "":
		return okStep(effects)
	case history.HasStateEverAgreed(readings):
		return okStep(strings.TrimPrefix(effects+"; state.expected and state.actual agree", "; "))
	case state == nil:
		return Step{State: NotTried}
	case state.IsInitial && keeper == faults.Consumer:
		if step, found := (missingEffect{o, []string{"the consumer"}}).explainByTraffic(); found {
			return step
		}
	}
	written := o.traffic.summarizeBetween(keeper, faults.Postgres).describeWrittenTables()
	what, fix := "state.expected and state.actual return different rows after an order",
		fmt.Sprintf("compare the rows, and correct the query that is wrong; if both are right, the %s has stored the wrong state", keeper)
	if state.IsInitial {
		what = fmt.Sprintf("the %s wrote into %s, but the result of state.actual did not change", keeper, written)
		fix = fmt.Sprintf("make state.actual read what the %s writes: %s", keeper, truncate(o.manifest.State.Actual))
	}
	if state.Program != "" {
		what = string(state.Program) + ": " + what
	}
	return o.facts.failedStepIfTrialEnded(what, fix, state.DescribeDifference(history.MaxStateRows)...).markCertainIf(!o.facts.isTrialRunning)
}
