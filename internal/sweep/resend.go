package sweep

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// This file keeps the findings of a route that is sent again as simple as its bugs.

// triageRecording blames a race only if the same copies pass when they come one after the other. Otherwise the run in which they
// do so reports the bug.
func (w Worker) triageRecording(ctx context.Context, t triage.Trial, run plan.Run) error {
	violated, route := triage.ViolatedProperties(t.Judgement), w.run.routeOf(run.Scenario)
	if isRaceOfKey := run.Scenario.Races() && route != nil && route.KeyKind().IsSent(); isRaceOfKey && len(violated) > 0 {
		inTurn, err := w.JudgeBaseline(ctx, plan.WithoutRace(run.Scenario))
		if err != nil || !slices.ContainsFunc(violated, func(property string) bool { return !triage.Violates(inTurn, property) }) {
			return errUnlessGivenUp(err)
		}
	}
	return w.Triage(ctx, t, run.Name)
}

// lacksRetry reports whether a scenario hits the app of a route that relies on its sender's retry, and has none. It would go on
// failing after a correct fix.
func (r *Run) lacksRetry(s scenario.Scenario) bool {
	route := r.routeOf(s)
	if route == nil || !route.NeedsRetry() || route.Repeated != nil {
		return false
	}
	return len(s.Operations()) == 0 && slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool { return f.Target().Is(faults.App) })
}

// withCopyIfNothingIsOwed sends the request of a route without outputs again. Only its sender counts what such a request does, so no
// rule could fail otherwise.
func (r *Run) withCopyIfNothingIsOwed(s scenario.Scenario) scenario.Scenario {
	route := r.routeOf(s)
	if route == nil || route.Resend == nil || shapeOf(route).HasOutputs {
		return s
	}
	if len(s.Operations())+len(s.Segments) > 0 {
		return s
	}
	return plan.WithSecondCopy(s)
}
