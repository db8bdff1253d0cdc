package plan_test

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestARouteWithOneCommitGetsACutInPlaceOfItsKill(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kinds     []faults.Kind
		forRelays []string
		wantsKill bool
	}{
		"any route":              {plan.DefaultFaults(), nil, false},
		"a run without cuts":     {[]faults.Kind{faults.Kill}, nil, true},
		"the route of the relay": {plan.DefaultFaults(), []string{"POST /a"}, true},
	} {
		target := recordedTargets[slices.IndexFunc(recordedTargets, func(r recordedTarget) bool { return r.dir == "polling-one-order" })]
		o, rec := target.options(), target.recordings(t)[0]
		o.Quick, o.Faults, o.RoutesForRelays = true, c.kinds, c.forRelays
		rec.Run.Name, rec.Run.Scenario.Route, rec.Run.Scenario.Workload = plan.RunOfRoute("POST /a"), "POST /a", rec.Run.Scenario.Workload[:1]
		giveCommitsToCall(rec, "o1")
		cells := plan.ForRun(rec, o).Cells
		hitsCommit := func(kind faults.Kind) bool {
			return slices.ContainsFunc(cells, func(cell plan.Cell) bool {
				at := cell.Fault.At
				isAtCommit := at.Link.Is(faults.App) && at.Label == "commit" && at.Moment == faults.Unanswered
				return cell.Fault.Do == kind && isAtCommit
			})
		}
		if hitsCommit(faults.Kill) != c.wantsKill || !c.wantsKill && !hitsCommit(faults.Cut) {
			t.Errorf("%s: the app's commit gets a kill: %t, and a cut: %t", name, hitsCommit(faults.Kill), hitsCommit(faults.Cut))
		}
	}
}

// giveCommitsToCall marks the transaction of an order as the trial of a route does.
func giveCommitsToCall(rec plan.Recording, order string) {
	addsOrder := func(row history.Changed) bool { return row.Table == "orders" && slices.Contains(row.Orders, order) }
	for _, e := range rec.History {
		if e.Ledger == nil {
			continue
		}
		for i, commit := range e.Ledger.Commits {
			if slices.ContainsFunc(commit.Rows, addsOrder) {
				e.Ledger.Commits[i].Call = order
			}
		}
	}
}
